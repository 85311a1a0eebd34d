package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.replica.Absentees;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The compact form of empty stores: only their causal contexts, which keep removed entries from returning. They are replicated
 * like any other state, by {@link InventorySync}.
 *
 * <p>Bounded by the number of store names and origins. The oldest stores are evicted first, except those that a lost member may
 * still hold.
 */
final class StoreTombstones {

    /** So long before its loss was noticed a member may have missed what the others heard. */
    private static final long UNNOTICED_NANOS = 30_000_000_000L;

    /** How many stores are passed over for one that nobody can bring back. */
    private static final int MOST_SPARED = 16;

    /**
     * An empty store.
     *
     * @param applied the operations that it has applied
     * @param since when it came to be here
     * @param until when it was compacted here
     * @param emptiedAt a wall-clock time that travels with it, so that all members evict in about the same order
     */
    record Store(String name, CausalContext applied, long since, long until, long emptiedAt) {
        private int names() {
            return 1 + applied.runs().counters().size() + applied.cloud().size();
        }

        private long hash() {
            long hash = DotSet.of(applied).hash();
            for (int i = 0; i < name.length(); i++) {
                hash = Long.rotateLeft((hash ^ name.charAt(i)) * 0x9e3779b97f4a7c15L, 31);
            }
            return hash;
        }
    }

    private final Absentees absentees;
    private final int most;
    private final TreeMap<String, Store> stores = new TreeMap<>();
    private final TreeSet<Store> byAge =
            new TreeSet<>(Comparator.comparingLong(Store::emptiedAt).thenComparing(Store::name));
    private int names;
    private long sum;
    private CausalContext last = CausalContext.EMPTY;

    /** Nothing yet; names as many stores and origins as are told. */
    StoreTombstones(Absentees absentees, int most) {
        this.absentees = absentees;
        this.most = most;
    }

    @Nullable Store get(String name) {
        return stores.get(name);
    }

    /** The first store whose name is not less than this one. */
    @Nullable Store ceiling(String name) {
        Map.Entry<String, Store> entry = stores.ceilingEntry(name);
        return entry == null ? null : entry.getValue();
    }

    /** A hash of all names and contexts. */
    long sum() {
        return sum;
    }

    @Nullable Store remove(String name) {
        Store store = stores.remove(name);
        if (store != null) {
            byAge.remove(store);
            names -= store.names();
            sum -= store.hash();
        }
        return store;
    }

    private void put(Store store) {
        remove(store.name);
        stores.put(store.name, store);
        byAge.add(store);
        names += store.names();
        sum += store.hash();
    }

    /** Adds or replaces a store, and passes the context of each evicted one to {@code evicted}. */
    void add(
            String name, CausalContext applied, long since, long emptiedAt, Time now, Consumer<CausalContext> evicted) {
        last = applied.equals(last) ? last : applied; // one map after the other is often used alike
        put(new Store(name, last, since, now.nanos(), emptiedAt));
        while (names > most) {
            Store oldest = oldest(now);
            remove(oldest.name);
            evicted.accept(oldest.applied);
        }
    }

    /** The first that no absent member can bring back, or the first if there are many; those passed over go to the end. */
    private Store oldest(Time now) {
        for (int i = 0; i < MOST_SPARED && mayComeBack(byAge.first()); i++) {
            Store spared = byAge.first();
            put(new Store(spared.name, spared.applied, spared.since, spared.until, now.wallMillis()));
        }
        return byAge.first();
    }

    private boolean mayComeBack(Store store) {
        return absentees.wasAnyLost(store.since, store.until + UNNOTICED_NANOS);
    }

    /** The stores that an absent member may bring back. */
    void forEachThatMayComeBack(BiConsumer<String, Store> visitor) {
        if (!absentees.all().isEmpty()) {
            stores.forEach((name, store) -> {
                if (mayComeBack(store)) {
                    visitor.accept(name, store);
                }
            });
        }
    }
}
