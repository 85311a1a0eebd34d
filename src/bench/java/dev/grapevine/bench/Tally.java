package dev.grapevine.bench;

import java.util.concurrent.atomic.LongAdder;

/** The count and checksum of the calls that a member has handled, which reveal losses and repeats in constant memory. */
final class Tally {

    private final LongAdder count = new LongAdder();
    private final LongAdder checksum = new LongAdder();

    /** Not linear, so that several losses and repeats do not cancel out as they could in a plain sum. */
    static long hash(long number) {
        long mixed = (number + 1) * 0x9E3779B97F4A7C15L;
        return (mixed ^ (mixed >>> 32)) * 0xBF58476D1CE4E5B9L;
    }

    void add(long number) {
        checksum.add(hash(number)); // first, so that a complete count implies a complete checksum
        count.increment();
    }

    long count() {
        return count.sum();
    }

    long checksum() {
        return checksum.sum();
    }
}
