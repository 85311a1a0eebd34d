package dev.grapevine.replicated;

import dev.grapevine.protocol.step.Filling;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a node's initial sync: the transfer of the replicated state that its peers held when it joined.
 * Immutable.
 */
public final class InitialSync {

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

    private final Filling progress;
    private final List<String> unmetConditions;
    private final List<String> silentSeeds;

    private InitialSync(Filling progress, List<String> unmetConditions, List<String> silentSeeds) {
        this.silentSeeds = List.copyOf(silentSeeds);
        this.unmetConditions = List.copyOf(unmetConditions);
        this.progress = Objects.requireNonNull(progress, "progress");
    }

    /**
     * Converts the form that the Actuator endpoint and the deprecated methods report.
     *
     * @param progress the progress
     * @return the same progress
     */
    public static InitialSync from(Filling progress) {
        return from(progress, List.of());
    }

    /**
     * Like {@link #from(Filling)}, with the conditions that the node is waiting for.
     *
     * @param progress the progress
     * @param unmetConditions the value of {@link #unmetConditions()}
     * @return the same progress
     */
    public static InitialSync from(Filling progress, List<String> unmetConditions) {
        return from(progress, unmetConditions, List.of());
    }

    /**
     * Like {@link #from(Filling, List)}, with the seeds that the node is waiting for.
     *
     * @param progress the progress
     * @param unmetConditions the value of {@link #unmetConditions()}
     * @param silentSeeds the value of {@link #silentSeeds()}
     * @return the same progress
     */
    public static InitialSync from(Filling progress, List<String> unmetConditions, List<String> silentSeeds) {
        return new InitialSync(progress, unmetConditions, silentSeeds);
    }

    /**
     * Names the conditions of readiness that the node is waiting for, or was when its sync timed out. They explain
     * the progress, and {@link #equals} ignores them.
     *
     * <ul>
     *   <li>{@code started}: the node has begun to join.
     *   <li>{@code accepted}: neither the node nor a linked peer is refused.
     *   <li>{@code seeds}: each seed has been looked up and dialled once.
     *   <li>{@code seed-answer}: no seed {@linkplain #silentSeeds() is silent}.
     *   <li>{@code grace-period}: unreachable addresses have been retried for long enough.
     *   <li>{@code stored-state}: the expected members that may have the stored state have answered.
     *   <li>{@code data}: the data of the sources, the peers that the node syncs from, has arrived.
     *   <li>{@code lost-source}: the data of the sources whose links have closed has arrived.
     *   <li>{@code complete-source}: no source lacks data itself.
     *   <li>{@code members}: the node knows the members and stores that its source knows.
     *   <li>{@code vote}: the node counts towards majorities.
     * </ul>
     *
     * @return names from this list, to which later releases may add; empty once the sync is complete
     */
    public List<String> unmetConditions() {
        return unmetConditions;
    }

    /**
     * Explains the condition {@code seed-answer}. Like the conditions, {@link #equals} ignores the result.
     *
     * @return at most {@value Filling#MAX_MISSING} lookups and addresses that give no answer, for display only
     */
    public List<String> silentSeeds() {
        return silentSeeds;
    }

    /** {@return the current stage} */
    public Stage stage() {
        return switch (progress.stage()) {
            case SEEKING -> Stage.SEEKING;
            case FILLING -> Stage.SYNCING;
            case FILLED -> Stage.COMPLETE;
            case TIMED_OUT -> Stage.TIMED_OUT;
        };
    }

    /** {@return whether the node is ready, because the sync has completed or timed out} */
    public boolean isReady() {
        return progress.isReady();
    }

    /**
     * Describes what is outstanding, for display only.
     *
     * @return at most {@value Filling#MAX_MISSING} store names, members whose store list or member list has not arrived,
     *     or {@link #refusals()}
     */
    public List<String> missing() {
        return progress.missing();
    }

    /** {@return the number of entries received so far for the missing stores} */
    public long entries() {
        return progress.entries();
    }

    /** {@return the number of entries that the missing stores have at their source peers, or 0 if it is unknown} */
    public long expected() {
        return progress.expected();
    }

    /**
     * Returns the reasons why the node stays unready if its cluster refuses it.
     *
     * @return the address and reason of each refusal, or else each linked peer that is refused, for display only; empty
     *     if no refusal delays readiness
     */
    public List<String> refusals() {
        return progress.refusals();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof InitialSync sync && progress.equals(sync.progress);
    }

    @Override
    public int hashCode() {
        return progress.hashCode();
    }

    @Override
    public String toString() {
        return "InitialSync[stage=" + stage() + ", missing=" + missing() + ", entries=" + entries() + ", expected="
                + expected() + (unmetConditions.isEmpty() ? "" : ", unmetConditions=" + unmetConditions) + "]";
    }
}
