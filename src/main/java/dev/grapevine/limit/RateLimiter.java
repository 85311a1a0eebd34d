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
 * <p>One member decides each key, and copies its bucket to a second in the background. After a crash or a pause of that
 * member, only the permits of its last moment may be granted again. Each side of a partition may use what remains of a
 * bucket, or the whole limit if it has neither copy. So may each member that packet loss or a lack of CPU makes too slow.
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
     * @return a {@code Mono} that makes an attempt for each subscription. It does not fail if members do: after a
     *     second at the latest, it decides locally
     * @throws IllegalArgumentException if the permits are out of range
     */
    Mono<Verdict> tryAcquire(String key, long permits);

    /**
     * Returns the verdict that {@link #tryAcquire(String)} would get, without taking a permit. Concurrent callers can
     * all see the last permit as free.
     *
     * @param key the key, of any length
     * @return a {@code Mono} that behaves like that of {@link #tryAcquire(String, long)}
     */
    Mono<Verdict> peek(String key);

    /**
     * Waits for a permit for up to a minute, or the limit's period if that is longer.
     *
     * @param key the key, of any length
     * @return a {@code Mono} that behaves like that of {@link #acquire(String, Duration)}
     */
    Mono<Void> acquire(String key);

    /**
     * Waits until a permit is free, and takes it. Each member serves its callers in order, and among members, the
     * oldest caller usually goes first. A permit is reserved at most a second ahead, so a cancelled wait delays others by
     * no more. Callers whose permits are free together, as in a window or after a pause of this member, continue
     * concurrently.
     *
     * @param key the key, of any length
     * @param maxWait the bound of the wait for the permit
     * @return a {@code Mono} that takes a permit for each subscription, and completes empty when it may be used. It fails
     *     with {@link RateLimitExceededException} as soon as it is known that this would take longer than
     *     {@code maxWait}. It fails with {@link IllegalStateException} if it must wait and the node is not running, or if
     *     65,536 callers wait
     * @throws IllegalArgumentException if {@code maxWait} is negative
     */
    Mono<Void> acquire(String key, Duration maxWait);

    /**
     * Refills a key's bucket, for example after a successful login.
     *
     * @param key the key
     * @return a {@code Mono} that completes when both copies are full, or 250 ms after the first if the second is late
     */
    Mono<Void> reset(String key);

    /**
     * The result of an attempt.
     *
     * @param isGranted whether the permits were taken, or for {@link #peek}, would be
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
