package dev.grapevine.internal;

import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/** The arithmetic of exponential backoff, for non-negative delays in any unit. */
@NullMarked
public final class Backoffs {

    private Backoffs() {}

    /** Returns {@code first} doubled the given number of times, or {@code max} if that is less. Never overflows. */
    public static long exponential(long first, int doublings, long max) {
        int shift = Math.max(0, Math.min(doublings, Long.SIZE - 1));
        return first <= max >> shift ? first << shift : max;
    }

    /** Returns a random delay between half of {@code delay} and {@code delay}. */
    public static long jittered(long delay, RandomGenerator random) {
        return delay / 2 + random.nextLong(delay / 2 + 1);
    }
}
