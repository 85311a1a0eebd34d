package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Keys that hold more than is shown, each with the time at which this member looks whether it has to remove that. */
final class HiddenKeys {

    private final TreeMap<Bytes, ScheduledCheck> byKey = new TreeMap<>();
    private final TreeSet<ScheduledCheck> byTime = new TreeSet<>();

    boolean isEmpty() {
        return byKey.isEmpty();
    }

    /** Adds a key. One that is here is looked at when it would have been, if that is sooner. */
    void add(Bytes key, long at) {
        ScheduledCheck planned = byKey.get(key);
        if (planned == null || at < planned.at()) {
            putOff(key, at);
        }
    }

    /** Looks at a key at another time. */
    void putOff(Bytes key, long at) {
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

    /** The key after another in their order, or the first; null if there is none. */
    @Nullable Bytes next(@Nullable Bytes after) {
        return byKey.isEmpty() ? null : after == null ? byKey.firstKey() : byKey.higherKey(after);
    }

    /** What is to be looked at first, or null. */
    @Nullable ScheduledCheck first() {
        return byTime.isEmpty() ? null : byTime.first();
    }
}
