package dev.grapevine.protocol.step;

/** The reason why a link to a peer could not be established. */
public enum DialFailure {
    /** The host refused the connection: nothing is listening on the port. */
    CONNECTION_REFUSED,
    /** The connection was accepted and then closed without a response, as by a proxy without a backend. */
    CLOSED,
    /** There was no response within the timeout. */
    TIMEOUT,
    /** The host name cannot be resolved, or there is no route to the host. */
    UNREACHABLE,
    /** The peer belongs to a cluster with a different name, or to another deployment with the same name. */
    FOREIGN_CLUSTER,
    /** The peer supports no protocol version that this node supports. */
    WRONG_VERSION,
    /** The remote process does not use the Grapevine protocol, or violated it. */
    NOT_A_PEER,
    /** The dialled address is this member's own. */
    SELF,
    /**
     * This member has been replaced: the peer knows a later epoch of its id, or a member that started later at its
     * address.
     */
    SUPERSEDED,
    /** The peer is an earlier epoch of this member's id that is still running. */
    PREDECESSOR,
    /** The peer already has a link to this member. */
    DUPLICATE,
    /** One side does not trust the other, because its certificate is missing, untrusted or has the wrong names. */
    NOT_TRUSTED,
    /** The peer is starting, stopping or at its connection limit. The dial can be retried later. */
    NOT_READY
}
