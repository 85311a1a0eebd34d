package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Plans one reset of a counter. It writes the floors that have changed as a new sibling, or as several if they exceed an
 * entry. As in a log-structured merge tree, a new sibling absorbs those of up to twice its size, so that they stay few.
 *
 * <p>A sibling is absorbed whole by one write, so no floor is lost if only some of the writes arrive. A floor is never
 * dropped in favor of an equal copy, which a concurrent reset could drop for the same reason.
 */
public final class CounterResetPlanner {

    /** A new sibling of the floors, and the siblings that it replaces. */
    public record FloorWrite(Bytes value, List<Dot> superseded) {}

    private final SortedTree<Siblings> entries;
    private final @Nullable Siblings floors;
    private final int capacity;

    /** The siblings that no write has replaced yet, the smallest first. */
    private final List<Sibling> remaining;

    /** Whether the last reset is so old that a missing part was removed, and is not in flight. */
    private final boolean isSettled;

    private CounterResetPlanner(SortedTree<Siblings> entries, int maxEntryBytes, long wallMillis) {
        this.entries = entries;
        this.floors = entries.get(CounterLayout.FLOORS);
        this.capacity = Math.max(1, (maxEntryBytes - CounterLayout.HEADER_BYTES) / CounterLayout.PART_BYTES);
        this.isSettled = floors != null && wallMillis - floors.winner().stamp().millis() >= CounterLayout.QUIET_MILLIS;
        this.remaining = new ArrayList<>(CounterLayout.all(floors));
        remaining.sort(Comparator.comparingInt(CounterLayout::count));
    }

    /** Returns the writes that reset a counter; none if it is empty or reset already. */
    public static List<FloorWrite> plan(CounterState state, int maxEntryBytes, long wallMillis) {
        CounterResetPlanner planner = new CounterResetPlanner(state.entries(), maxEntryBytes, wallMillis);
        List<FloorWrite> writes = new ArrayList<>(1);
        TreeMap<Long, CounterPart> written = new TreeMap<>();
        for (var uncovered = state.uncovered().iterator(null); uncovered.hasNext(); ) {
            var entry = uncovered.next();
            CounterPart part = CounterLayout.part(entry.getKey(), entry.getValue());
            if (part != null) {
                written.put(part.id(), part);
            }
            if (written.size() == planner.capacity || !uncovered.hasNext()) {
                writes.add(planner.absorbInto(written));
                written.clear();
            }
        }
        return writes;
    }

    private FloorWrite absorbInto(SortedMap<Long, CounterPart> written) {
        List<Dot> superseded = new ArrayList<>();
        for (Iterator<Sibling> siblings = remaining.iterator(); siblings.hasNext(); ) {
            Sibling sibling = siblings.next();
            if (absorb(sibling, written) || CounterLayout.parts(sibling).allMatch(this::isObsolete)) {
                superseded.add(sibling.dot());
                siblings.remove();
            }
        }
        return new FloorWrite(CounterLayout.encode(written.values()), List.copyOf(superseded));
    }

    private boolean absorb(Sibling sibling, SortedMap<Long, CounterPart> written) {
        if (CounterLayout.count(sibling) > 2 * written.size()) {
            return false;
        }
        List<CounterPart> kept =
                CounterLayout.parts(sibling).filter(this::mayHavePart).toList();
        long added =
                kept.stream().filter(floor -> !written.containsKey(floor.id())).count();
        if (written.size() + added > capacity) {
            return false;
        }
        kept.forEach(floor -> written.merge(floor.id(), floor, CounterPart::max));
        return true;
    }

    private boolean isObsolete(CounterPart floor) {
        return !mayHavePart(floor) || !floor.equals(CounterLayout.find(floors, floor.id()));
    }

    private boolean mayHavePart(CounterPart floor) {
        return !isSettled || entries.get(CounterLayout.key(floor.id())) != null;
    }
}
