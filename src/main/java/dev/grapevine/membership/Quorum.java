package dev.grapevine.membership;

import java.time.Instant;

/**
 * The local node's view of whether it is in the majority of the cluster.
 *
 * <p>Members that do not vote yet count as present.
 *
 * @param present the number of members that are present and not suspected, including this one; 0 before the join
 * @param expected the expected number of members
 * @param isMajority whether more than half of the cluster is present: of the expected members, or of those that
 *     have neither left nor been retired, if they are more
 * @param since the time at which {@code isMajority} last changed, by the local clock
 */
public record Quorum(int present, int expected, boolean isMajority, Instant since) {}
