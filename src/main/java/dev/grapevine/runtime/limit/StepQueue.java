package dev.grapevine.runtime.limit;

import dev.grapevine.runtime.support.TaskDispatcher;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs steps one at a time and in order, without a lock. A thread that finds the queue idle drains it, and any other
 * leaves its step behind. Unlike the event loop, this costs an uncontended call no change of threads. Thread-safe.
 */
final class StepQueue {

    private static final Logger log = LoggerFactory.getLogger(StepQueue.class);

    /** How many steps one thread runs before a worker takes over. */
    private static final int MAX_STEPS = 32;

    private final TaskDispatcher workers;
    private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isDraining = new AtomicBoolean();

    private @Nullable Object hostedCaller;
    private @Nullable Runnable hostedSignal;

    StepQueue(TaskDispatcher workers) {
        this.workers = workers;
    }

    /** @param caller the one that may continue on this thread, and so block it */
    void run(@Nullable Object caller, Runnable step) {
        steps.add(step);
        drain(caller);
    }

    /** Runs no other step on this thread, since that could be an application's operation. */
    void runAlone(Runnable step) {
        if (steps.isEmpty() && isDraining.compareAndSet(false, true)) {
            runLogged(step);
            release();
        } else {
            runOnWorker(step);
        }
    }

    void runOnWorker(Runnable step) {
        steps.add(step);
        wakeWorker();
    }

    /** Called by a step. Runs code that may block outside the queue: on a worker, or on its caller's own thread. */
    void signal(Object caller, Runnable signal) {
        if (caller.equals(hostedCaller)) {
            hostedSignal = signal;
        } else {
            workers.add(signal);
        }
    }

    private void drain(@Nullable Object caller) {
        if (isDraining.compareAndSet(false, true)) {
            hostedCaller = caller;
            for (int left = MAX_STEPS; left > 0 && !steps.isEmpty(); left--) {
                runLogged(steps.remove());
            }
            release();
        }
    }

    private void release() {
        Runnable signal = hostedSignal;
        hostedCaller = null;
        hostedSignal = null;
        isDraining.set(false);
        wakeWorker();
        workers.flush();
        if (signal != null) {
            signal.run();
        }
    }

    private void wakeWorker() {
        if (!steps.isEmpty() && !isDraining.get()) {
            workers.execute(() -> drain(null));
        }
    }

    private static void runLogged(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error error) { // it must not take the other steps with it
            log.error("A step of the rate limits has failed. This is a bug in Grapevine; please report it", error);
        }
    }
}
