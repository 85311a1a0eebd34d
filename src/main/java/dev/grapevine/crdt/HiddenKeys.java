package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Tracks the keys that have hidden values, each with the time at which this member checks whether to remove them. */
final class HiddenKeys {

    private final TreeMap<Bytes, ScheduledCheck> byKey = new TreeMap<>();
    private final TreeSet<ScheduledCheck> byTime = new TreeSet<>();

    boolean isEmpty() {
        return byKey.isEmpty();
    }

    /** Adds a key. If it is already present, the earlier check time applies. */
    void add(Bytes key, long at) {
        ScheduledCheck planned = byKey.get(key);
        if (planned == null || at < planned.at()) {
            reschedule(key, at);
        }
    }

    /** Reschedules the check of a key. */
    void reschedule(Bytes key, long at) {
        ScheduledCheck due = new ScheduledCheck(at, key);
        ScheduledCheck planned = byKey.put(key, due);
        if (planned != null) {
            byTime.remove(planned);
        }
        byTime.add(due);
    }

    void remove(Bytes key) {
        ScheduledCheck planned = byKey.remove(key);
        if (planned != null) {
            byTime.remove(planned);
        }
    }

    /** Returns the key that follows {@code after}, or the first key if that is null; null if there is none. */
    @Nullable Bytes next(@Nullable Bytes after) {
        return byKey.isEmpty() ? null : after == null ? byKey.firstKey() : byKey.higherKey(after);
    }

    /** Returns the earliest check, or null. */
    @Nullable ScheduledCheck first() {
        return byTime.isEmpty() ? null : byTime.first();
    }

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
}
