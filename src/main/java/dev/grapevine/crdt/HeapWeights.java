package dev.grapevine.crdt;

/**
 * Estimates the heap that entries take with compressed references. {@code StateBudgetProcessTest} measures it.
 *
 * <p>For ten shapes of data in a heap of 128 MiB, the measured heap was 50 to 93% of the estimate.
 */
public final class HeapWeights {

    /** An entry's share of half-full tree nodes, and of a lookup cache at its largest. */
    private static final int SLOT_BYTES = 24 + 32;

    private static final int SIBLING_BYTES = 48;

    /** A {@link ConcurrentSiblings} with its list. */
    private static final int CONCURRENT_BYTES = 112;

    private static final int ARRAY_HEADER_BYTES = 16;

    /** The smallest region of the G1 collector. */
    private static final int REGION_BYTES = 1 << 20;

    private static final int PADDING_SAMPLES = 16;

    private HeapWeights() {}

    /** Returns the weight of a key with all its concurrent values. */
    public static long entry(int keyLength, Siblings held) {
        if (held instanceof Sibling only) {
            return entry(keyLength, only.valueLength());
        }
        long weight = SLOT_BYTES + array(keyLength) + CONCURRENT_BYTES;
        for (Sibling sibling : held.all()) {
            weight += Integer.BYTES + SIBLING_BYTES + array(sibling.valueLength());
        }
        return weight;
    }

    /** Returns the weight of a key with one value. */
    public static long entry(int keyLength, int valueLength) {
        return SLOT_BYTES + array(keyLength) + SIBLING_BYTES + array(valueLength);
    }

    /** Estimates the part of the entries' weight that is the remainder of regions, from a sample by weight. */
    public static long padding(SortedTree<Siblings> entries) {
        long share = entries.weight() / PADDING_SAMPLES;
        long padding = 0;
        for (int i = 0; i < PADDING_SAMPLES && entries.weight() >= REGION_BYTES; i++) {
            int length = entries.atWeight(i * share + share / 2).winner().valueLength();
            padding += (long) (share * (1 - (double) aligned(length) / array(length)));
        }
        return padding;
    }

    private static long aligned(int length) {
        return (ARRAY_HEADER_BYTES + length + 7L) & ~7L;
    }

    /** G1 does not split an array between regions, so a large one also takes the remainder that no other fits in. */
    private static long array(int length) {
        long bytes = aligned(length);
        if (bytes <= REGION_BYTES / 64) {
            return bytes;
        }
        return bytes < REGION_BYTES
                ? REGION_BYTES / (REGION_BYTES / bytes)
                : (bytes + REGION_BYTES - 1) / REGION_BYTES * REGION_BYTES;
    }
}
