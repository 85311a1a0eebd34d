package dev.grapevine.runtime;

import dev.grapevine.protocol.step.Time;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import reactor.core.scheduler.Scheduler;

/**
 * Supplies a node's clocks, randomness and schedulers for user code. The library obtains them only from here, so that a
 * simulation can reproduce a run exactly.
 *
 * @param delivery the scheduler on which subscribers are called; never the transport's event loop in production,
 *     because a subscriber may be slow
 * @param answers the scheduler on which writes, and publish calls that had to wait, complete; separate from
 *     {@code delivery}, so that subscribers that block their threads do not delay these calls
 * @param lifecycle the scheduler on which binding, joining, leaving and label updates complete; separate from
 *     {@code answers}, so that user code that runs when a publish call completes cannot delay a leave beyond its
 *     timeout
 * @param nanos the monotonic clock, in nanoseconds
 * @param clock the wall clock, which serves one node at a time
 * @param random the source of randomness; used only on the transport's event loop
 */
public record Environment(
        Scheduler delivery,
        Scheduler answers,
        Scheduler lifecycle,
        LongSupplier nanos,
        NodeClock clock,
        RandomGenerator random) {

    /** Creates an environment from a system clock, in milliseconds since the Unix epoch. */
    public Environment(
            Scheduler delivery,
            Scheduler answers,
            Scheduler lifecycle,
            LongSupplier nanos,
            LongSupplier systemMillis,
            RandomGenerator random) {
        this(delivery, answers, lifecycle, nanos, new NodeClock(nanos, systemMillis), random);
    }

    /** {@return the corrected wall clock, in milliseconds since the Unix epoch} */
    public LongSupplier wallMillis() {
        return clock::wallMillis;
    }

    /**
     * Returns the current time.
     *
     * @return one reading of each clock
     */
    public Time now() {
        return clock.now();
    }
}
