package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CounterLayout;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import dev.grapevine.runtime.support.DrainSubscription;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/**
 * The visible values of one store, readable from any thread without the core. It holds no copy: readers look into the version
 * of the core's own tree that the last step left. Changed on the node's thread only.
 */
public final class StoreView {

    /**
     * A key as a subscriber is told of it.
     *
     * @param key the key
     * @param held what it holds, or null if it is gone
     * @param writer who wrote what is shown of it, or removed it
     * @param isNew whether the subscriber knew of no value of it
     */
    public record Change(Bytes key, @Nullable Siblings siblings, Origin writer, boolean isNew) {

        /** The value that is shown, or null if the key is gone. */
        public @Nullable Bytes value() {
            return siblings == null ? null : siblings.winner().value();
        }
    }

    /** The views that have something to show or somebody to tell, this one too when it has. */
    private final Set<StoreView> retained;

    private final List<StoreWatcher<?>> subscribers = new CopyOnWriteArrayList<>();
    private @Nullable MapView<?, ?> map;
    private boolean isTypeConflictReported;
    private @Nullable MergedEntries merger;

    /** The other store of a map, see {@link MergedEntries}. */
    private @Nullable StoreView twin;

    private volatile Input.@Nullable Expiry expiry;
    private volatile boolean isMerged;

    /** The core's version. It equals {@link #entries} unless {@link #isMerged}. */
    private volatile SortedTree<Siblings> stored = SortedTree.empty();

    /** Whether it counts against the limit of stores. */
    private volatile boolean hasContent;

    private volatile SortedTree<Siblings> entries = SortedTree.empty();
    private final LookupCache lookups = new LookupCache(this::entries);
    private volatile boolean completed;

    /** A view of a store of its own. */
    public StoreView() {
        this(new HashSet<>());
    }

    /** A view that is among the needed ones while it is. */
    StoreView(Set<StoreView> retained) {
        this.retained = retained;
    }

    /** Whether so few stores hold something that this one may, or it does already. */
    boolean isWithinStoreLimit(int maxStores) {
        if (hasContent || retained.size() < maxStores) {
            return true;
        }
        // Reset counters stay open for a while, and must never bring peers to their hard limit.
        return retained.stream().filter(view -> view.hasContent).count() < maxStores
                && retained.stream().filter(view -> view.stored.size() > 0).count()
                        < AntiEntropyCore.maxOpenStores(maxStores) / 2;
    }

    /** Starts to merge; called when the store is first opened, before it has subscribers. */
    public synchronized void merge(MergedEntries newMerger, @Nullable StoreView other) {
        merger = newMerger;
        twin = other;
        entries = merged();
        updateRetention();
    }

    private SortedTree<Siblings> merged() {
        if (merger == null) {
            return stored;
        }
        SortedTree<Siblings> result = merger.update(stored, twin == null ? DotMap.NOTHING : twin.stored);
        isMerged = merger.isActive();
        return result;
    }

    boolean isMerged() {
        return isMerged;
    }

    /** The encodings under which a key may be stored; a new value goes under the first. */
    synchronized List<Bytes> encodings(Bytes key) {
        return merger == null ? List.of(key) : merger.encodings(key);
    }

    public Input.@Nullable Expiry expiry() {
        return expiry;
    }

    /** Records the options of one more user of the map; the most lenient ones hold. Returns whether they have changed. */
    public synchronized boolean expireAfter(long millis, boolean perSibling) {
        Input.Expiry before = expiry;
        Input.Expiry after = before == null
                ? new Input.Expiry(millis, perSibling)
                : new Input.Expiry(Math.max(millis, before.timeToLive()), perSibling || before.perSibling());
        expiry = after;
        return !after.equals(before);
    }

    /** Takes the core's new version; readers see it after {@link #changed}. */
    void stage(SortedTree<Siblings> version) {
        stored = version;
        hasContent = version.size() > 0 && !CounterLayout.isReset(version);
    }

    /** The map as which this node has opened the store; the first who asks opens it. */
    public synchronized MapView<?, ?> openedAs(Supplier<MapView<?, ?>> factory) {
        MapView<?, ?> opened = map == null ? factory.get() : map;
        map = opened;
        return opened;
    }

    /**
     * As what the store is used, or null if it is not.
     *
     * @param plain what it is if it holds something that does not say so
     */
    synchronized @Nullable StoreType type(@Nullable StoreType plain) {
        Iterator<Map.Entry<Bytes, Siblings>> iterator = entries.iterator(null);
        if (map != null) {
            return map.type();
        } else if (!iterator.hasNext()) {
            return null;
        }
        return plain != null
                ? plain
                : StoreType.of(iterator.next().getValue().winner().value());
    }

    synchronized boolean isOpened() {
        return map != null;
    }

    /** Whether it is open here, and was not asked for before. */
    synchronized boolean markTypeConflict() {
        boolean first = map != null && !isTypeConflictReported;
        isTypeConflictReported |= first;
        return first;
    }

    private synchronized void updateRetention() {
        if (entries.size() > 0 || !subscribers.isEmpty()) {
            retained.add(this);
        } else {
            retained.remove(this);
        }
    }

    /**
     * A step changed the store.
     *
     * @param now what the store holds from now on
     * @param changes the {@link Effect.StoreChanged} and {@link Effect.StoreFilled} of the step, in their order
     * @param given takes the subscribers that have something to tell; they begin with it once they are woken
     */
    void changed(SortedTree<Siblings> current, List<Effect> changes, Consumer<? super DrainSubscription<?>> toWake) {
        synchronized (this) { // who subscribes meanwhile begins with a version of which it is told every change
            boolean wasMerged = isMerged;
            stored = current;
            SortedTree<Siblings> visible = merged();
            List<Effect> effects = wasMerged || isMerged
                    ? List.of(asStateTransfer(changes.get(changes.size() - 1), visible))
                    : changes;
            lookups.beforeChange(effects);
            entries = visible;
            lookups.afterChange();
            subscribers.forEach(subscriber -> subscriber.changed(visible, effects));
            updateRetention();
        }
        subscribers.forEach(toWake);
    }

    /** The core's effects name stored keys, so subscribers of merged entries compare versions instead. */
    private Effect asStateTransfer(Effect last, SortedTree<Siblings> visible) {
        Origin writer =
                last instanceof Effect.StoreChanged change ? change.writer() : ((Effect.StoreFilled) last).from();
        return new Effect.StoreFilled("", entries, visible, writer);
    }

    /** What the store holds now, concurrent writes that are not shown included. */
    SortedTree<Siblings> entries() {
        return entries;
    }

    /** What is remembered of reads. */
    LookupCache lookups() {
        return lookups;
    }

    /** What a key holds now, or null. */
    public @Nullable Siblings get(Bytes key) {
        return lookups.get(key);
    }

    /**
     * Every key that is there, then each change, see {@link StoreSubscription}.
     *
     * @param only the one key that is wanted, or null for all
     * @param ofSiblings whether a change of concurrent writes that are not shown is told too
     */
    Flux<Change> changes(@Nullable Bytes keyFilter, boolean includeSiblings, Scheduler delivery) {
        return watch(actual ->
                new StoreSubscription(entries, keyFilter, includeSiblings, actual, delivery, this::unregister));
    }

    /** Every key that is there, then each change of what is shown. */
    public Flux<Change> changes(Scheduler delivery) {
        return changes(null, false, delivery);
    }

    /** The store as it is, then its latest version whenever it has changed. */
    Flux<SortedTree<Siblings>> versions(Scheduler delivery) {
        return watch(actual -> new VersionSubscription(entries, actual, delivery, this::unregister));
    }

    private <T> Flux<T> watch(Function<CoreSubscriber<? super T>, StoreWatcher<T>> watcher) {
        return new Flux<>() {
            @Override
            public void subscribe(CoreSubscriber<? super T> actual) {
                StoreWatcher<T> subscription = register(() -> watcher.apply(actual));
                if (completed) {
                    subscription.complete();
                }
                subscription.begin();
            }
        };
    }

    private synchronized <T> StoreWatcher<T> register(Supplier<StoreWatcher<T>> watcher) {
        StoreWatcher<T> subscription = watcher.get();
        subscribers.add(subscription);
        updateRetention();
        return subscription;
    }

    private void unregister(StoreWatcher<?> subscription) {
        subscribers.remove(subscription);
        updateRetention();
    }

    /** No more will come. */
    void complete() {
        completed = true;
        subscribers.forEach(DrainSubscription::complete);
    }
}
