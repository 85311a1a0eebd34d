package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Arguments;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimitExceededException;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.limit.LimitAlgorithm.Usage;
import java.time.Duration;
import java.util.Objects;
import reactor.core.publisher.Mono;

/** A rate limiter as commands of a {@link LimitAlgorithm}. */
final class BucketLimiter implements RateLimiter {

    private static final Duration DEFAULT_WAIT = Duration.ofMinutes(1);

    private final BucketRouter store;
    private final PermitQueue queue;
    private final GrapevineObserver observer;
    private final String name;
    private final RateLimit limit;
    private final LimitAlgorithm algorithm;
    private final String prefix;

    BucketLimiter(BucketRouter store, PermitQueue queue, String name, RateLimit limit, GrapevineObserver observer) {
        this.store = store;
        this.queue = queue;
        this.observer = observer;
        this.name = name;
        this.limit = limit;
        this.algorithm = LimitAlgorithm.of(limit);
        this.prefix = algorithm.prefix() + "/" + name.length() + "/" + name;
    }

    @Override
    public Mono<Verdict> tryAcquire(String key, long permits) {
        Arguments.between(1, permits, limit.burst(), "permits");
        return execute(key, algorithm.take(permits, 0)).map(usage -> {
            observer.permitsRequested(name, usage.isGranted());
            return verdict(usage.isGranted(), usage, permits);
        });
    }

    @Override
    public Mono<Verdict> peek(String key) {
        return execute(key, algorithm.peek()).map(usage -> verdict(algorithm.untilFree(usage, 1) == 0, usage, 1));
    }

    private Verdict verdict(boolean isGranted, Usage usage, long permits) {
        return new Verdict(
                isGranted, algorithm.remaining(usage), Duration.ofNanos(algorithm.untilFree(usage, permits)));
    }

    @Override
    public Mono<Void> acquire(String key) {
        return acquire(key, limit.period().compareTo(DEFAULT_WAIT) > 0 ? limit.period() : DEFAULT_WAIT);
    }

    @Override
    public Mono<Void> acquire(String key, Duration maxWait) {
        Arguments.check(
                !Objects.requireNonNull(maxWait, "maxWait").isNegative(), "maxWait must not be negative", maxWait);
        String id = algorithm.type().name() + "/" + prefix + Objects.requireNonNull(key, "key");
        var source = new PermitQueue.Source(id, name, algorithm, command -> execute(key, command));
        return queue.await(source, maxWait)
                .doOnSuccess(none -> observer.permitsRequested(name, true))
                .doOnError(RateLimitExceededException.class, refused -> observer.permitsRequested(name, false));
    }

    @Override
    public Mono<Void> reset(String key) {
        return execute(key, algorithm.reset()).then();
    }

    private Mono<Usage> execute(String key, byte[] command) {
        return store.execute(prefix + Objects.requireNonNull(key, "key"), command)
                .map(Usage::of);
    }
}
