package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Refuses writes to a map that holds as much as its user allows. */
final class MapQuota {

    private final String name;
    private final int maxEntries;
    private final long maxBytes;

    /** The version that was weighed last, and its weight: the next one is weighed by what differs. */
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
     * Fails if an entry has no place.
     *
     * @param entries what the store holds
     * @throws IllegalStateException if it would exceed a limit
     */
    void check(SortedTree<Siblings> entries, Bytes key, Bytes value) {
        if (maxEntries < Integer.MAX_VALUE && entries.size() >= maxEntries && entries.get(key) == null) {
            throw new IllegalStateException("Map '" + name + "' holds " + entries.size()
                    + " entries, and its limit at this member is " + maxEntries + " (maxEntries)");
        }
        if (maxBytes < Long.MAX_VALUE) {
            long after = weigh(entries) - weight(key, entries.get(key)) + key.length() + value.length();
            if (after > maxBytes) {
                throw new IllegalStateException("Map '" + name + "' would hold " + after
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
