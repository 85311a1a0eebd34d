package dev.grapevine.protocol.step;

/** The reason why a connection or input from the network was rejected. Rejections are counted by reason. */
public enum RejectReason {
    /** The peer's hello named a different cluster, or came from another deployment with the same name. */
    FOREIGN_CLUSTER,
    /** The peer's hello named no supported protocol version. */
    WRONG_VERSION,
    /** The input was not a valid frame. */
    MALFORMED_FRAME,
    /** A frame exceeded the size limit. */
    OVERSIZED_FRAME,
    /** A connection did not complete its handshake in time. */
    HANDSHAKE_TIMEOUT,
    /** A connection exceeded the connection limit. */
    TOO_MANY_CONNECTIONS,
    /** A connection arrived while this member was not accepting links. */
    NOT_READY,
    /**
     * The peer has been replaced by a later epoch of its id or by another member at its address, or it has this
     * member's id.
     */
    SUPERSEDED,
    /** The two members already have a link. */
    DUPLICATE_LINK,
    /** A frame was skipped because this version does not know its type. */
    UNKNOWN_FRAME,
    /** The peer sent a frame that it is not entitled to send, such as another member's messages. */
    FORGED_ORIGIN,
    /** A membership update violated the protocol rules. */
    INVALID_RUMOR,
    /** A member's metadata did not match its known digest. */
    INVALID_METADATA,
    /** A new member exceeded the member limit. */
    TOO_MANY_MEMBERS,
    /** A sequence number, range or count was invalid. */
    INVALID_RANGE,
    /** A payload exceeded this member's size limit. A message is reported as a gap, and a call fails. */
    OVERSIZED_MESSAGE,
    /** A chunk of a large message was not requested or is no longer needed, or a reply was not requested. */
    UNREQUESTED_CHUNK,
    /** An out-of-order message did not fit in the reorder buffer. It will be requested again. */
    REORDER_OVERFLOW,
    /** A request exceeded the limit per peer. The peer will retry. */
    TOO_MANY_REQUESTS,
    /** A new topic, store, service or queue exceeded the limit. */
    TOO_MANY_STREAMS,
    /** A causal context had too many origins or non-contiguous dots. The operation will be offered again. */
    CONTEXT_OVERFLOW,
    /**
     * A write came from a member that was absent for so long that its origin was pruned. That member will rewrite it.
     */
    FORGOTTEN_ORIGIN,
    /** A peer violated the protocol repeatedly. Its link was closed, and it is temporarily banned. */
    MISBEHAVED,
    /** A topic is causal on this node but not on the publisher, or vice versa. The messages are not delivered here. */
    OTHER_ORDER,
    /** The codec failed to decode the value of a message, entry, request, reply or job. */
    UNDECODABLE,
    /** The peer used plaintext although TLS is required, or its certificate is untrusted or has no expected name. */
    NOT_TRUSTED,
    /**
     * The application's merge function failed for concurrent values, or its result depended on their order. The latest
     * value is used.
     */
    MERGE_FAILED
}
