package dev.grapevine.crdt;

import dev.grapevine.clock.VersionVector;
import java.util.List;

/**
 * The set of all operations applied to a replica, as an immutable snapshot of a {@link DotSet}: a version vector of
 * gapless runs, and a dot cloud beyond them (Almeida, Shoker, Baquero, "Delta state replicated data types", 2018,
 * section 7). The cloud is stored as ranges, so its size depends on the number of gaps, not of dots.
 *
 * @param runs for each origin, the counter up to which every dot is in the set
 * @param cloud the dots beyond the runs; unmodifiable and ordered by origin and counter, with no range adjacent to the
 *     next one or to its origin's run
 * @param forgotten the pruned origins, whose operations count as applied although they are not listed
 */
public record CausalContext(VersionVector runs, List<DotRange> cloud, PrunedOrigins forgotten) {

    /** The empty set. */
    public static final CausalContext EMPTY = new CausalContext(VersionVector.EMPTY, List.of());

    /** Copies the cloud. */
    public CausalContext {
        cloud = List.copyOf(cloud);
    }

    /** Creates a context without pruned origins. */
    public CausalContext(VersionVector runs, List<DotRange> cloud) {
        this(runs, cloud, PrunedOrigins.NOTHING);
    }
}
