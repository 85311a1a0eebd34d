package dev.grapevine.membership;

/**
 * The health of the link to a peer, as the local member sees it.
 *
 * <p>Nothing overtakes the 128 KiB that a connection may always have in flight. At 256 kbit/s, a burst therefore delays
 * quiet topics and calls by 10 to 50 s.
 */
public enum LinkState {
    /** The peer answers promptly and keeps up. */
    HEALTHY,

    /** The peer answers late, or cannot take the traffic. Requests and jobs prefer other members. */
    LAGGING,

    /** The peer does not answer. A new connection is being dialled. */
    STALLED,

    /** The peer answers only through a third member. A new connection is being dialled. */
    RELAYED
}
