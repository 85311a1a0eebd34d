package dev.grapevine.runtime.cluster;

import dev.grapevine.membership.Quorum;
import dev.grapevine.runtime.support.LatestValue;
import java.time.Instant;
import java.util.function.LongSupplier;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/** Tracks whether a majority of the expected members is present. Updated on the event loop; read from any thread. */
public final class QuorumView {

    private final int expected;
    private final LongSupplier wallMillis;
    private final LatestValue<Quorum> state;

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

    /** Updates the number of present members, including this one. */
    public void present(int members) {
        Quorum before = state.get();
        if (members != before.present()) {
            boolean isMajority = members > Math.max(members, expected) / 2;
            Instant since = isMajority == before.isMajority() ? before.since() : now();
            state.set(new Quorum(members, expected, isMajority, since));
        }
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
    }
}
