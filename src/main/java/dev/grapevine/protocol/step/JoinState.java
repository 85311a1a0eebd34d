package dev.grapevine.protocol.step;

/**
 * The lifecycle state of a node, from {@link #NEW} to {@link #STOPPED}, including whether it has found peers.
 *
 * <p>{@code Grapevine.currentState()} can return any state. {@code Grapevine.joinState()} and observers report only the
 * states from joining to {@link #LEFT}.
 */
public enum JoinState {
    /** The node is built, but holds no port or threads. */
    NEW,
    /** The port is bound. The node refuses peers until it joins. */
    BOUND,
    /** The node has no seeds and knows no other member. It forms a single-node cluster that others can join. */
    ALONE,
    /** The node is contacting its seeds for the first time. */
    JOINING,
    /** The first attempt reached no seed. The node retries indefinitely. */
    SEEKING,
    /** The node sees at least one other member. */
    JOINED,
    /** The node has lost all the members that it knew. It retries them and the seeds indefinitely. */
    ISOLATED,
    /**
     * The cluster refuses the node, because a later epoch of its id or another member at its address has replaced it.
     * The node retries indefinitely, but cannot rejoin while the cluster remembers its replacement.
     */
    SUPERSEDED,
    /** The node has announced that it is leaving. */
    LEFT,
    /** The node is stopping or has stopped. */
    STOPPED
}
