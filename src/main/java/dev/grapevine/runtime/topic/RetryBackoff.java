package dev.grapevine.runtime.topic;

import java.util.SplittableRandom;

/** How long a message that was rejected waits until it is given again: longer each time, and not as long as at other members. */
final class RetryBackoff {

    private final long shortest;
    private final long longest;
    private final SplittableRandom random;

    /**
     * Pauses in nanoseconds.
     *
     * @param longest not less than the shortest
     * @param seed of the chance in them
     */
    RetryBackoff(long shortest, long longest, long seed) {
        this.shortest = shortest;
        this.longest = longest;
        this.random = new SplittableRandom(seed);
    }

    /** The pause after so many attempts, at least one. */
    long after(int attempts) {
        boolean grows = attempts < Long.SIZE && shortest <= longest >> attempts;
        long most = grows ? shortest << attempts : longest;
        return most == shortest ? shortest : random.nextLong(shortest, most + 1);
    }
}
