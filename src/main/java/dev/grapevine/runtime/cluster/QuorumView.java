package dev.grapevine.runtime.cluster;

import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.stores.replica.VoterSet;
import dev.grapevine.runtime.support.LatestValue;
import java.time.Instant;
import java.util.function.LongSupplier;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/** Tracks whether a majority of the cluster is present. Updated on the event loop; read from any thread. */
public final class QuorumView {

    /** The advice when absent members keep the others from a majority. */
    public static final String ABSENT_VOTERS = "Absent members count until a majority retires them, and members that"
            + " started without them may not vote yet. If they will not return, as when half or more were killed together,"
            + " make sure that they have stopped, then call retireAbsentMembers() or use the actuator endpoint"
            + " grapevinevoters";

    private final int expected;
    private final LongSupplier wallMillis;
    private final LatestValue<Quorum> state;
    private final LatestValue<Effect.AbsenceChanged> absence = new LatestValue<>(Effect.AbsenceChanged.NONE);

    /**
     * Creates a view without members.
     *
     * @param expected the expected size of the cluster, or 0 if it is not configured
     */
    public QuorumView(int expected, LongSupplier wallMillis) {
        this.expected = expected;
        this.wallMillis = wallMillis;
        this.state = new LatestValue<>(new Quorum(0, expected, false, now()));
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
        if (answering != before.present() || isMajority != before.isMajority()) {
            Instant since = isMajority == before.isMajority() ? before.since() : now();
            state.set(new Quorum(answering, expected, isMajority, since));
        }
    }

    /** Returns whether some of the present members are a majority. */
    public boolean isMajority(int some, int members) {
        return some
                >= VoterSet.majorityOf(Math.max(expected, members + absence().voters()));
    }

    /** Returns whether the present members would be a majority if the absent voters were retired. */
    public boolean isOutvoted(int members) {
        return expected > 0 && members >= VoterSet.majorityOf(expected) && !isMajority(members, members);
    }

    /** Returns the likely reason why no majority has confirmed a call, and its remedy. */
    public String explainNoMajority(int members) {
        if (members < VoterSet.majorityOf(expected)) {
            return "Too few members are present (" + members + ") for a majority of expectedMembers"
                    + " (grapevine.expected-members: " + expected + "). Start more, or restore the network";
        }
        return absence().voters() > 0 ? ABSENT_VOTERS : "A member may be paused, still syncing, or have a slow disk";
    }

    /** Returns the expected size of the cluster, or 0 if it is not configured. */
    public int expected() {
        return expected;
    }

    /** Returns the current quorum; fails if the expected size is not configured. */
    public Quorum current() {
        checkExpected();
        return state.get();
    }

    /** Emits the current quorum and then each change. */
    public Flux<Quorum> changes(Scheduler delivery) {
        checkExpected();
        return state.changes(delivery);
    }

    private void checkExpected() {
        if (expected == 0) {
            throw new IllegalStateException(
                    "Cannot compute a majority: expectedMembers (grapevine.expected-members) is not set");
        }
    }

    public void complete() {
        state.complete();
        absence.complete();
    }
}
