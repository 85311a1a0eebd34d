package dev.grapevine.runtime.support;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.scheduler.Scheduler;

/** Schedules the turns of a core that runs between the node's steps. Events that arrive together share a turn. */
@NullMarked
public final class TurnScheduler {
    private final Scheduler eventLoop;
    private final LongSupplier nanos;
    private final Runnable turn;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final Disposable.Swap timer = Disposables.swap();
    private @Nullable Long timerAt;

    public TurnScheduler(Scheduler eventLoop, LongSupplier nanos, Runnable turn) {
        this.eventLoop = eventLoop;
        this.nanos = nanos;
        this.turn = turn;
    }

    /** Schedules a turn unless one is pending. Returns false if the event loop rejects it. Thread-safe. */
    public boolean wake() {
        try {
            if (!isScheduled.get() && isScheduled.compareAndSet(false, true)) {
                eventLoop.schedule(() -> {
                    isScheduled.set(false);
                    turn.run();
                });
            }
            return true;
        } catch (RejectedExecutionException stopped) {
            return false;
        }
    }

    /** Sets the timer, unless it fires sooner. Even without a delay, the sockets go first. Runs on the event loop. */
    public void wakeAfter(long since, long delay) {
        long at = since + delay;
        if (delay != Long.MAX_VALUE && (timerAt == null || at - timerAt < 0) && !timer.isDisposed()) {
            timerAt = at;
            Runnable due = () -> {
                timerAt = null;
                timer.replace(null); // disposing a running task may interrupt it
                turn.run();
            };
            timer.update(eventLoop.schedule(due, Math.max(1, at - nanos.getAsLong()), NANOSECONDS));
        }
    }

    public void stopTimer() {
        timer.dispose();
    }
}
