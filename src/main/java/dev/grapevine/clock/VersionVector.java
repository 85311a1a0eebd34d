package dev.grapevine.clock;

import dev.grapevine.membership.Origin;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An immutable version vector: for each origin, the number of its events that have been seen without a gap. An absent
 * origin counts as 0 (Parker et al., "Detection of mutual inconsistency in distributed systems", 1983).
 *
 * @param counters the positive counters, unmodifiable and ordered by origin
 */
public record VersionVector(SortedMap<Origin, Long> counters) {

    /** The empty vector. */
    public static final VersionVector EMPTY = new VersionVector(new TreeMap<>());

    /** Copies the counters. */
    public VersionVector {
        counters = Collections.unmodifiableSortedMap(new TreeMap<>(counters));
    }

    /**
     * Returns a vector of the given counters.
     *
     * @param counters the counters, all positive
     * @return the vector
     */
    public static VersionVector of(Map<Origin, Long> counters) {
        return counters.isEmpty()
                ? EMPTY
                : new VersionVector(
                        counters instanceof SortedMap<Origin, Long> sorted && sorted.comparator() == null
                                ? sorted
                                : new TreeMap<>(counters));
    }

    /**
     * Returns the counter of an origin.
     *
     * @param origin the origin
     * @return the counter, or 0 if no event was seen
     */
    public long get(Origin origin) {
        return counters.getOrDefault(origin, 0L);
    }
}
