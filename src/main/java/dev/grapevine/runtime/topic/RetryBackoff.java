package dev.grapevine.runtime.topic;

import dev.grapevine.internal.Backoffs;
import java.util.SplittableRandom;

/** Exponential backoff for redeliveries, with jitter so that members do not retry in lockstep. */
final class RetryBackoff {

    private final long minDelay;
    private final long maxDelay;
    private final SplittableRandom random;

    /**
     * Creates a backoff with delays in nanoseconds.
     *
     * @param maxDelay the maximum delay, at least {@code minDelay}
     * @param seed the seed for the jitter
     */
    RetryBackoff(long minDelay, long maxDelay, long seed) {
        this.minDelay = minDelay;
        this.maxDelay = maxDelay;
        this.random = new SplittableRandom(seed);
    }

    /** Returns the delay after the given number of attempts, which is at least 1. */
    long after(int attempts) {
        long upperBound = Backoffs.exponential(minDelay, attempts, maxDelay);
        return upperBound == minDelay ? minDelay : random.nextLong(minDelay, upperBound + 1);
    }
}
