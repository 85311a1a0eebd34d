package dev.grapevine.runtime.support;

import dev.grapevine.topic.Topic;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * A queue-drain subscription: elements are queued on the event loop and emitted serially, within the subscriber's
 * demand, on the delivery scheduler or one that the subscriber chose. Subclasses own the queue and its bound.
 *
 * <p>An exception thrown while draining terminates only this subscription, with that error.
 *
 * @param <T> the type of the elements
 */
public abstract class DrainSubscription<T> implements Subscription, Runnable, FeedbackDetector.Source {

    private static final Logger log = LoggerFactory.getLogger(DrainSubscription.class);

    /** A drain that emits this many elements, about one batch of messages of a few KiB, predicts more very soon. */
    private static final long YIELD_THRESHOLD = 16;

    @SuppressWarnings("rawtypes")
    private static final AtomicLongFieldUpdater<DrainSubscription> REQUESTED =
            AtomicLongFieldUpdater.newUpdater(DrainSubscription.class, "requested");

    @SuppressWarnings("rawtypes")
    private static final AtomicIntegerFieldUpdater<DrainSubscription> WORK =
            AtomicIntegerFieldUpdater.newUpdater(DrainSubscription.class, "work");

    private final CoreSubscriber<? super T> actual;
    private final Scheduler delivery;
    private final TimeSlice slice;

    private volatile long requested;
    private volatile int work = 1; // held until begin(), so that no signal precedes onSubscribe
    private volatile boolean cancelled;
    private volatile @Nullable Throwable invalidRequest;
    private volatile boolean completed;
    private volatile boolean terminated;

    public DrainSubscription(CoreSubscriber<? super T> actual, Scheduler delivery) {
        this.actual = actual;
        this.delivery = delivery;
        this.slice = new TimeSlice(delivery);
    }

    /**
     * Emits queued elements through {@link #next}.
     *
     * @param max the maximum number of elements, at least 1
     * @return the number of elements emitted; 0 only if none can be emitted now
     */
    protected abstract long emit(long max);

    /** Returns whether the queue is empty. */
    protected abstract boolean isEmpty();

    /** Discards the queued elements. */
    protected abstract void clear();

    /** Releases resources on cancellation or termination, on the thread that causes it. May be called again. */
    protected abstract void onCancel();

    /** Returns the error to signal once the queue is empty, or null. */
    protected abstract @Nullable Throwable failure();

    public final void next(T element) {
        actual.onNext(element);
    }

    public final CoreSubscriber<? super T> actual() {
        return actual;
    }

    @Override
    public @Nullable Topic<?> pacedTopic() {
        return null;
    }

    public final boolean hasDemand() {
        return requested > 0;
    }

    /** Returns whether a drain is running or scheduled. */
    public final boolean isDraining() {
        return work > 0;
    }

    public final boolean isCancelled() {
        return cancelled;
    }

    /** Signals {@code onSubscribe} and starts draining. Called once. */
    public final void begin() {
        actual.onSubscribe(this);
        schedule();
    }

    /** Returns whether the source has completed or is about to, in which case the scheduler may be disposed. */
    protected boolean isEnding() {
        return completed;
    }

    /** Completes the subscription once the queued elements are delivered. */
    public final void complete() {
        completed = true;
        wake();
    }

    /** Like {@link #complete}, for a caller that is already on a delivery thread. */
    public final void completeHere() {
        completed = true;
        wakeHere();
    }

    @Override
    public final void request(long n) {
        if (n > 0) {
            Operators.addCap(REQUESTED, this, n);
        } else {
            invalidRequest = new IllegalArgumentException(
                    "request(n) must be positive (Reactive Streams rule 3.9), but was " + n);
        }
        wake();
    }

    @Override
    public final void cancel() {
        if (!cancelled) {
            cancelled = true;
            onCancel();
            wake();
        }
    }

    /** Schedules a drain, because elements were queued or the state has changed. */
    public final void wake() {
        if (WORK.getAndIncrement(this) == 0) {
            schedule();
        }
    }

    /** Like {@link #wake}, but drains on the calling delivery thread unless a drain is already in progress. */
    public final void wakeHere() {
        if (WORK.getAndIncrement(this) == 0) {
            run();
        }
    }

    /** Runs a task on the delivery scheduler outside the drain, which it would otherwise hold up. */
    protected final void runApart(Runnable task) {
        try {
            delivery.schedule(task);
        } catch (RejectedExecutionException stopped) {
            task.run();
        }
    }

    private void schedule() {
        try {
            delivery.schedule(this);
        } catch (Throwable e) { // a subscriber's own scheduler may throw anything
            if (isEnding() || cancelled || terminated) {
                // The node has stopped and disposed its delivery threads. This is a late request by the subscriber, so
                // it is served on the subscriber's thread.
                run();
            } else {
                abort(new IllegalStateException("The subscription's scheduler rejected a delivery task", e));
            }
        }
    }

    /** Terminates the subscription after an uncaught error from the subscriber, its codec or its scheduler. */
    private void abort(Throwable error) {
        boolean wasTerminated = terminated;
        terminated = true;
        log.warn("Subscription terminated by an error during delivery: {}", error.toString(), error);
        try {
            onCancel();
            clear();
            if (!wasTerminated && !cancelled) {
                actual.onError(error);
            }
        } catch (Throwable secondary) {
            log.warn("Failed to signal onError to a subscriber", secondary);
        }
    }

    @Override
    public final void run() {
        Topic<?> paced = pacedTopic();
        if (paced == null) {
            drainLoop();
            return;
        }
        Topic<?> outer = FeedbackDetector.mark(paced);
        try {
            drainLoop();
        } finally {
            FeedbackDetector.mark(outer);
        }
    }

    private void drainLoop() {
        int missed = work;
        slice.start();
        do {
            try {
                if (drain() >= YIELD_THRESHOLD) {
                    yieldToProducer();
                }
            } catch (Throwable error) {
                abort(error);
            }
            if (slice.isOver()) {
                schedule(); // the work count stays positive, so no other thread schedules a drain
                return;
            }
            missed = WORK.addAndGet(this, -missed);
        } while (missed != 0);
    }

    /**
     * Yields to the producer, which is cheaper than parking and being woken. Skipped on non-blocking threads, where
     * other work is waiting.
     */
    @SuppressWarnings("ThreadPriorityCheck") // only a hint: if ignored, there are more context switches
    private static void yieldToProducer() {
        if (!Schedulers.isInNonBlockingThread()) {
            Thread.yield();
        }
    }

    /** Returns the number of elements emitted. */
    private long drain() {
        if (terminated) {
            clear(); // an element that was in flight during the cancellation may have been queued since
            return 0;
        }
        Throwable invalid = invalidRequest;
        if (invalid != null && !cancelled) {
            clear();
            terminate(invalid);
            return 0;
        }
        long demand = requested;
        long emitted = 0;
        while (!cancelled && emitted != demand && !slice.isOver()) {
            boolean last = completed || failure() != null;
            long count = emit(Math.min(demand - emitted, slice.batch()));
            emitted += count;
            if (count == 0) {
                if (last && isEmpty()) {
                    terminate(failure());
                    return emitted;
                }
                break;
            }
            slice.emitted();
        }
        if (cancelled) {
            terminated = true;
            clear();
            return emitted;
        }
        if (emitted == demand && (completed || failure() != null) && isEmpty()) {
            terminate(failure());
            return emitted;
        }
        if (emitted > 0 && demand != Long.MAX_VALUE) {
            REQUESTED.addAndGet(this, -emitted);
        }
        return emitted;
    }

    private void terminate(@Nullable Throwable failure) {
        terminated = true;
        onCancel();
        if (failure != null) {
            actual.onError(failure);
        } else {
            actual.onComplete();
        }
    }
}
