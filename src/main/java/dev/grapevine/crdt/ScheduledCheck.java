package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;

/**
 * Something to do with a key at a time.
 *
 * @param at milliseconds of the wall clock
 * @param key the key
 */
record ScheduledCheck(long at, Bytes key) implements Comparable<ScheduledCheck> {

    @Override
    public int compareTo(ScheduledCheck other) {
        int byTime = Long.compare(at, other.at);
        return byTime != 0 ? byTime : key.compareTo(other.key);
    }
}
