package dev.grapevine.runtime.store;

import dev.grapevine.crdt.HeapWeights;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.internal.Trait;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.replicated.StoreStats;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The type and size of every store that has entries, open here or not. Updated on the event loop; read from any thread. */
public final class StoreCatalog {

    /** The heap of a store without its entries: its replica, its anti-entropy state, its view and its handle. */
    static final int STORE_BYTES = 4608;

    private record Stats(String name, String type, long entries, long bytes) implements StoreStats {

        Stats plus(Stats other) {
            return new Stats(name, type, entries + other.entries, bytes + other.bytes);
        }
    }

    private final Map<String, Stats> stores = new ConcurrentHashMap<>();
    private final AtomicLong bytes = new AtomicLong();

    /** Returns the heap of all stores except that of the jobs, which are counted with their index. */
    public long bytes() {
        return bytes.get();
    }

    /**
     * Records the current version of a store, in constant time.
     *
     * @param held all its entries, including the hidden ones
     * @param visible the number of entries that readers see
     * @param isCopied whether a view holds a copy of the entries, see {@link MergedEntries}
     */
    void update(String store, SortedTree<Siblings> held, int visible, boolean isCopied) {
        Stats before;
        long weight = 0;
        if (held.size() == 0 || store.equals(JobFormat.STORE)) {
            before = stores.remove(store);
        } else {
            StoreType type = TypedValue.isTyped(store)
                    ? StoreType.of(held.at(0).getValue().winner().value())
                    : StoreType.MAP;
            weight = STORE_BYTES
                    + held.weight() * (isCopied ? 2 : 1)
                    + (type == null ? 0 : (long) type.indexBytes() * held.size());
            String label = type == null ? "unknown" : type.label();
            before = stores.put(store, new Stats(TypedValue.name(store), label, visible, weight));
        }
        bytes.addAndGet(weight - (before == null ? 0 : before.bytes));
    }

    /** Returns the {@linkplain HeapWeights#padding padding} of all stores, given their entries. */
    long padding(Function<String, SortedTree<Siblings>> held) {
        return stores.keySet().stream()
                .map(held)
                .mapToLong(HeapWeights::padding)
                .sum();
    }

    @Nullable StoreStats get(String store) {
        return stores.get(store);
    }

    /** Returns the users' stores by name. The two stores of a map, with and without a TTL, are one. */
    public List<StoreStats> list() {
        Map<Stats, Stats> merged =
                new TreeMap<>(Comparator.comparing(Stats::name).thenComparing(Stats::type));
        for (Stats stats : stores.values()) {
            if (!Trait.ESSENTIAL.appliesToStore(stats.name)) {
                merged.merge(stats, stats, Stats::plus);
            }
        }
        return List.copyOf(merged.values());
    }

    /** Describes the three largest stores for the log. */
    public String largest() {
        return list().stream()
                .sorted(Comparator.comparingLong(StoreStats::bytes).reversed())
                .limit(3)
                .map(stats -> "'" + LogSanitizer.sanitize(stats.name()) + "' (" + stats.bytes() + " bytes)")
                .toList()
                .toString();
    }
}
