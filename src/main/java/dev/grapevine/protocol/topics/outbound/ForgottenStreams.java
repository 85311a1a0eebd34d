package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.internal.Hashes;
import java.util.BitSet;

/**
 * The streams that were dropped from the table of idle ones, in constant memory: a Bloom filter of their names, and the
 * highest of their sequences. It never misses a stream. It mistakes an unused name for a dropped one with a probability
 * of 0.0005 % after 100,000 names, and 2 % after a million.
 */
final class ForgottenStreams {

    private static final int INDEX_BITS = 23;
    private static final int PROBES = 4;

    private final BitSet filter = new BitSet();
    private long highest;

    void add(String name, long last) {
        highest = Math.max(highest, last);
        long hash = Hashes.fnvOfChars(name); // similar names often share their hashCode
        for (int probe = 0; probe < PROBES; probe++) {
            filter.set(index(hash, probe));
        }
    }

    /** Returns an upper bound of a stream's last sequence, or 0 if it was never dropped. */
    long last(String name) {
        long hash = Hashes.fnvOfChars(name);
        for (int probe = 0; probe < PROBES; probe++) {
            if (!filter.get(index(hash, probe))) {
                return 0;
            }
        }
        return highest;
    }

    private static int index(long hash, int probe) {
        long bits = Hashes.mix64(hash + probe * Hashes.GOLDEN_GAMMA);
        return (int) (bits >>> (Long.SIZE - INDEX_BITS));
    }
}
