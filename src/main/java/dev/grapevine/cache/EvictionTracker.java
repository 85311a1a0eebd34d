package dev.grapevine.cache;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Origin;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * Tracks up to which number each publisher's evictions have been applied to one cache, and lets readers wait for a
 * number. A clear stands in for evictions that do not arrive in time.
 */
final class EvictionTracker {

    /** Long enough for a retransmission. */
    static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** Beyond this, the least recently used publisher is dropped. That costs a clear if it is needed again. */
    private static final int MAX_PUBLISHERS = 4096;

    private static final class Progress {

        /** All evictions up to this number have been applied. */
        long applied;

        /** The highest number received, which exceeds {@link #applied} if earlier evictions are missing. */
        long received;

        /** Whether nothing has arrived since a wait timed out, so that a publisher that is gone delays only once. */
        boolean silent;
    }

    private final Scheduler scheduler;
    private final Runnable clear;
    private final Map<Origin, Progress> publishers = new LinkedHashMap<>(16, 0.75f, true);

    /** Replays, so that a reader checks once more after it has subscribed. */
    private final Sinks.Many<Origin> advances = Sinks.many().replay().latest();

    EvictionTracker(Scheduler scheduler, Runnable clear) {
        this.scheduler = scheduler;
        this.clear = clear;
    }

    /** Records that the evictions in the range have been applied. */
    void applied(Origin publisher, Eviction.Range range) {
        synchronized (this) {
            Progress progress = of(publisher);
            progress.silent = false;
            progress.received = Math.max(progress.received, range.last());
            if (range.after() <= progress.applied) {
                progress.applied = Math.max(progress.applied, range.last());
            }
        }
        wakeReaders(publisher);
    }

    /** Completes when no entry is left that the publisher evicted up to that number. */
    Mono<Void> await(Origin publisher, long number) {
        return Mono.defer(() -> {
            if (isApplied(publisher, number)) {
                return Mono.empty();
            }
            return advances.asFlux()
                    .filter(any -> isApplied(publisher, number))
                    .next()
                    .then()
                    .publishOn(scheduler) // a reader must not delay further evictions
                    .timeout(timeout(publisher), Mono.fromRunnable(() -> giveUp(publisher, number)), scheduler);
        });
    }

    /** Completes when the publisher's eviction of that number has been applied, regardless of earlier gaps. */
    Mono<Void> awaitReceipt(Origin publisher, long number) {
        return advances.asFlux()
                .filter(any -> isReceived(publisher, number))
                .next()
                .then();
    }

    private synchronized boolean isReceived(Origin publisher, long number) {
        return of(publisher).received >= number;
    }

    private void giveUp(Origin publisher, long number) {
        long covered;
        synchronized (this) {
            if (isApplied(publisher, number)) {
                return;
            }
            covered = Math.max(number, of(publisher).received);
        }
        clear.run();
        synchronized (this) {
            Progress progress = of(publisher);
            progress.applied = Math.max(progress.applied, covered);
            progress.silent = progress.received < number;
        }
        wakeReaders(publisher);
    }

    private void wakeReaders(Origin publisher) {
        synchronized (advances) {
            advances.tryEmitNext(publisher);
        }
    }

    private synchronized boolean isApplied(Origin publisher, long number) {
        return of(publisher).applied >= number;
    }

    private synchronized Duration timeout(Origin publisher) {
        return of(publisher).silent ? Duration.ZERO : TIMEOUT;
    }

    private Progress of(Origin publisher) {
        Progress progress = publishers.computeIfAbsent(publisher, absent -> new Progress());
        BoundedMaps.evictEldest(publishers.keySet(), MAX_PUBLISHERS);
        return progress;
    }
}
