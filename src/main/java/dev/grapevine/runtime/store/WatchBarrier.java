package dev.grapevine.runtime.store;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * Lets an integration wait until the state that it derives from a map's {@code watch()} has caught up with the local
 * replica. The subscriber puts the barrier into its context under this class, requests without limit, and handles each
 * event synchronously. Thread-safe.
 */
@NullMarked
public final class WatchBarrier {

    private final List<MonoSink<Void>> waiting = new ArrayList<>();
    private volatile @Nullable StoreSubscription subscription;
    private boolean isClosed;

    /** Completes once the subscriber has handled every change that the replica has now. */
    public Mono<Void> await() {
        return Mono.create(waiter -> {
            StoreSubscription current = subscription;
            if ((current != null && current.isCaughtUp()) || !add(waiter)) {
                waiter.success();
                return;
            }
            current = subscription; // it may have begun meanwhile
            if (current != null) {
                current.wake();
            }
        });
    }

    private synchronized boolean add(MonoSink<Void> waiter) {
        return !isClosed && waiting.add(waiter);
    }

    /** Ends all current and future waits. The subscriber calls this when its stream ends. */
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        take(Integer.MAX_VALUE).forEach(MonoSink::success);
    }

    void attach(StoreSubscription watching) {
        subscription = watching;
    }

    synchronized int waiters() {
        return waiting.size();
    }

    /** Removes the earliest waiters. */
    synchronized List<MonoSink<Void>> take(int count) {
        List<MonoSink<Void>> earliest = waiting.subList(0, Math.min(count, waiting.size()));
        List<MonoSink<Void>> taken = List.copyOf(earliest);
        earliest.clear();
        return taken;
    }
}
