package dev.grapevine.runtime.topic;

import java.util.SplittableRandom;

/** How long a message that was rejected waits until it is given again: longer each time, and not as long as at other members. */
final class RetryBackoff {

    private final long minDelay;
    private final long maxDelay;
    private final SplittableRandom random;

    /**
     * Pauses in nanoseconds.
     *
     * @param longest not less than the shortest
     * @param seed of the chance in them
     */
    RetryBackoff(long minDelay, long maxDelay, long seed) {
        this.minDelay = minDelay;
        this.maxDelay = maxDelay;
        this.random = new SplittableRandom(seed);
    }

    /** The pause after so many attempts, at least one. */
    long after(int attempts) {
        boolean grows = attempts < Long.SIZE && minDelay <= maxDelay >> attempts;
        long upperBound = grows ? minDelay << attempts : maxDelay;
        return upperBound == minDelay ? minDelay : random.nextLong(minDelay, upperBound + 1);
    }
}
