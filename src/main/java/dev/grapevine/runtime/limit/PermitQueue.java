package dev.grapevine.runtime.limit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.grapevine.internal.Durations;
import dev.grapevine.limit.RateLimitExceededException;
import dev.grapevine.runtime.limit.LimitAlgorithm.Usage;
import dev.grapevine.runtime.support.StoppedErrors;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * A node's callers that wait for permits, in one line for each key. Thread-safe.
 *
 * <p>A line reserves only the permits that are free within its <b>horizon</b> of at most a second, so a wait that is
 * abandoned costs the cluster no more. A permit that falls due goes to the first caller. A surplus one is returned if it
 * is the key's last, and otherwise kept for a later caller. The horizon grows with the caller's age, so the oldest
 * caller of the cluster usually reserves first.
 */
final class PermitQueue {

    private static final int MAX_WAITING = 65_536;
    private static final long NEVER = Long.MAX_VALUE;

    /** Added to a bucket's capacity, it stays far below {@link StoredBucket#FOREVER}. */
    private static final long MAX_WAIT_NANOS = Duration.ofDays(3_650).toNanos();

    private static final long MIN_HORIZON_NANOS = MILLISECONDS.toNanos(500);
    private static final long MAX_HORIZON_NANOS = MILLISECONDS.toNanos(1_000);

    /** The growth of a horizon when the caller's age doubles. It reaches its maximum after about 40 minutes. */
    private static final long HORIZON_STEP_NANOS = MILLISECONDS.toNanos(28);

    private static final long MIN_BACKOFF_NANOS = MILLISECONDS.toNanos(10);
    private static final long MAX_TOLERANCE_NANOS = MILLISECONDS.toNanos(250);

    /** The bucket of one key. */
    record Source(String id, String limiter, LimitAlgorithm algorithm, Function<byte[], Mono<Usage>> bucket) {}

    private static final class Caller {
        final long number;
        final long arrivedAt;
        final Duration maxWait;
        final MonoSink<Void> sink;

        /** Its bound counts from the first refusal, since the time for an answer is no wait for a permit. */
        @Nullable Long refusedAt;

        Caller(long number, long arrivedAt, Duration maxWait, MonoSink<Void> sink) {
            this.number = number;
            this.arrivedAt = arrivedAt;
            this.maxWait = maxWait;
            this.sink = sink;
        }

        /** Later answers take time too, so a wait that just fits gets a tolerance. */
        long nanosLeft(long now) {
            long bound = Durations.toNanos(maxWait, MAX_WAIT_NANOS);
            long overdue = refusedAt == null ? 0 : now - refusedAt - Math.min(bound / 20, MAX_TOLERANCE_NANOS);
            return Math.max(0, bound - Math.max(0, overdue));
        }
    }

    /** @param expiresAt when the bucket would be full, if this were its last permit */
    private record Permit(long number, long dueAt, long expiresAt, boolean isReturnable) {}

    private final BucketNode node;
    private final StepQueue steps;
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicInteger openReturns = new AtomicInteger();
    private final Map<String, Line> lines = new LinkedHashMap<>();
    private int waiting;

    PermitQueue(BucketNode node, StepQueue steps) {
        this.node = node;
        this.steps = steps;
    }

    Mono<Void> await(Source source, Duration maxWait) {
        return Mono.create(sink -> {
            Caller caller = new Caller(numbers.incrementAndGet(), node.now(), maxWait, sink);
            steps.run(sink, step(source, line -> line.add(caller)));
            sink.onCancel(() -> steps.run(null, step(source, line -> line.remove(caller))));
        });
    }

    /** Fails the callers, and returns their permits. */
    void endWaits() {
        openReturns.incrementAndGet();
        steps.runOnWorker(() -> {
            for (Line line : List.copyOf(lines.values())) {
                line.failAll(StoppedErrors::create);
                line.update();
            }
            openReturns.decrementAndGet();
        });
    }

    boolean hasOpenReturns() {
        return openReturns.get() > 0;
    }

    private Runnable step(Source source, Consumer<Line> change) {
        return () -> {
            Line line = lines.computeIfAbsent(source.id, first -> new Line(source));
            change.accept(line);
            line.update();
        };
    }

    private final class Line {

        private final Source source;
        private final Disposable.Swap timer = Disposables.swap();

        /** There is a permit or an open request for each admitted caller, and none for the queued ones behind them. */
        private final NavigableSet<Caller> admitted = new TreeSet<>(Comparator.comparingLong(caller -> caller.number));

        private final NavigableSet<Caller> queued = new TreeSet<>(admitted.comparator());
        private final NavigableSet<Permit> permits =
                new TreeSet<>(Comparator.comparingLong(Permit::dueAt).thenComparingLong(Permit::number));

        /** How many more requests this round may send. After a refusal, the next round gets twice this one's grants. */
        private long allowance = Long.MAX_VALUE;

        private long grants;
        private int requests;
        private @Nullable Usage refusal;
        private long roundEndedAt;
        private long pollAt;
        private long nextFreeAt = node.now();

        Line(Source source) {
            this.source = source;
        }

        void add(Caller caller) {
            queued.add(caller);
            pollAt = roundEndedAt + MIN_BACKOFF_NANOS; // a poll shows whether its wait is within its bound
            if (++waiting > MAX_WAITING) {
                String cause = MAX_WAITING + " callers are waiting on this node. Limit their concurrency";
                fail(caller, new IllegalStateException("Cannot wait for a permit: " + cause));
            }
        }

        boolean remove(Caller caller) {
            boolean wasWaiting = admitted.remove(caller) || queued.remove(caller);
            waiting -= wasWaiting ? 1 : 0;
            return wasWaiting;
        }

        private void fail(Caller caller, Throwable error) {
            if (remove(caller)) {
                steps.signal(caller.sink, () -> caller.sink.error(error));
            }
        }

        void failAll(Supplier<RuntimeException> error) {
            List.copyOf(admitted).forEach(caller -> fail(caller, error.get()));
            List.copyOf(queued).forEach(caller -> fail(caller, error.get()));
        }

        /** Returns whether a caller can wait so long, and otherwise fails it. */
        private boolean checkWait(Caller caller, long nanos) {
            long now = node.now();
            caller.refusedAt = caller.refusedAt == null ? now : caller.refusedAt;
            boolean isInTime = nanos <= caller.nanosLeft(now);
            if (!isInTime) {
                fail(caller, new RateLimitExceededException(source.limiter, Duration.ofNanos(nanos), caller.maxWait));
            }
            return isInTime;
        }

        void update() {
            long now = node.now();
            if (allowance == 0 && requests == 0 && now - pollAt >= 0) {
                allowance = 1 + 2 * grants;
                grants = 0;
                refusal = null;
            }
            while (!queued.isEmpty() && (admitted.size() < permits.size() || allowance > 0)) {
                admit(queued.first(), now);
            }
            while (permits.size() > admitted.size() && permits.last().isReturnable) {
                giveBack(permits.last(), now);
            }
            while (!permits.isEmpty() && now - permits.first().dueAt >= 0) {
                permits.pollFirst();
                Caller caller = admitted.isEmpty() ? null : admitted.first();
                if (caller != null && remove(caller)) {
                    steps.signal(caller.sink, caller.sink::success);
                }
            }
            planTimer(now);
            if (queued.isEmpty() && permits.isEmpty() && requests == 0) {
                lines.remove(source.id);
            }
        }

        private void planTimer(long now) {
            long delay = Math.min(
                    permits.isEmpty() ? NEVER : permits.first().dueAt - now,
                    queued.isEmpty() || requests > 0 ? NEVER : pollAt - now);
            Runnable wake = () -> steps.runOnWorker(step(source, line -> {}));
            timer.update(delay == NEVER ? null : node.schedule(wake, delay));
            if (delay != NEVER && timer.get() == null) {
                failAll(() -> new IllegalStateException("Cannot wait for a permit: the node is not running"));
                permits.clear();
            }
        }

        private void admit(Caller caller, long now) {
            queued.remove(caller);
            admitted.add(caller);
            if (admitted.size() <= permits.size()) {
                Permit spare =
                        permits.stream().skip(admitted.size() - 1L).findFirst().orElseThrow();
                checkWait(caller, spare.dueAt - now);
                return;
            }
            requests++;
            allowance--;
            source.bucket
                    .apply(source.algorithm.take(1, Math.min(horizon(caller, now), caller.nanosLeft(now))))
                    .subscribe(
                            usage -> endRequest(caller, () -> onReply(caller, usage)),
                            error -> endRequest(caller, () -> fail(caller, error)));
        }

        private void onReply(Caller caller, Usage usage) {
            long now = node.now();
            if (usage.isGranted()) {
                long dueAt = now + source.algorithm.untilFree(usage, 0);
                permits.add(new Permit(numbers.incrementAndGet(), dueAt, now + usage.nanosToLive(), true));
                grants++;
            } else {
                checkWait(caller, source.algorithm.untilFree(usage, 1));
                refusal = usage;
                allowance = 0;
            }
        }

        private void endRequest(Caller caller, Runnable result) {
            steps.run(caller.sink, step(source, line -> {
                requests--;
                result.run();
                while (admitted.size() > permits.size() + requests) {
                    queued.add(admitted.pollLast());
                }
                if (allowance == 0 && requests == 0) {
                    roundEndedAt = node.now();
                    pollAt = roundEndedAt + Math.max(MIN_BACKOFF_NANOS, refusal == null ? 0 : backOff(refusal));
                }
            }));
        }

        /** Fails the callers that cannot be served in time even if no other member competes, and returns the backoff. */
        private long backOff(Usage usage) {
            int position = 1;
            for (Caller caller : List.copyOf(queued)) {
                position += checkWait(caller, source.algorithm.untilFree(usage, position)) ? 1 : 0;
            }
            long wait = source.algorithm.untilFree(usage, 1);
            boolean isJustTaken = Math.abs(roundEndedAt + wait - nextFreeAt) > MIN_BACKOFF_NANOS;
            nextFreeAt = roundEndedAt + wait;
            long backoff = queued.isEmpty() ? 0 : wait - horizon(queued.first(), roundEndedAt);
            return isJustTaken ? Math.min(backoff, MAX_HORIZON_NANOS) : backoff; // that permit may still be returned
        }

        private long horizon(Caller caller, long now) {
            double age = Math.max(now - caller.arrivedAt, nextFreeAt - caller.arrivedAt);
            long growth = (long) (HORIZON_STEP_NANOS * StrictMath.log1p(age / MIN_BACKOFF_NANOS) / StrictMath.log(2));
            return Math.min(MIN_HORIZON_NANOS + growth, MAX_HORIZON_NANOS);
        }

        private void giveBack(Permit permit, long now) {
            permits.remove(permit);
            openReturns.incrementAndGet();
            Permit kept = new Permit(permit.number, permit.dueAt, permit.expiresAt, false);
            source.bucket
                    .apply(source.algorithm.giveBack(permit.expiresAt - now))
                    .onErrorComplete()
                    .doOnTerminate(openReturns::decrementAndGet)
                    .filter(usage -> !usage.isGranted() && node.now() - permit.dueAt < 0)
                    .subscribe(refused -> steps.run(null, step(source, line -> line.permits.add(kept))));
        }
    }
}
