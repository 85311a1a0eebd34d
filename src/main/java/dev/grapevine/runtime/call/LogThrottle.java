package dev.grapevine.runtime.call;

import dev.grapevine.internal.BoundedMaps;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/** Allows one warning of a kind in 10 s. Thread-safe. */
final class LogThrottle {

    /** Beyond this number, the kind that was logged longest ago is evicted, and counts as new if it recurs. */
    static final int MAX_KINDS = 128;

    private static final long INTERVAL_NANOS = 10_000_000_000L;

    /** Ends a cyclic chain of causes. */
    private static final int MAX_CAUSES = 8;

    /** When the next warning of each kind is due, in the order of their last warnings. */
    private final Map<String, Long> nextAt = new LinkedHashMap<>();

    private long count;

    /** Counts an occurrence. Returns the total so far if a warning is due, and otherwise 0. */
    long occurred(long now) {
        return count(now, "");
    }

    /** Like {@link #occurred(long)}, but a frequent error does not suppress one of another kind. */
    long occurred(long now, Throwable error) {
        return count(now, kindOf(error));
    }

    private synchronized long count(long now, String kind) {
        count++;
        Long due = nextAt.get(kind);
        if (due != null && now - due < 0) {
            return 0;
        }
        BoundedMaps.putLast(nextAt, kind, now + INTERVAL_NANOS, MAX_KINDS);
        return count;
    }

    /** Returns the classes of an error and its causes, and where it arose. Messages vary with the data, and are ignored. */
    private static String kindOf(Throwable error) {
        StringBuilder kind = new StringBuilder(error.getClass().getName());
        Throwable root = error;
        for (int depth = 0; depth < MAX_CAUSES && root.getCause() != null; depth++) {
            root = root.getCause();
            kind.append(' ').append(root.getClass().getName());
        }
        Arrays.stream(root.getStackTrace())
                .filter(frame -> !frame.getClassName().startsWith("java.")
                        && !frame.getClassName().startsWith("jdk."))
                .findFirst()
                .ifPresent(frame -> kind.append(' ').append(frame));
        return kind.toString();
    }
}
