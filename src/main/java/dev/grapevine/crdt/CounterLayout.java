package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.HashSet;
import java.util.Set;

/**
 * The layout of a counter's store: one part per writer, and under the empty key the floors, which are copies of the
 * parts at the last reset.
 */
public final class CounterLayout {

    /** The key of the floors. */
    public static final Bytes FLOORS = Bytes.EMPTY;

    /** The length of a part, and of each floor. */
    public static final int PART_BYTES = 24;

    /** How long a reset counter must be unchanged before its entries are removed. */
    public static final long QUIET_MILLIS = 10_000;

    private static final int HEADER_BYTES = 2;

    private CounterLayout() {}

    /** Returns whether the entries are those of a counter to which nothing was added since its last reset. */
    public static boolean isReset(SortedTree<Siblings> entries) {
        Siblings floors = entries.get(FLOORS);
        if (floors == null || !isCounterValue(floors.winner().value())) {
            return false;
        }
        Set<Bytes> covered = new HashSet<>();
        for (Sibling floor : floors.all()) {
            for (int at = HEADER_BYTES; at + PART_BYTES <= floor.value().length(); at += PART_BYTES) {
                covered.add(floor.value().slice(at, PART_BYTES));
            }
        }
        for (int i = 1; i < entries.size(); i++) {
            Bytes part = entries.at(i).getValue().winner().value();
            if (part.length() != HEADER_BYTES + PART_BYTES || !covered.contains(part.slice(HEADER_BYTES, PART_BYTES))) {
                return false;
            }
        }
        return true;
    }

    private static boolean isCounterValue(Bytes value) {
        return value.length() % PART_BYTES == HEADER_BYTES && value.get(0) == TypedValue.COUNTER && value.get(1) == 0;
    }
}
