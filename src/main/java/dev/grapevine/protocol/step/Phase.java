package dev.grapevine.protocol.step;

/**
 * The phases of a node's {@link Lifecycle}, in order. Internal.
 *
 * @hidden
 */
public enum Phase {
    NEW,
    BOUND,
    /** A member of its cluster, which serves once its initial sync has ended. */
    JOINED,
    /** Takes no more work from others, and hands over its data. The announcement may have to wait for a link. */
    LEAVING,
    /** Has announced its leave, and still accepts all calls of its own application. */
    LEFT,
    /** Waits for running work, and refuses the requests and sends that this work does not need. */
    DRAINING,
    /** Has cancelled the remaining work, and hands over the last jobs, writes and messages. */
    HANDING_OVER,
    /** Has ended its application's streams, and still carries what its caches send. Usually skipped. */
    DETACHED,
    STOPPED
}
