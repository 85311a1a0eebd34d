package dev.grapevine.observe;

/** The lifecycle state of a node. It only advances, from {@link #NEW} to {@link #STOPPED}. */
public enum NodeState {
    /** The node is built, but holds no port or threads. */
    NEW,
    /** The port is bound. The node refuses peers until it joins. */
    BOUND,
    /** The node participates in the cluster protocols, whether or not it has found peers. */
    JOINED,
    /** The node has announced that it is leaving. Its links still carry in-flight traffic. */
    LEFT,
    /**
     * The node is stopping or has stopped, and its streams are completed. {@code stop()} completes once the port and
     * threads are released.
     */
    STOPPED
}
