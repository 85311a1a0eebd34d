package dev.grapevine.spring.support;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Waits for the node during startup. A simulated node needs a waiter that advances virtual time. */
@FunctionalInterface
public interface Waiter {

    /**
     * Subscribes to a step and returns when it has completed, or throws its error.
     *
     * @param step the step
     */
    void await(Mono<Void> step);

    /** {@return whether this thread is neither one of Reactor's non-blocking ones nor an event loop of Netty, shaded or not} */
    static boolean mayBlock() {
        for (Class<?> type = Thread.currentThread().getClass(); type != null; type = type.getSuperclass()) {
            if (type.getName().endsWith(".FastThreadLocalThread")) {
                return false;
            }
        }
        return !Schedulers.isInNonBlockingThread();
    }

    /**
     * Subscribes to a step and blocks until it terminates or the timeout has passed. The step then continues.
     *
     * @param step the step, which handles its own errors
     * @param timeout the maximum real time to wait
     * @return whether the step has terminated
     */
    static boolean awaitAtMost(Mono<Void> step, Duration timeout) {
        CountDownLatch done = new CountDownLatch(1);
        step.doFinally(end -> done.countDown()).subscribe();
        try {
            return done.await(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
