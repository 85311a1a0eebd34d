package dev.grapevine.runtime.node;

import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Emits a tick for each gossip round, in which the cores probe members and send digests and rumors. Rounds come only as
 * often as the cores need them, so an idle member rarely wakes its processor. Confined to the event loop.
 */
final class GossipRoundPipeline {

    private static final Input TICK = new Input.Tick();

    private final long interval;
    private final Scheduler eventLoop;
    private final LongSupplier nanos;
    private final ToLongFunction<Time> untilDue;

    private boolean isTimerSet;
    private long timerAt;

    /** Whether the timer fires within one interval, so that no step can need it sooner. */
    private boolean isImminent;

    /**
     * Creates the pipeline for one subscriber.
     *
     * @param interval the minimum time between two rounds
     * @param untilDue returns the nanoseconds from a given time until the next round is needed
     */
    GossipRoundPipeline(Duration interval, Scheduler eventLoop, LongSupplier nanos, ToLongFunction<Time> untilDue) {
        this.interval = interval.toNanos();
        this.eventLoop = eventLoop;
        this.nanos = nanos;
        this.untilDue = untilDue;
    }

    /** Returns the rounds: the first after one interval, each later one when the latest step needs it. */
    Flux<Input> gossipRounds(Flux<Step> steps) {
        return steps.filter(step -> !isImminent)
                .mapNotNull(step -> replan(step.time()))
                .startWith(Mono.fromSupplier(() -> setTimer(nanos.getAsLong(), interval)))
                .switchMap(delay -> Mono.delay(delay, eventLoop).map(fired -> tick()));
    }

    /**
     * Returns the delay of a new timer, or null to keep the current one. A round is postponed too, as when a probe is
     * acknowledged, because resetting the timer costs less than a wake-up.
     */
    private @Nullable Duration replan(Time now) {
        long wait = untilDue.applyAsLong(now);
        long shift = now.nanos() + wait - timerAt;
        // The wait is never shorter than an interval, so a steady flow of inputs could postpone an overdue round
        // forever.
        boolean isPostponed = shift >= interval && wait > interval;
        return !isTimerSet || shift < 0 || isPostponed ? setTimer(now.nanos(), wait) : null;
    }

    private Duration setTimer(long now, long wait) {
        isTimerSet = true;
        isImminent = wait <= interval;
        timerAt = now + wait;
        return Duration.ofNanos(wait);
    }

    private Input tick() {
        isTimerSet = false;
        isImminent = false;
        return TICK;
    }
}
