package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Arguments;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.observe.GrapevineObserver;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import reactor.core.publisher.Mono;

/**
 * A token bucket as the generic cell rate algorithm: its only state is its debt, the time until it is full. That is also
 * its time to live, so full buckets take no memory.
 */
final class TokenBucketLimiter implements RateLimiter {

    private static final byte[] NO_STATE = {};
    private static final long RESET = 0;

    private final BucketStore store;
    private final GrapevineObserver observer;
    private final String name;
    private final long burst;
    private final long nanosPerPermit;
    private final long capacity;
    /** Includes the limit: during a deploy, two limits on one bucket would forgive each other's debts. */
    private final String prefix;

    TokenBucketLimiter(BucketStore store, String name, RateLimit limit, GrapevineObserver observer) {
        this.store = store;
        this.observer = observer;
        this.name = name;
        this.burst = limit.burst();
        this.nanosPerPermit = (limit.period().toNanos() - 1) / limit.permits() + 1;
        this.capacity = burst * nanosPerPermit;
        this.prefix = nanosPerPermit + "/" + burst + "/" + name.length() + "/" + name;
    }

    /** A command has the cost and the capacity, and its reply the verdict and the debt. All are in nanoseconds. */
    static byte[] apply(BucketStore.Bucket bucket, byte[] command) {
        ByteBuffer in = ByteBuffer.wrap(command);
        long cost = in.getLong();
        long debt = cost == RESET ? 0 : bucket.nanosToLive() + cost;
        boolean isGranted = debt <= in.getLong();
        if (isGranted) {
            bucket.set(NO_STATE, debt);
        }
        return pair(isGranted ? 1 : 0, bucket.nanosToLive());
    }

    @Override
    public Mono<Verdict> tryAcquire(String key, long permits) {
        Arguments.between(1, permits, burst, "permits");
        long cost = permits * nanosPerPermit;
        return execute(key, cost).map(reply -> {
            ByteBuffer in = ByteBuffer.wrap(reply);
            boolean isGranted = in.getLong() == 1;
            long left = capacity - in.getLong();
            observer.permitsRequested(name, isGranted);
            return new Verdict(isGranted, left / nanosPerPermit, Duration.ofNanos(Math.max(0, cost - left)));
        });
    }

    @Override
    public Mono<Void> reset(String key) {
        return execute(key, RESET).then();
    }

    private Mono<byte[]> execute(String key, long cost) {
        return store.execute(prefix + Objects.requireNonNull(key, "key"), pair(cost, capacity));
    }

    private static byte[] pair(long first, long second) {
        return ByteBuffer.allocate(16).putLong(first).putLong(second).array();
    }
}
