package dev.grapevine.spring.web;

/**
 * Why messages may be missing for a client.
 *
 * <p>After {@link #UNREADABLE} and {@link #EVICTED}, the stream skips to new messages. After the other resets, it
 * continues with the next message. The first reset for a gap is immediate, and further gaps within 5 s share one reset.
 * A lost publisher resets all topics, since its first message to any of them may have been in flight.
 */
enum ResetReason {
    /** The cursor is malformed, too long, or from another topic or cluster. */
    UNREADABLE,
    /** The client is behind the oldest buffered message. */
    EVICTED,
    /** This instance has a gap itself, or the application's function failed. */
    GAP,
    /** A publisher crashed or was partitioned away, and its last messages may not have arrived. */
    PUBLISHER_LOST,
    /** This instance cannot tell what was published since the cursor was issued. */
    UNKNOWN_HISTORY
}
