package dev.grapevine.protocol.step;

import java.util.List;

/**
 * The progress of a node's initial sync: the transfer of the replicated state that its peers held when it joined.
 *
 * <p>Applications use {@code InitialSync}. This record remains the form of the Actuator endpoint and the health details.
 *
 * @param stage the current stage
 * @param missing human-readable descriptions of what is outstanding: store names, members whose store list or member
 *     list has not arrived, or {@link #refusals()}; at most {@value #MAX_MISSING}
 * @param entries the number of entries received so far for the missing stores
 * @param expected the number of entries that the missing stores have at their source peers; 0 if unknown
 */
public record Filling(Stage stage, List<String> missing, long entries, long expected) {

    /** The maximum number of elements in {@link #missing()}. */
    public static final int MAX_MISSING = 16;

    /** A stage of the initial sync. */
    public enum Stage {
        /** The node has not joined, has not found a peer yet, or is refused by its cluster. */
        SEEKING,
        /** The sync is in progress: the node has found peers and is comparing and fetching their state. */
        FILLING,
        /** The sync is complete: the node has received everything that a peer held, or there were no peers. */
        FILLED,
        /** The sync exceeded its timeout. The missing data continues to arrive in the background. */
        TIMED_OUT
    }

    /** The initial state of every node. */
    public static final Filling SEEKING = new Filling(Stage.SEEKING, List.of(), 0, 0);

    /** A completed sync. */
    public static final Filling FILLED = new Filling(Stage.FILLED, List.of(), 0, 0);

    /** Copies the list. */
    public Filling {
        missing = List.copyOf(missing);
    }

    /**
     * Returns the reasons why the node stays unready if its cluster refuses it.
     *
     * @return the address and reason of each refusal, or else each linked peer that is refused, for display only; empty
     *     if no refusal delays readiness
     */
    public List<String> refusals() {
        return stage == Stage.SEEKING ? missing : List.of();
    }

    /**
     * Returns whether the node is ready, because its initial sync has completed or timed out.
     *
     * @return {@code true} once the node is ready
     */
    public boolean isReady() {
        return stage == Stage.FILLED || stage == Stage.TIMED_OUT;
    }
}
