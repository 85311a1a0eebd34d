package dev.grapevine.protocol.stores.replica;

import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Indexes the {@linkplain Horizon horizons} of all writers, which are the entries of an ordinary replicated store. */
public final class HorizonTable {

    public static final String STORE = "grapevine.horizons";

    /** The weight of an entry in addition to its value. */
    private static final int ENTRY_BYTES = 50;

    private final TreeMap<Origin, Horizon> byWriter = new TreeMap<>();
    private SortedTree<Siblings> entries = DotMap.NOTHING;
    private long bytes;

    /** Follows the store to its current version, and returns the writers whose horizons have changed. */
    public Set<Origin> update(SortedTree<Siblings> next) {
        if (next == entries) {
            return Set.of();
        }
        Set<Origin> changed = new TreeSet<>();
        next.changesSince(entries).forEachRemaining(change -> {
            Origin writer = Horizon.writer(change.key());
            if (writer != null) {
                Horizon after = read(change.after());
                Horizon before = after == null ? byWriter.remove(writer) : byWriter.put(writer, after);
                bytes += weight(after) - weight(before);
                changed.add(writer);
            }
        });
        entries = next;
        return changed;
    }

    private static @Nullable Horizon read(@Nullable Siblings held) {
        Horizon joined = null;
        for (Sibling sibling : held == null ? List.<Sibling>of() : held.all()) {
            Horizon one = Horizon.read(sibling.value());
            joined = joined == null ? one : one == null ? joined : joined.join(one);
        }
        return joined;
    }

    private static int weight(@Nullable Horizon horizon) {
        return horizon == null ? 0 : ENTRY_BYTES + horizon.size();
    }

    public @Nullable Horizon of(Origin writer) {
        return byWriter.get(writer);
    }

    Set<Origin> writers() {
        return byWriter.keySet();
    }

    /** Returns whether a writer's horizon extends to a timestamp. */
    boolean reaches(Origin writer, HybridTimestamp stamp) {
        Horizon horizon = byWriter.get(writer);
        return horizon != null && stamp.compareTo(horizon.upTo()) <= 0;
    }

    /** Stands in for unknown timestamps: returns a time from now on that only the writers' next horizons reach. */
    public long after(CausalContext applied, long wallMillis) {
        Set<Origin> writers = byWriter.isEmpty() ? Set.of() : DotSet.of(applied).named();
        return writers.stream()
                .map(byWriter::get)
                .mapToLong(last ->
                        last == null || last.isClosed() ? 0 : last.upTo().millis() + 1)
                .reduce(wallMillis, Math::max);
    }

    /** Returns whether a write is known to have been removed. */
    boolean covers(String store, Origin writer, HybridTimestamp stamp) {
        return reaches(writer, stamp) && appliesTo(store, writer);
    }

    /** Returns whether the horizon of one of these writers may cover a write of a store with this context. */
    boolean mayCover(String store, DotSet context, Set<Origin> writers) {
        Set<Origin> fewer = context.hasPrunedAny() || writers.size() < context.origins() ? writers : context.named();
        return fewer.stream()
                .anyMatch(writer -> writers.contains(writer)
                        && (context.names(writer) || context.hasPruned(writer))
                        && appliesTo(store, writer));
    }

    private boolean appliesTo(String store, Origin writer) {
        Horizon horizon = byWriter.get(writer);
        return horizon != null && !store.equals(STORE) && !horizon.except().containsKey(Horizon.hash(store));
    }

    /** Returns the writers of the oldest horizons, without which the rest fits in {@code maxBytes}. */
    public List<Origin> beyond(long maxBytes) {
        List<Origin> oldest = new ArrayList<>(0);
        if (bytes > maxBytes) {
            List<Map.Entry<Origin, Horizon>> all = new ArrayList<>(byWriter.entrySet());
            all.sort(Comparator.comparing(entry -> entry.getValue().upTo()));
            long left = bytes;
            for (int i = 0; left > maxBytes; i++) {
                oldest.add(all.get(i).getKey());
                left -= weight(all.get(i).getValue());
            }
        }
        return oldest;
    }
}
