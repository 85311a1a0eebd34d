package dev.grapevine.runtime.store;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.WeakValueCache;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The views of all stores that hold something here, have a subscriber, or whose map is in use. Others cost nothing: nobody sees
 * whether a view is the one that was there before.
 */
public final class StoreViews {

    private static final Logger log = LoggerFactory.getLogger(StoreViews.class);

    private final WeakValueCache<StoreView> views = new WeakValueCache<>();

    /** Refers to the views that have something to show or somebody to tell. */
    private final Set<StoreView> retained = ConcurrentHashMap.newKeySet();

    /** What the present step changes, by store; empty between steps. */
    private final Map<String, List<Effect>> changes = new LinkedHashMap<>();

    private Function<String, SortedTree<Siblings>> core = store -> SortedTree.empty();
    private final PresenceTracker tracker = new PresenceTracker();
    private volatile boolean completed;

    /** Whom to ask what a store holds. */
    public void consult(Function<String, SortedTree<Siblings>> entries) {
        this.core = entries;
    }

    public PresenceTracker tracker() {
        return tracker;
    }

    /** The view of a store. From any thread. */
    public StoreView of(String store) {
        StoreView view = views.of(store, () -> new StoreView(retained));
        if (completed) {
            view.complete();
        }
        return view;
    }

    /** As what a name is used, here or by others as far as this member holds what they wrote; null if it is not. */
    public @Nullable StoreType type(String name) {
        StoreView plain = views.find(StoreType.MAP.store(name));
        StoreView typed = views.find(StoreType.SET.store(name));
        if (typed != null && typed.isOpened() && (plain == null || !plain.isOpened())) {
            return typed.type(null); // whatever others have written under this name
        }
        StoreType type = plain == null ? null : plain.type(StoreType.MAP);
        return type != null || typed == null ? type : typed.type(null);
    }

    /** Whether a store is open as a map here. */
    public boolean isOpened(String store) {
        StoreView view = views.find(store);
        return view != null && view.isOpened();
    }

    /** Names of the stores that are open as maps here. */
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
     * Shows readers what a step has made of the stores: each store's new version at once.
     *
     * @param effects the effects of the step
     * @param given takes the subscribers that have to be woken
     */
    public void show(List<Effect.OfStore> effects, Consumer<? super DrainSubscription<?>> toWake) {
        for (int i = 0; i < effects.size(); i++) {
            String store = changedStore(effects.get(i));
            if (store != null) {
                changes.computeIfAbsent(store, unused -> new ArrayList<>(1)).add(effects.get(i));
            }
        }
        if (!changes.isEmpty()) {
            // All are staged first, so that an entry which moves between the two stores of a map is never missing.
            Map<String, StoreView> staged = new HashMap<>();
            changes.keySet()
                    .forEach(store -> staged.computeIfAbsent(store, this::of).stage(core.apply(store)));
            changes.forEach((store, storeChanges) ->
                    show(store, Objects.requireNonNull(staged.get(store)), storeChanges, toWake));
            changes.clear();
        }
    }

    private void show(
            String store, StoreView view, List<Effect> storeChanges, Consumer<? super DrainSubscription<?>> toWake) {
        view.changed(core.apply(store), storeChanges, toWake);
        StoreView twin = views.find(TypedValue.twin(store));
        if (twin == null || !twin.isOpened()) {
            return;
        }
        StoreType localType = twin.type(null);
        StoreType changedType = view.type(TypedValue.isTyped(store) ? null : StoreType.MAP);
        if (localType != null && localType.isMap() && (changedType == null || changedType.isMap())) {
            twin.changed(core.apply(TypedValue.twin(store)), storeChanges, toWake);
        } else {
            warnOfTypeConflict(TypedValue.name(store), view, twin);
        }
    }

    /** Maps and the other types do not share a store, so who mixes them up would see nothing of each other, and no error. */
    private static void warnOfTypeConflict(String name, StoreView view, StoreView twin) {
        if (!view.isOpened() && twin.markTypeConflict()) {
            log.warn(
                    "'{}' is {} here, and something else at another member: they do not see each other",
                    name,
                    twin.type(null));
        }
    }

    private static @Nullable String changedStore(Effect effect) {
        if (effect instanceof Effect.StoreChanged changed) {
            return changed.store();
        }
        return effect instanceof Effect.StoreFilled filled ? filled.store() : null;
    }

    /** No more will come. */
    public void complete() {
        completed = true;
        tracker.complete();
        views.forEach((store, view) -> view.complete());
    }
}
