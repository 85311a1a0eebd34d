package dev.grapevine.replicated;

import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A replicated counter that all members can increment and decrement without losing updates. Its initial value is 0.
 *
 * <p>Each start of an instance that adds to the counter costs about 350 bytes of heap on every member until
 * the counter is reset or, if that instance was killed, for as long as the counter exists.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface ReplicatedCounter extends Replicated {

    /**
     * Adds to the counter.
     *
     * @param number the amount to add; may be negative
     * @return a {@code Mono} that adds on subscription; it completes and fails like {@link ReplicatedMap#put(Object,
     *     Object)}. It fails with {@link ArithmeticException}, leaving the counter unchanged, if the sum of this
     *     member's additions would overflow
     */
    Mono<Void> add(long number);

    /**
     * Resets the counter to 0 by subtracting all additions that this member has observed.
     *
     * <p>Concurrent additions by other members still count. Concurrent resets have the effect of one.
     *
     * <p>A counter has one part for each start of a member that added to it. Other members see a reset in one step if
     * the changed parts fit in {@code maxEntryBytes}, about 10,000 by default. Otherwise they see intermediate values,
     * and a crash can leave the reset incomplete.
     *
     * <p>A counter that stays at zero is freed within a minute, or within an hour if the resetting member is gone. The
     * part of a killed member is kept longer, because that member may only be partitioned: for at least an hour, and
     * until {@code maxStores} later such counters are that old. If the member then returns with an addition that no
     * other has seen, its additions from before the reset count again.
     *
     * @return a {@code Mono} that resets on subscription; it completes and fails like {@link ReplicatedMap#put(Object,
     *     Object)}
     */
    Mono<Void> reset();

    /**
     * Returns the local value.
     *
     * @return the value
     * @throws ArithmeticException if the sum of all members' additions overflows; call {@link #reset} to recover
     */
    long value();

    /**
     * Emits the current value and then each later one. A slow subscriber receives only the latest value.
     *
     * @return an independent stream per subscriber, like {@link ReplicatedMap#changes()}; values that overflow are
     *     skipped
     */
    Flux<Long> changes();
}
