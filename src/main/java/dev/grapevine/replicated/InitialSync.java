package dev.grapevine.replicated;

import java.util.List;

/**
 * The progress of a node's initial sync: the transfer of the replicated state that its peers held when it joined.
 *
 * <p>A node is ready when it meets these conditions, to which later releases may add:
 *
 * <ul>
 *   <li>{@code started}: the node has begun to join.
 *   <li>{@code accepted}: neither the node nor a linked peer is refused.
 *   <li>{@code seeds}: each seed has been looked up and dialled once.
 *   <li>{@code seed-answer}: no seed is silent.
 *   <li>{@code grace-period}: unreachable addresses have been retried for long enough.
 *   <li>{@code stored-state}: the expected members that may have the stored state have answered.
 *   <li>{@code data}: the data of the sources, the peers that the node syncs from, has arrived.
 *   <li>{@code lost-source}: the data of the sources whose links have closed has arrived.
 *   <li>{@code complete-source}: no source lacks data itself.
 *   <li>{@code members}: the node knows the members and stores that its source knows.
 *   <li>{@code vote}: the node counts towards majorities.
 * </ul>
 *
 * @param stage the current stage
 * @param missing what is outstanding, for display only: at most 16 store names, members whose store list or member
 *     list has not arrived, or {@link #refusals()}
 * @param entries the number of entries received so far for the missing stores
 * @param expected the number of entries that the missing stores have at their source peers, or 0 if it is unknown
 * @param unmetConditions the conditions that the node is waiting for, or was when its sync timed out
 * @param silentSeeds at most 16 lookups and addresses that give no answer, for display only
 */
public record InitialSync(
        Stage stage,
        List<String> missing,
        long entries,
        long expected,
        List<String> unmetConditions,
        List<String> silentSeeds) {

    /** A stage of the initial sync. */
    public enum Stage {
        /** The node has not joined, has not found a peer yet, or is refused by its cluster. */
        SEEKING,
        /** The node has found peers, and is comparing and fetching their state. */
        SYNCING,
        /** The node has received everything that a peer held, or it found no peer. */
        COMPLETE,
        /**
         * The sync exceeded its timeout, the only peer with the missing data left or lost it, or the source was incomplete
         * itself. That data still arrives in the background if a member has it; within an hour, that completes the sync.
         */
        TIMED_OUT
    }

    /** Copies the lists. */
    public InitialSync {
        missing = List.copyOf(missing);
        unmetConditions = List.copyOf(unmetConditions);
        silentSeeds = List.copyOf(silentSeeds);
    }

    /** {@return whether the node is ready, because the sync has completed or timed out} */
    public boolean isReady() {
        return stage == Stage.COMPLETE || stage == Stage.TIMED_OUT;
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
}
