package dev.grapevine.protocol.frame;

import dev.grapevine.membership.Origin;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a hello that shows which deployment a member belongs to, since deployments can share a cluster name.
 *
 * @param lineage the marks of the groups that have merged into the member's cluster; empty before its first link
 * @param expected the member that the dialler believes to be at the dialled address, if any
 * @param listing how the dialler's seeds list the dialled address
 * @param seeds the hashes of the dialler's seed addresses
 * @param uptimeMillis how long ago the member began to join, or 0 if that is unknown
 * @param systemMillis the member's system clock, or 0 if that is unknown
 * @hidden
 */
public record Affiliation(
        List<Long> lineage,
        @Nullable Origin expected,
        Listing listing,
        List<Long> seeds,
        long uptimeMillis,
        long systemMillis) {

    public static final int MAX_LINEAGE = 32;
    public static final int MAX_SEEDS = 256;

    /** How a member's seeds list an address. The order is part of the wire format. */
    public enum Listing {
        NONE,
        /** A name or a provider lists it, possibly from an outdated cache. */
        DISCOVERED,
        /** Like {@link #DISCOVERED}, for a member that has yet to find its cluster. */
        TENTATIVE,
        /** Whichever member runs at the address is to be joined. */
        CONFIRMED
    }

    public Affiliation {
        lineage = List.copyOf(lineage);
        seeds = List.copyOf(seeds);
    }
}
