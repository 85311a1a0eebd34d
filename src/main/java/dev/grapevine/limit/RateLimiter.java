package dev.grapevine.limit;

import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * Limits the rate of calls for each key, across all members.
 *
 * <pre>{@code
 * RateLimiter logins = grapevine.rateLimiter("logins", RateLimit.of(5, Duration.ofMinutes(1)));
 * logins.tryAcquire(user).flatMap(verdict -> verdict.isGranted() ? login(user) : refuse(verdict));
 * }</pre>
 *
 * <p>Each key's bucket is in the memory of one member, and is handed over when members join or leave. After a crash or
 * a pause of that member, and on each side of a partition, the limit may be granted once more.
 *
 * <p>All methods are thread-safe and non-blocking. Applications should not implement this interface: later releases may
 * add methods to it.
 */
public interface RateLimiter {

    /**
     * Takes one permit, if there is one.
     *
     * @param key the key, of any length
     * @return the verdict, as for {@link #tryAcquire(String, long)}
     */
    default Mono<Verdict> tryAcquire(String key) {
        return tryAcquire(key, 1);
    }

    /**
     * Takes all of the given permits, or none.
     *
     * @param key the key, of any length
     * @param permits 1 to the limit's burst
     * @return a {@code Mono} that makes an attempt for each subscription. It does not fail if members do: it waits a
     *     second for each of at most two, and then decides locally
     * @throws IllegalArgumentException if the permits are out of range
     */
    Mono<Verdict> tryAcquire(String key, long permits);

    /**
     * Refills a key's bucket, for example after a successful login.
     *
     * @param key the key
     * @return a {@code Mono} that completes when the bucket is full
     */
    Mono<Void> reset(String key);

    /**
     * The result of an attempt.
     *
     * @param isGranted whether the permits were taken
     * @param remaining the permits that are left
     * @param retryAfter the time until the same attempt would be granted, which is zero if enough permits are left
     */
    record Verdict(boolean isGranted, long remaining, Duration retryAfter) {

        /** {@return {@link #retryAfter()} rounded up to seconds, for the HTTP header {@code Retry-After}} */
        public long retryAfterSeconds() {
            return retryAfter.plusNanos(999_999_999).toSeconds();
        }
    }
}
