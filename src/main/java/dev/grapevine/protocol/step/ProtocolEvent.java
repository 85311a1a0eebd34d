package dev.grapevine.protocol.step;

/** A protocol event that is counted for metrics. */
public enum ProtocolEvent {
    /** A direct probe was acknowledged. */
    PROBE_ACKED,
    /** A probe was acknowledged only through another member. */
    PROBE_ACKED_INDIRECTLY,
    /** A probe was acknowledged neither directly nor indirectly. */
    PROBE_FAILED,
    /** This member started to suspect another. */
    SUSPICION_RAISED,
    /** This member declared another dead. */
    DEATH_DECLARED,
    /** This member refuted a rumor about itself. */
    REFUTED,
    /** A duplicate message arrived and was dropped. */
    DUPLICATE_MESSAGE,
    /** A retransmission of messages was requested. */
    REPAIR_REQUESTED,
    /** Messages were retransmitted. */
    REPAIR_SERVED,
    /** A large message was received completely. */
    TRANSFER_COMPLETED,
    /** The transfer of a large message stalled, and is requested again from the same or another peer. */
    TRANSFER_INTERRUPTED,
    /** A range of messages was given up and reported as a gap. */
    GAP_ANNOUNCED,
    /** A message of a causal topic was delivered without a dependency that never arrived. */
    CAUSE_GIVEN_UP,
    /** The start position of a stream was learned, for a member whose messages this node had not received before. */
    STREAM_OPENED,
    /** An anti-entropy exchange found both replicas equal. */
    SYNC_EQUAL,
    /**
     * A peer has applied the same operations to a store but holds different content. Normal exchanges cannot repair
     * this fault.
     */
    STATE_DIVERGED,
    /** This member's content differed from that of two peers that agree with each other, and it adopted theirs. */
    STATE_HEALED,
    /**
     * A peer reported fewer applied operations than before: an old digest arrived out of order, or the peer is faulty.
     * Also counts the causal contexts that were outdated before they could be fetched.
     */
    STALE_DIGEST,
    /** An anti-entropy exchange sent operations. */
    SYNC_OPERATIONS_SENT,
    /** A full state transfer completed. */
    STATE_TRANSFERRED,
    /** A range comparison with a peer completed, and only the differences were fetched. */
    STATE_COMPARED,
    /**
     * This member was absent for so long that its origin was pruned, and it rewrote the map entries that only it held.
     */
    WRITTEN_ANEW,
    /** An operation arrived that was already applied. */
    DUPLICATE_OPERATION,
    /** A pause of the local process was detected. */
    OWN_PAUSE_NOTICED,
    /** A rumor was evicted by newer ones before its stop rule retired it. */
    RUMOR_DISPLACED
}
