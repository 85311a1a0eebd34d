package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the keys that have hidden values, each with the time at which this member checks whether to remove them. A key
 * takes only a slot of a tree, because all entries of a full heap may expire at once.
 */
final class HiddenKeys {

    private static final SortedTree<Long> NONE = SortedTree.summing(new Measure<>() {
        @Override
        public long hash(Bytes key, Long at) {
            return 0;
        }

        @Override
        public long due(Long at) {
            return at;
        }
    });

    private final TreeEditor<Long> checks = NONE.edit();

    /** Counted here, because a version of the tree would make the next change copy its path. */
    private int size;

    /** The time of the last change, which the keys that expire together share. */
    private Long shared = 0L;

    boolean isEmpty() {
        return size == 0;
    }

    /** Adds a key. If it is already present, the earlier check time applies. */
    void add(Bytes key, long at) {
        Long planned = checks.get(key);
        if (planned == null || at < planned) {
            reschedule(key, at);
        }
    }

    /** Reschedules the check of a key. */
    void reschedule(Bytes key, long at) {
        if (shared != at) {
            shared = at;
        }
        size += checks.get(key) == null ? 1 : 0;
        checks.put(key, shared);
    }

    void remove(Bytes key) {
        if (size > 0 && checks.get(key) != null) {
            size--;
            checks.put(key, null);
        }
    }

    /** Returns the key that follows {@code after}, or the first key if that is null; null if there is none. */
    @Nullable Bytes next(@Nullable Bytes after) {
        for (Iterator<Map.Entry<Bytes, Long>> keys = checks.version().iterator(after); keys.hasNext(); ) {
            Bytes key = keys.next().getKey();
            if (after == null || !key.equals(after)) {
                return key;
            }
        }
        return null;
    }

    /** Returns the time of the earliest check, or {@link Long#MAX_VALUE}. */
    long earliest() {
        return checks.version().earliest();
    }

    /** Returns the key with the earliest check, or null if none is due. */
    @Nullable Bytes firstDue(long now) {
        long earliest = earliest();
        return isEmpty() || earliest > now
                ? null
                : checks.version().due(earliest, 1).get(0).getKey();
    }
}
