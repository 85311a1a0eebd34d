package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Enforces a map's {@code maxEntries} and {@code maxBytes} on local writes. */
final class MapQuota {

    private final String name;
    private final int maxEntries;
    private final long maxBytes;

    /** The version that weighs {@link #bytes}. The next version is weighed incrementally, by its differences. */
    private SortedTree<Siblings> lastWeighed = SortedTree.empty();

    private long bytes;

    MapQuota(String name, int maxEntries, long maxBytes) {
        this.name = name;
        this.maxEntries = maxEntries;
        this.maxBytes = maxBytes;
    }

    boolean isLimited() {
        return maxEntries < Integer.MAX_VALUE || maxBytes < Long.MAX_VALUE;
    }

    /**
     * Checks that writing an entry stays within the limits.
     *
     * @param entries the store's current entries
     * @throws IllegalStateException if the write would exceed a limit
     */
    void check(SortedTree<Siblings> entries, Bytes key, Bytes value) {
        if (maxEntries < Integer.MAX_VALUE && entries.size() >= maxEntries && entries.get(key) == null) {
            throw new IllegalStateException("Cannot add a key to map '" + name + "': it holds " + entries.size()
                    + " entries, and its limit at this member is " + maxEntries + " (maxEntries)");
        }
        if (maxBytes < Long.MAX_VALUE) {
            long after = weigh(entries) - weight(key, entries.get(key)) + key.length() + value.length();
            if (after > maxBytes) {
                throw new IllegalStateException("Cannot write to map '" + name + "': it would hold " + after
                        + " bytes, and its limit at this member is " + maxBytes + " (maxBytes)");
            }
        }
    }

    private synchronized long weigh(SortedTree<Siblings> entries) {
        entries.changesSince(lastWeighed)
                .forEachRemaining(change ->
                        bytes += weight(change.key(), change.after()) - weight(change.key(), change.before()));
        lastWeighed = entries;
        return bytes;
    }

    private static long weight(Bytes key, @Nullable Siblings siblings) {
        long weight = siblings == null ? 0 : key.length();
        for (Sibling sibling : siblings == null ? List.<Sibling>of() : siblings.all()) {
            weight += sibling.value().length();
        }
        return weight;
    }
}
