package dev.grapevine;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Mono;

/** A handler of requests or jobs that blocks its threads until it is released, and counts them. */
public final class BlockingHandler {

    private final CountDownLatch released = new CountDownLatch(1);
    private final AtomicInteger running = new AtomicInteger();
    private final AtomicInteger peak = new AtomicInteger();
    private final AtomicInteger interrupted = new AtomicInteger();

    /** Blocks, and then returns the value. */
    public <T> Mono<T> handle(T value) {
        peak.accumulateAndGet(running.incrementAndGet(), Math::max);
        if (!Await.opened(released)) {
            interrupted.incrementAndGet();
        }
        running.decrementAndGet();
        return Mono.just(value);
    }

    public void awaitBlocked(int threads) {
        Await.until(threads + " threads are blocked", () -> running.get() >= threads);
    }

    public void awaitInterrupted(int threads) {
        Await.until(threads + " threads were interrupted", () -> interrupted.get() == threads);
    }

    public void release() {
        released.countDown();
    }

    /** The largest number of threads that were in the handler at the same time. */
    public int peak() {
        return peak.get();
    }
}
