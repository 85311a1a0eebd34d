package dev.grapevine.protocol.topics.outbound;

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
        long hash = hash(name);
        for (int probe = 0; probe < PROBES; probe++) {
            filter.set(index(hash, probe));
        }
    }

    /** Returns an upper bound of a stream's last sequence, or 0 if it was never dropped. */
    long last(String name) {
        long hash = hash(name);
        for (int probe = 0; probe < PROBES; probe++) {
            if (!filter.get(index(hash, probe))) {
                return 0;
            }
        }
        return highest;
    }

    /** FNV-1a, because similar names often share their {@code hashCode}. */
    private static long hash(String name) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < name.length(); i++) {
            hash = (hash ^ name.charAt(i)) * 0x100000001b3L;
        }
        return hash;
    }

    /** Mixes as SplitMix64 does. */
    private static int index(long hash, int probe) {
        long bits = hash + probe * 0x9e3779b97f4a7c15L;
        bits = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
        bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
        return (int) (bits >>> (Long.SIZE - INDEX_BITS));
    }
}
