package dev.grapevine.runtime.cluster;

import dev.grapevine.membership.Quorum;
import dev.grapevine.runtime.support.LatestValue;
import java.time.Instant;
import java.util.function.LongSupplier;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/** Whether a majority of the expected members is present. Changed on the node's thread, read from any. */
public final class QuorumView {

    private final int expected;
    private final LongSupplier wallMillis;
    private final LatestValue<Quorum> state;

    /**
     * Nobody is present.
     *
     * @param expected how many members there are to be, 0 if that is not known
     * @param wallMillis the wall clock
     */
    public QuorumView(int expected, LongSupplier wallMillis) {
        this.expected = expected;
        this.wallMillis = wallMillis;
        this.state = new LatestValue<>(new Quorum(0, expected, false, now()));
    }

    private Instant now() {
        return Instant.ofEpochMilli(wallMillis.getAsLong());
    }

    /** So many members are present, this one included. */
    public void present(int members) {
        Quorum before = state.get();
        if (members != before.present()) {
            boolean isMajority = members > Math.max(members, expected) / 2;
            Instant since = isMajority == before.isMajority() ? before.since() : now();
            state.set(new Quorum(members, expected, isMajority, since));
        }
    }

    /** How things stand; fails if nobody knows how many there are to be. */
    public Quorum current() {
        checkExpected();
        return state.get();
    }

    /** How things stand, then each change. */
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
    }
}
