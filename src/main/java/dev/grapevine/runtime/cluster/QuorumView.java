package dev.grapevine.runtime.cluster;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effect.AbsenceChanged.Voting;
import dev.grapevine.protocol.stores.replica.VoterSet;
import dev.grapevine.runtime.support.LatestValue;
import java.time.Instant;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** Tracks whether a majority of the cluster is present. Updated on the event loop; read from any thread. */
public final class QuorumView {

    private static final String REMEDY = " To continue without them, make sure that they have stopped. Then call"
            + " retireAbsentMembers(), use the console or the actuator endpoint grapevinevoters, or restart one member"
            + " with grapevine.retire-absent-members=true";

    private static final String NOT_JOINED = "This member has not joined yet";
    private static final int MAX_NAMED = 8;

    private final int expected;
    private final LongSupplier wallMillis;
    private final Sinks.Empty<Void> tracked = Sinks.empty();
    private final LatestValue<Quorum> state;
    private final LatestValue<Effect.AbsenceChanged> absence = new LatestValue<>(Effect.AbsenceChanged.NONE);

    /**
     * Creates a view without members.
     *
     * @param expected the expected size of the cluster, or 0 if it is not configured
     */
    public QuorumView(int expected, LongSupplier wallMillis) {
        this.expected = Math.max(1, expected);
        this.wallMillis = wallMillis;
        this.state = new LatestValue<>(new Quorum(0, this.expected, false, now(), List.of(), NOT_JOINED));
    }

    private Instant now() {
        return Instant.ofEpochMilli(wallMillis.getAsLong());
    }

    /** Records the absent members, which the next {@link #update} considers. */
    public void absent(Effect.AbsenceChanged changed) {
        absence.set(changed);
    }

    /** Returns what is known about the absent members. */
    public Effect.AbsenceChanged absence() {
        return absence.get();
    }

    /** Emits what is known about the absent members, and then each change. */
    public Flux<Effect.AbsenceChanged> absences(Scheduler delivery) {
        return absence.changes(delivery);
    }

    /**
     * Updates the numbers of members, including this one.
     *
     * @param answering those that are not suspected
     */
    public void update(int answering, int members) {
        Quorum before = state.get();
        boolean isMajority = isMajority(answering, members);
        Instant since = isMajority == before.isMajority() ? before.since() : now();
        Quorum next = new Quorum(
                answering, expected, isMajority, since, absentVoters(), isMajority ? "" : explainNoMajority(members));
        if (!next.equals(before)) {
            state.set(next);
        }
    }

    /** Returns whether some of the present members are a majority. */
    public boolean isMajority(int some, int members) {
        return some
                >= VoterSet.majorityOf(Math.max(expected, members + absence().voters()));
    }

    /** Returns whether the present members need help to regain a majority, and are enough for the expected size. */
    public boolean isBlocked(int members) {
        Voting voting = absence().voting();
        return voting != null
                && voting.isBlocked()
                && members >= VoterSet.majorityOf(expected)
                && !isMajority(members, members);
    }

    /** Returns the likely reason why no majority has confirmed a call, and what ends the wait. */
    public String explainNoMajority(int members) {
        List<String> absent = absentVoters();
        String names = absent.isEmpty()
                ? ""
                : "Absent voters: "
                        + absent.stream()
                                .limit(MAX_NAMED)
                                .map(LogSanitizer::sanitize)
                                .collect(Collectors.joining(", "))
                        + (absent.size() > MAX_NAMED ? " and " + (absent.size() - MAX_NAMED) + " more. " : ". ");
        Voting voting = absence().voting();
        String obstacle = voting == null || voting.obstacle() == null ? "" : voting.obstacle() + ". ";
        String advice;
        if (members == 0 && state.get().advice().equals(NOT_JOINED)) {
            advice = NOT_JOINED;
        } else if (expected > 1 && members < VoterSet.majorityOf(expected)) {
            advice = names + "Too few members are present (" + members + ") for a majority of expectedMembers"
                    + " (grapevine.expected-members: " + expected + "). Start more, or restore the network";
        } else if (!absent.isEmpty()) {
            advice = names + obstacle + "The wait ends when they return or are replaced." + REMEDY;
        } else if (!obstacle.isEmpty()) {
            advice = obstacle + "Other members may be running, so the wait ends when the seeds answer." + REMEDY;
        } else {
            advice = "A member may be paused, cut off, still syncing, or have a slow disk";
        }
        return advice;
    }

    private List<String> absentVoters() {
        Voting voting = absence().voting();
        return voting == null ? List.of() : voting.absent();
    }

    /** Returns the floor for the number of voters; 1 if none is configured. */
    public int expected() {
        return expected;
    }

    /** Has the cluster keep track of its voters, because the application uses majorities. */
    public void track() {
        tracked.tryEmitEmpty();
    }

    /** Completes once {@link #track} has been called. */
    public Mono<Void> tracked() {
        return tracked.asMono();
    }

    public Quorum current() {
        return state.get();
    }

    /** Emits the current quorum and then each change. */
    public Flux<Quorum> changes(Scheduler delivery) {
        return state.changes(delivery);
    }

    public void complete() {
        state.complete();
        absence.complete();
    }
}
