package dev.grapevine.protocol.frame;

/** One of the prioritized channels of a link. Frames are ordered within a lane, and lanes do not block each other. */
public enum Lane {
    /** Membership traffic. The queue is small and bounded, and drops its oldest frames when full. */
    CONTROL,
    /** Critical messages and their retransmissions. */
    CRITICAL,
    /** Normal messages and new deltas of replicated stores. */
    DATA,
    /** Repairs and state transfer. */
    BULK
}
