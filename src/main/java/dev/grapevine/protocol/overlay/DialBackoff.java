package dev.grapevine.protocol.overlay;

import java.util.random.RandomGenerator;

/** How long to wait before a dial is tried again: doubled each time up to a longest wait, each jittered by half. */
final class DialBackoff {

    private static final int ALIAS_DOUBLINGS = 3;

    private static final long SEED_NANOS = 2_000_000_000L;
    private static final int SEED_DIALS_A_SECOND = 20;

    private final long min;
    private final long max;
    private final RandomGenerator random;

    DialBackoff(OverlaySettings settings, RandomGenerator random) {
        this.min = settings.retryMin().toNanos();
        this.max = settings.retryMax().toNanos();
        this.random = random;
    }

    /** The wait after so many failures in a row, from 1. */
    long exponential(int failures) {
        // Doubled stepwise and not shifted, so that no count of failures overflows it.
        long wait = min;
        for (int i = 1; i < failures && wait < max; i++) {
            wait *= 2;
        }
        return jittered(Math.min(wait, max));
    }

    /**
     * The wait before a seed is dialled again that nobody has reached yet, since it may start at any moment: two seconds at the
     * most as long as all who do so together dial it no more than {@value #SEED_DIALS_A_SECOND} times a second or so.
     */
    long seed(int failures, int members) {
        long cap = Math.max(SEED_NANOS, members * (1_000_000_000L / SEED_DIALS_A_SECOND));
        return Math.min(exponential(failures), jittered(Math.min(cap, max)));
    }

    /** The wait where haste serves nobody. */
    long slow() {
        return jittered(max);
    }

    /**
     * The wait before an address is dialled again that led to a member linked anyway, after so many times in a row, from
     * 1: the longest wait, then doubled each time up to eight times that.
     */
    long alias(int times) {
        return jittered(max << Math.min(times - 1, ALIAS_DOUBLINGS));
    }

    /** The wait of whoever leaves the first dial to the other side: never less than the shortest. */
    long deferred() {
        return min + random.nextLong(min / 2 + 1);
    }

    /** A wait of at most so long, so that those who begin together do not go on together. */
    long within(long wait) {
        return random.nextLong(wait) + 1;
    }

    /** A wait of about so long. */
    long jittered(long wait) {
        return wait / 2 + random.nextLong(wait / 2 + 1);
    }
}
