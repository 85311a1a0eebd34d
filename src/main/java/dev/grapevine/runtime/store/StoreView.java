package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CounterState;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberId;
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
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/**
 * The visible entries of one store, readable from any thread without involving the core. Nothing is copied: readers use
 * the immutable version of the core's tree that the last step produced. New versions are published only on the event
 * loop.
 */
public final class StoreView {

    /**
     * The state of a key as emitted to a subscriber.
     *
     * @param key the key
     * @param siblings its values, or null if it was removed
     * @param writer the member that wrote the winning value or removed the key
     * @param isNew whether the subscriber knew no earlier value of the key
     */
    public record Change(Bytes key, @Nullable Siblings siblings, Origin writer, boolean isNew) {

        /** A marker, which is compared by identity. */
        static final Change END_OF_SNAPSHOT = new Change(Bytes.EMPTY, null, new Origin(new MemberId(0, 0), 1), true);

        /** Returns the winning value, or null if the key was removed. */
        public @Nullable Bytes value() {
            return siblings == null ? null : siblings.winner().value();
        }
    }

    /** The node's views that have entries or subscribers. This view adds and removes itself. */
    private final Set<StoreView> retained;

    private final WatcherIndex subscribers = new WatcherIndex();
    private @Nullable MapView<?, ?> map;
    private boolean isTypeConflictReported;
    private @Nullable MergedEntries merger;

    /** The other store of a map, see {@link MergedEntries}. */
    private @Nullable StoreView twin;

    private volatile Input.@Nullable Expiry expiry;
    private volatile boolean isMerged;

    /** The core's version. It equals {@link #entries} unless {@link #isMerged}. */
    private volatile SortedTree<Siblings> stored = SortedTree.empty();

    /** Whether this store counts toward {@code maxStores}. */
    private volatile boolean hasContent;

    private volatile CounterState counter = CounterState.EMPTY;

    private volatile SortedTree<Siblings> entries = SortedTree.empty();
    private final LookupCache lookups = new LookupCache(this::entries);
    private volatile boolean completed;

    /** Creates a standalone view. */
    public StoreView() {
        this(new HashSet<>());
    }

    /** Creates a view that stays in {@code retained} while it has entries or subscribers. */
    StoreView(Set<StoreView> retained) {
        this.retained = retained;
    }

    /** Returns whether this store already has content, or may get some without exceeding the limit. */
    boolean isWithinStoreLimit(int maxStores) {
        if (hasContent || retained.size() < maxStores) {
            return true;
        }
        // Reset counters stay open for a while, and must never push peers to their hard limit.
        return retained.stream().filter(view -> view.hasContent).count() < maxStores
                && retained.stream().filter(view -> view.stored.size() > 0).count()
                        < AntiEntropyCore.maxOpenStores(maxStores) / 2;
    }

    /** Enables merging. Called when the store is first opened, before it has subscribers. */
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

    /** Returns whether this view holds a converted copy of the entries of the map's other store. */
    synchronized boolean copiesTwin() {
        return isMerged && twin != null;
    }

    boolean isMerged() {
        return isMerged;
    }

    /** Returns the encodings under which a key may be stored. A new value is written under the first. */
    synchronized List<Bytes> encodings(Bytes key) {
        return merger == null ? List.of(key) : merger.encodings(key);
    }

    public Input.@Nullable Expiry expiry() {
        return expiry;
    }

    /**
     * Adds the expiry options of another handle of the map, keeping the most lenient ones. Returns whether the
     * effective options changed.
     */
    public synchronized boolean expireAfter(long millis, boolean perSibling) {
        Input.Expiry before = expiry;
        Input.Expiry after = before == null
                ? new Input.Expiry(millis, perSibling)
                : new Input.Expiry(Math.max(millis, before.timeToLive()), perSibling || before.perSibling());
        expiry = after;
        return !after.equals(before);
    }

    /** Stages the core's new version. Readers see it after {@link #changed}. */
    void stage(SortedTree<Siblings> version) {
        stored = version;
        CounterState next = counter.follow(version);
        counter = next;
        hasContent = version.size() > 0 && !next.isReset();
    }

    CounterState counter() {
        return counter;
    }

    /** Returns the map as which this node has opened the store, and creates it on the first call. */
    public synchronized MapView<?, ?> openedAs(Supplier<MapView<?, ?>> factory) {
        MapView<?, ?> opened = map == null ? factory.get() : map;
        map = opened;
        return opened;
    }

    /**
     * Returns the store's data type, or null if the store is unused or its type is unknown.
     *
     * @param plain the type to report for an unopened store whose values carry no type; null to read it from a value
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

    /** Records a type conflict. Returns true only the first time for a store that is open on this node. */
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
     * Publishes the version that a step produced.
     *
     * @param current the store's new entries
     * @param changes the step's {@link Effect.StoreChanged} and {@link Effect.StateMerged} effects, in order
     * @param toWake collects the subscriptions, which emit the changes once the caller wakes them
     */
    void changed(SortedTree<Siblings> current, List<Effect> changes, Consumer<? super DrainSubscription<?>> toWake) {
        List<StoreWatcher<?>> notified;
        synchronized (this) { // a concurrent subscriber must not miss a change after its initial version
            boolean wasMerged = isMerged;
            stored = current;
            SortedTree<Siblings> visible = merged();
            List<Effect> effects = wasMerged || isMerged
                    ? List.of(asStateTransfer(changes.get(changes.size() - 1), visible))
                    : changes;
            SortedTree<Siblings> before = entries;
            lookups.beforeChange(effects);
            entries = visible;
            lookups.afterChange();
            notified = subscribers.changed(before, visible, effects);
            updateRetention();
        }
        notified.forEach(toWake);
    }

    /**
     * Reports changes as a state transfer. The core's effects name stored keys, so subscribers of merged entries must
     * compare versions instead.
     */
    private Effect asStateTransfer(Effect last, SortedTree<Siblings> visible) {
        Origin writer = last instanceof Effect.StoreChanged batch
                ? batch.changes().get(batch.changes().size() - 1).writer()
                : ((Effect.StateMerged) last).from();
        return new Effect.StateMerged("", entries, visible, writer);
    }

    /** Returns the current entries, including the losing concurrent writes. */
    public SortedTree<Siblings> entries() {
        return entries;
    }

    LookupCache lookups() {
        return lookups;
    }

    /** Returns the current values of a key, or null if it is absent. */
    public @Nullable Siblings get(Bytes key) {
        return lookups.get(key);
    }

    /**
     * Emits the existing entries, then each change, see {@link StoreSubscription}.
     *
     * @param includeSiblings whether to emit a change that affects only the losing concurrent writes
     */
    Flux<Change> changes(KeyRange range, boolean includeSiblings, Scheduler delivery) {
        return watch(
                range,
                (initial, actual, unregister) ->
                        new StoreSubscription(initial, includeSiblings, actual, delivery, unregister));
    }

    /** Emits the existing entries, {@link Change#END_OF_SNAPSHOT}, and then each change. */
    Flux<Change> snapshotThenChanges(KeyRange range, boolean includeSiblings, Scheduler delivery) {
        return watch(range, (initial, actual, unregister) -> new StoreSubscription(
                        initial, includeSiblings, actual, delivery, unregister)
                .markingEnd());
    }

    /** Emits the existing entries, then each change of a winning value. */
    public Flux<Change> changes(Scheduler delivery) {
        return changes(KeyRange.ALL, false, delivery);
    }

    /** Emits the current version of the store, then the latest version after each change. */
    public Flux<SortedTree<Siblings>> versions(Scheduler delivery) {
        return versions(KeyRange.ALL, delivery);
    }

    /** Emits the current entries of a range, then the latest ones after each change of the range. */
    Flux<SortedTree<Siblings>> versions(KeyRange range, Scheduler delivery) {
        return watch(
                range, (initial, actual, unregister) -> new VersionSubscription(initial, actual, delivery, unregister));
    }

    private interface WatcherFactory<T> {
        StoreWatcher<T> create(
                SortedTree<Siblings> initial, CoreSubscriber<? super T> actual, Consumer<StoreWatcher<?>> unregister);
    }

    private <T> Flux<T> watch(KeyRange range, WatcherFactory<T> factory) {
        return new Flux<>() {
            @Override
            public void subscribe(CoreSubscriber<? super T> actual) {
                StoreWatcher<T> subscription = register(range, factory, actual);
                if (completed) {
                    subscription.complete();
                }
                subscription.begin();
            }
        };
    }

    private synchronized <T> StoreWatcher<T> register(
            KeyRange range, WatcherFactory<T> factory, CoreSubscriber<? super T> actual) {
        StoreWatcher<T> subscription = factory.create(range.slice(entries), actual, ended -> unregister(range, ended));
        subscribers.add(range, subscription);
        updateRetention();
        return subscription;
    }

    private void unregister(KeyRange range, StoreWatcher<?> subscription) {
        subscribers.remove(range, subscription);
        updateRetention();
    }

    /** Completes all current and future subscriptions. */
    void complete() {
        completed = true;
        subscribers.all().forEach(DrainSubscription::complete);
    }
}
