package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;

/**
 * A scheduled check of a key.
 *
 * @param at the wall-clock time, in milliseconds
 * @param key the key
 */
record ScheduledCheck(long at, Bytes key) implements Comparable<ScheduledCheck> {

    @Override
    public int compareTo(ScheduledCheck other) {
        int byTime = Long.compare(at, other.at);
        return byTime != 0 ? byTime : key.compareTo(other.key);
    }
}
