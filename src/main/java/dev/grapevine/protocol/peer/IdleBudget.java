package dev.grapevine.protocol.peer;

/**
 * Keeps a member's idle traffic constant as the cluster grows. Keep-alives and idle digests go to every link, so
 * both stretch their intervals by the same factor. The failure detector's probes still visit every link.
 */
public final class IdleBudget {

    /** The other members in a cluster of 16, which keeps the configured intervals. */
    public static final int SMALL_MESH = 15;

    /** A member of a larger full mesh sends as much as one with this many links. */
    private static final int BUDGETED_LINKS = 8;

    /** Keeps the default keep-alive interval near two minutes, within the idle timeouts of NAT gateways. */
    private static final int MAX_STRETCH = 32;

    private IdleBudget() {}

    /** Returns the factor by which the intervals of idle traffic grow, given the number of other members. */
    public static int stretch(int others) {
        return others <= SMALL_MESH ? 1 : Math.min(MAX_STRETCH, others / BUDGETED_LINKS);
    }
}
