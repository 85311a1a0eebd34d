package dev.grapevine.protocol.overlay;

import dev.grapevine.internal.Backoffs;
import dev.grapevine.protocol.peer.IdleBudget;
import java.util.random.RandomGenerator;

/** Computes the delays between dials: capped exponential backoff, shortened by up to half by jitter. */
final class DialBackoff {

    private static final int ALIAS_DOUBLINGS = 3;

    private static final long SEED_NANOS = 2_000_000_000L;
    private static final int SEED_DIALS_PER_SECOND = 20;

    private final long min;
    private final long max;
    private final RandomGenerator random;

    DialBackoff(OverlaySettings settings, RandomGenerator random) {
        this.min = settings.retryMin().toNanos();
        this.max = settings.retryMax().toNanos();
        this.random = random;
    }

    /** Returns the delay after the given number of consecutive failures, counted from 1. */
    long exponential(int failures) {
        return jittered(Backoffs.exponential(min, failures - 1, max));
    }

    /**
     * Returns the delay for a seed that has not been reached yet and may start at any moment. It is at most two
     * seconds, unless all members together would then dial the seed more than about {@value #SEED_DIALS_PER_SECOND}
     * times per second.
     */
    long seed(int failures, int members) {
        long cap = Math.max(SEED_NANOS, members * (1_000_000_000L / SEED_DIALS_PER_SECOND));
        return Math.min(exponential(failures), jittered(Math.min(cap, max)));
    }

    /** Like {@link #seed} without the quick first retries, and spread evenly: all members miss a seed at once. */
    long absentSeed(int members) {
        return SEED_NANOS / 2 + within(Math.max(SEED_NANOS / 2, members * (2_000_000_000L / SEED_DIALS_PER_SECOND)));
    }

    /** Returns the maximum delay, for dials that are not urgent. */
    long slow() {
        return jittered(max);
    }

    /**
     * Returns the delay for an address that led to an already linked member {@code times} in a row, counted from 1. It
     * starts at the maximum delay and doubles up to eight times that.
     */
    long alias(int times) {
        return jittered(max << Math.min(times - 1, ALIAS_DOUBLINGS));
    }

    /**
     * Returns the delay that lets the other side dial first, which is at least the minimum delay. A new member of a large
     * cluster needs longer for its dials, and could not accept all others at once.
     */
    long deferred(int peers) {
        int stretch = IdleBudget.stretch(peers);
        return min * stretch + random.nextLong(stretch == 1 ? min / 2 + 1 : 2 * min * stretch);
    }

    /** Returns a random delay of at most {@code wait}, to desynchronise nodes that start together. */
    long within(long wait) {
        return random.nextLong(wait) + 1;
    }

    /** Returns a random delay between half of {@code wait} and {@code wait}. */
    long jittered(long wait) {
        return Backoffs.jittered(wait, random);
    }
}
