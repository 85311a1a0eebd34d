package dev.grapevine.runtime.call;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.SignalType;
import reactor.core.scheduler.Schedulers;

/** Delivers a node's dead letters to their subscribers, and follows their progress for the shutdown. Thread-safe. */
public final class DeadLetterDelivery {

    /** How long after taking a letter a subscriber is assumed to be working on it. */
    private static final long PROGRESS_NANOS = 2_000_000_000L;

    /** Guarded by the delivery. */
    private static final class Progress {
        private long unconsumed;
        private long busyUntil;
        private boolean isUnbounded;
    }

    private final Executor signals;
    private final LongSupplier nanos;
    private final Set<Progress> subscribers = new HashSet<>();

    /** Stands for the subscribers whose streams have terminated, and which may still work on their last letters. */
    private final Progress terminated;

    private boolean hasDelivered;

    DeadLetterDelivery(Executor signals, LongSupplier nanos) {
        this.signals = signals;
        this.nanos = nanos;
        this.terminated = subscribed();
    }

    /** Moves letters to a signal thread. The stream fails if more than {@code limit} of them wait for it. */
    <E> Flux<E> deliver(Flux<E> letters, int limit) {
        return Flux.defer(() -> {
            Progress progress = subscribed();
            return letters.doOnNext(letter -> offered(progress))
                    .onBackpressureBuffer(limit)
                    .publishOn(Schedulers.fromExecutor(signals))
                    .hide() // a fused subscriber would not signal its demand
                    .doOnRequest(demand -> requested(progress, demand))
                    .doOnNext(letter -> taken(progress))
                    .doFinally(signal -> ended(progress, signal));
        });
    }

    private synchronized Progress subscribed() {
        Progress progress = new Progress();
        progress.busyUntil = nanos.getAsLong();
        subscribers.add(progress);
        return progress;
    }

    private synchronized void offered(Progress progress) {
        hasDelivered = true;
        if (progress.unconsumed++ == 0) {
            progress.busyUntil = nanos.getAsLong() + PROGRESS_NANOS;
        }
    }

    private synchronized void requested(Progress progress, long demand) {
        progress.isUnbounded |= demand == Long.MAX_VALUE;
    }

    private synchronized void taken(Progress progress) {
        progress.unconsumed--;
        progress.busyUntil = nanos.getAsLong() + PROGRESS_NANOS;
    }

    /** A subscriber that limits its demand works asynchronously, and no signal tells when it has finished. */
    private synchronized void ended(Progress progress, SignalType signal) {
        subscribers.remove(progress);
        if (signal != SignalType.CANCEL && !progress.isUnbounded && progress.busyUntil - terminated.busyUntil > 0) {
            terminated.busyUntil = progress.busyUntil;
        }
    }

    /** Returns whether a subscriber is making progress. Meaningful once the streams have been completed. */
    public synchronized boolean isBusy() {
        if (!hasDelivered) {
            return false;
        }
        long now = nanos.getAsLong();
        return subscribers.stream().anyMatch(progress -> progress.busyUntil - now > 0);
    }

    /** Returns the number of letters that subscribers have yet to take. */
    public synchronized long unconsumed() {
        return subscribers.stream().mapToLong(progress -> progress.unconsumed).sum();
    }
}
