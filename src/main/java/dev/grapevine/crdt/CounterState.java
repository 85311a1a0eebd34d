package dev.grapevine.crdt;

import static dev.grapevine.crdt.CounterLayout.FLOORS;

import dev.grapevine.bytes.Bytes;
import java.math.BigInteger;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one version of a counter's store amounts to. It is derived from the state of another version, at a cost that
 * depends on their difference and not on the number of parts.
 *
 * @param entries the version
 * @param uncovered the entries other than the floors that do not equal their floor
 * @param value the amount by which the parts exceed their floors
 * @param invalidParts the number of those entries that hold no part
 */
public record CounterState(
        SortedTree<Siblings> entries, SortedTree<Siblings> uncovered, BigInteger value, int invalidParts) {

    public static final CounterState EMPTY = new CounterState(DotMap.NOTHING, DotMap.NOTHING, BigInteger.ZERO, 0);

    /** Like {@link #at}, for a store of any data type. Returns {@link #EMPTY} unless it is a counter. */
    public CounterState follow(SortedTree<Siblings> next) {
        return next.size() > 0
                        && CounterLayout.isCounterValue(next.at(0).getValue().winner())
                ? at(next)
                : EMPTY;
    }

    /** Returns the state of another version, which may be earlier or later. */
    @SuppressWarnings("ReferenceEquality") // versions are immutable
    public CounterState at(SortedTree<Siblings> next) {
        if (next == entries) {
            return this;
        }
        Siblings oldFloors = entries.get(FLOORS);
        Siblings floors = next.get(FLOORS);
        TreeEditor<Siblings> editor = uncovered.edit();
        BigInteger sum = value;
        int invalid = invalidParts;
        for (Bytes key : changedParts(entries, next)) {
            Siblings before = uncovered.get(key);
            Siblings after = next.get(key);
            CounterPart oldPart = CounterLayout.part(key, before);
            CounterPart part = CounterLayout.part(key, after);
            CounterPart floor = CounterLayout.part(key, floors);
            CounterPart oldFloor = oldPart == null ? null : CounterLayout.part(key, oldFloors);
            sum = sum.add(excess(part, floor)).subtract(excess(oldPart, oldFloor));
            invalid += (after != null && part == null ? 1 : 0) - (before != null && oldPart == null ? 1 : 0);
            if (floors != null) {
                editor.put(key, part != null && part.equals(floor) ? null : after);
            }
        }
        return new CounterState(next, floors == null ? next : editor.version(), sum, invalid);
    }

    /** Returns the keys of the parts whose entry or floor may differ between two versions. */
    public static Set<Bytes> changedParts(SortedTree<Siblings> before, SortedTree<Siblings> after) {
        Set<Bytes> changed = new LinkedHashSet<>(); // keeps the key order, in which lookups are fastest
        after.changesSince(before).forEachRemaining(change -> changed.add(change.key()));
        if (changed.remove(FLOORS)) {
            addKeys(before.get(FLOORS), after.get(FLOORS), changed);
            addKeys(after.get(FLOORS), before.get(FLOORS), changed);
        }
        return changed;
    }

    /** Collects the keys of the parts that have a floor in a sibling which the other version lacks. */
    private static void addKeys(@Nullable Siblings floors, @Nullable Siblings other, Set<Bytes> keys) {
        Set<Long> shared = new HashSet<>(); // by hash, because a repair may change the value of a dot
        CounterLayout.all(other).forEach(sibling -> shared.add(sibling.hash()));
        for (Sibling sibling : CounterLayout.all(floors)) {
            if (!shared.contains(sibling.hash())) {
                CounterLayout.parts(sibling).forEach(floor -> keys.add(CounterLayout.key(floor.id())));
            }
        }
    }

    private static BigInteger excess(@Nullable CounterPart part, @Nullable CounterPart floor) {
        return part == null
                ? BigInteger.ZERO
                : BigInteger.valueOf(floor == null ? part.up() - part.down() : part.above(floor));
    }

    /** Returns whether the counter was reset, and nothing was added since. */
    public boolean isReset() {
        return entries.size() > 0 && uncovered.size() == 0;
    }

    /** Returns whether the value leaves out entries that are malformed or of another data type. */
    public boolean hasInvalidEntries() {
        return invalidParts > 0
                || !CounterLayout.all(entries.get(FLOORS)).stream().allMatch(CounterLayout::isCounterValue);
    }
}
