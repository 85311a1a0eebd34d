package dev.grapevine.runtime.store;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.stores.StoreReader;
import dev.grapevine.protocol.stores.replica.HorizonTable;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.JvmHeap;
import dev.grapevine.runtime.support.WeakValueCache;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry of a node's store views. A view is retained while its store has entries or subscribers, or its map is in
 * use. Other views are garbage-collected and recreated on demand, which callers cannot observe.
 */
public final class StoreViews {

    private static final Logger log = LoggerFactory.getLogger(StoreViews.class);

    private final WeakValueCache<StoreView> views = new WeakValueCache<>();

    /** Strongly references the views that have entries or subscribers. */
    private final Set<StoreView> retained = ConcurrentHashMap.newKeySet();

    /** What one step has changed in a store. */
    private record Update(String store, StoreView view, SortedTree<Siblings> version, List<Effect> changes) {}

    private Function<String, SortedTree<Siblings>> core = store -> SortedTree.empty();
    private Function<String, SortedTree<Siblings>> held = store -> SortedTree.empty();
    private Consumer<Consumer<String>> changedStores = visitor -> {};
    private final StoreCatalog catalog = new StoreCatalog();
    private final PresenceTracker tracker = new PresenceTracker();
    private volatile boolean completed;

    /** Sets the function that reads a store's entries from the core. */
    public void setEntriesSource(Function<String, SortedTree<Siblings>> entries) {
        this.core = entries;
    }

    /** Sets the functions that read a store's entries including the hidden ones, and that visit the changed stores. */
    public void setCatalogSource(Function<String, SortedTree<Siblings>> entries, Consumer<Consumer<String>> stores) {
        this.held = entries;
        this.changedStores = stores;
        weighAll();
    }

    /** See {@link WeakValueCache#pinValues()}. */
    public void pinViews() {
        views.pinValues();
    }

    public StoreCatalog catalog() {
        return catalog;
    }

    /** Returns a store's entries including the hidden ones. Runs on the event loop. */
    SortedTree<Siblings> held(String store) {
        return held.apply(store);
    }

    /** Brings the catalog up to date, since hidden entries come and go without an effect. Runs on the event loop. */
    public void weighAll() {
        changedStores.accept(store -> {
            weigh(store);
            weigh(TypedValue.twin(store)); // a map that was just opened may have copied it
        });
    }

    /** Returns the heap that large values leave unusable, but that counts as free. Runs on the event loop. */
    public long padding() {
        return JvmHeap.ofPadding(catalog.padding(held));
    }

    /** Updates the catalog for one store. Runs on the event loop. */
    void weigh(String store) {
        StoreView twin = views.find(TypedValue.twin(store));
        catalog.update(store, held(store), core.apply(store).size(), twin != null && twin.copiesTwin());
    }

    public PresenceTracker tracker() {
        return tracker;
    }

    /** Returns whether a store holds what the replication itself needs, which users do not see. */
    public static boolean isBookkeeping(String store) {
        return store.equals(StoreReader.CENSUS) || store.equals(HorizonTable.STORE) || store.equals(JobFormat.WORKERS);
    }

    /** Returns the view of a store, creating it if necessary. Thread-safe. */
    public StoreView of(String store) {
        // The retained views count against the limit of stores, which the census and the horizons must not.
        StoreView view = views.of(store, () -> new StoreView(isBookkeeping(store) ? new HashSet<>() : retained));
        if (completed) {
            view.complete();
        }
        return view;
    }

    /**
     * Returns the data type under which a name is used on this node or in entries replicated from other members, or
     * null if it is unused.
     */
    public @Nullable StoreType type(String name) {
        StoreView plain = views.find(StoreType.MAP.store(name));
        StoreView typed = views.find(StoreType.SET.store(name));
        if (typed != null && typed.isOpened() && (plain == null || !plain.isOpened())) {
            return typed.type(null); // the local type takes precedence over what others wrote
        }
        StoreType type = plain == null ? null : plain.type(StoreType.MAP);
        return type != null || typed == null ? type : typed.type(null);
    }

    /** Returns whether a store is open on this node. */
    public boolean isOpened(String store) {
        StoreView view = views.find(store);
        return view != null && view.isOpened();
    }

    /** Returns the names of the stores that are open on this node. */
    public Set<String> opened() {
        Set<String> names = new TreeSet<>();
        views.forEach((store, view) -> {
            if (view.isOpened()) {
                names.add(store);
            }
        });
        return names;
    }

    /**
     * Publishes the result of a step to readers. Each store switches to its new version atomically.
     *
     * @param effects the effects of the step
     * @param toWake collects the subscriptions that the caller must wake
     */
    public void publish(List<Effect.OfStore> effects, Consumer<? super DrainSubscription<?>> toWake) {
        // All are staged first, so that an entry which moves between the two stores of a map is never missing.
        Map<String, Update> updates = new LinkedHashMap<>();
        for (Effect effect : effects) {
            String store = changedStore(effect);
            if (store != null) {
                updates.computeIfAbsent(store, this::stage).changes.add(effect);
            }
        }
        updates.forEach((store, update) -> publish(update, toWake));
        updates.forEach((store, update) -> weigh(store));
    }

    private Update stage(String store) {
        Update update = new Update(store, of(store), core.apply(store), new ArrayList<>(1));
        update.view.stage(update.version);
        return update;
    }

    private void publish(Update update, Consumer<? super DrainSubscription<?>> toWake) {
        String store = update.store;
        StoreView view = update.view;
        view.changed(update.version, update.changes, toWake);
        StoreView twin = views.find(TypedValue.twin(store));
        if (twin == null || !twin.isOpened()) {
            return;
        }
        StoreType localType = twin.type(null);
        StoreType changedType = view.type(TypedValue.isTyped(store) ? null : StoreType.MAP);
        if (localType != null && localType.isMap() && (changedType == null || changedType.isMap())) {
            twin.changed(core.apply(TypedValue.twin(store)), update.changes, toWake);
        } else {
            warnOfTypeConflict(TypedValue.name(store), view, twin);
        }
    }

    /**
     * Warns once about a name that is used both for a map and for another type. These use separate stores, so the
     * members would otherwise silently miss each other's writes.
     */
    private static void warnOfTypeConflict(String name, StoreView view, StoreView twin) {
        if (!view.isOpened() && twin.markTypeConflict()) {
            log.warn(
                    "'{}' is open as {} on this member, but as a different data type on another; neither sees the"
                            + " other's writes. Use the same type on all members",
                    LogSanitizer.sanitize(name),
                    twin.type(null));
        }
    }

    private static @Nullable String changedStore(Effect effect) {
        if (effect instanceof Effect.StoreChanged changed) {
            return changed.store();
        }
        return effect instanceof Effect.StateMerged filled ? filled.store() : null;
    }

    /** Completes all current and future subscriptions. */
    public void complete() {
        completed = true;
        tracker.complete();
        views.forEach((store, view) -> view.complete());
    }
}
