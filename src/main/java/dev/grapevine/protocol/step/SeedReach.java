package dev.grapevine.protocol.step;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * How the entries of a {@link SeedListing} have answered this node. A lookup without an answer is one entry.
 *
 * @param isListed whether an address is this node's own
 * @param hasMetSeed whether an address has led to another member at any time
 * @param reached the number of addresses of other members
 * @param refusing the addresses at which no member runs
 * @param silent the remaining addresses and lookups
 * @hidden
 */
@NullMarked
public record SeedReach(boolean isListed, boolean hasMetSeed, int reached, List<String> refusing, List<String> silent) {

    /** Returns whether more than half of the entries lead to this node or to its peers. */
    public boolean isMajority() {
        return (isListed ? 1 : 0) + reached > refusing.size() + silent.size();
    }

    /** Returns whether the entries name only other hosts, and none of those runs a member that this node has met. */
    public boolean isOutsider() {
        return !isListed && !hasMetSeed && refusing.size() + silent.size() > 0;
    }
}
