package dev.grapevine.protocol.step;

/**
 * A protocol feature that peers of older releases lack. To add one, raise {@link #LATEST_VERSION} and list it with that
 * version.
 */
public enum Capability {
    /** Forwards topic frames on behalf of other members. */
    RELAY(1),
    /** Sends a final digest before it closes its link gracefully. */
    FINAL_DIGEST(1),
    /** Reads store summaries, range queries and pruned causal contexts. */
    COMPACT_SYNC(1),
    /** Compares the uptime in a digest with its own to find where a new member's streams start. */
    UPTIME(2),
    /** Publishes no more than its peers grant credit for. */
    FLOW_CONTROL(2),
    /** Lists all its stores on request, and marks its answers until it has recovered from its start. */
    INVENTORY(3),
    /** Keeps an expired value for as long as a renewal extends it. */
    RENEWAL(3),

    /** Takes part in call sessions, for requests and work queues. */
    CALLS(4),
    /** Skips the peers that have muted a stream, and accepts credit for patterns. */
    INTEREST(5),
    /** Moves a request that waits at one responder to another. */
    MOVING_REQUESTS(6),
    /** Answers queries for the history of its topics, and retains the messages of idle ones. */
    HISTORY(6),
    /** Relays stores, calls and leaves, accepts a route beside a stalled link, and marks the end of a repair. */
    FAILOVER(7),
    /** Reads causal contexts whose settled part is replaced by its hash. */
    SETTLED_CONTEXTS(7),
    /** Has a status for the failure of a job that it cannot decode. */
    UNDECODABLE_FLAG(7),

    /** Keeps a link outside its views on request. */
    KEPT_LINKS(7);

    /** The newest protocol version of this release. */
    public static final int LATEST_VERSION = 7;

    private final int since;

    Capability(int since) {
        this.since = since;
    }

    public boolean isIn(int version) {
        return version >= since;
    }
}
