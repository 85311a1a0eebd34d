package dev.grapevine.membership;

import java.time.Instant;
import java.util.List;

/**
 * The local node's view of whether it is in the majority of the cluster.
 *
 * @param present the number of members that are present and not suspected, including this one; 0 before the join
 * @param expected the configured floor for the number of voters; 1 by default
 * @param isMajority whether more than half of the voters are present, and more than half of {@code expected}
 * @param since the time at which {@code isMajority} last changed, by the local clock
 * @param absent the names of the voters that are dead and not yet retired; the id of one that this node has never met
 * @param advice why there is no majority, and what ends the wait; empty if there is one
 */
public record Quorum(int present, int expected, boolean isMajority, Instant since, List<String> absent, String advice) {

    /** Copies the list. */
    public Quorum {
        absent = List.copyOf(absent);
    }
}
