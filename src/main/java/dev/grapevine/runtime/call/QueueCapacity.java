package dev.grapevine.runtime.call;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The bytes that the sent jobs, or the enqueued jobs, take in each queue. Thread-safe. */
final class QueueCapacity {

    private final Map<String, Long> bytes = new ConcurrentHashMap<>();

    long used(String queue) {
        return bytes.getOrDefault(queue, 0L);
    }

    /** An empty queue takes a job of any size. */
    boolean fits(String queue, long size, long limit) {
        long used = used(queue);
        return used == 0 || used <= limit - size;
    }

    /** Counts a job if it fits, atomically with the other calls of this method. */
    synchronized boolean tryAdd(String queue, long size, long limit) {
        boolean fits = fits(queue, size, limit);
        if (fits) {
            add(queue, size);
        }
        return fits;
    }

    /** Counts bytes regardless of a limit, or with a negative number releases them. */
    void add(String queue, long size) {
        if (size != 0) {
            bytes.merge(queue, size, QueueCapacity::sumOrAbsent);
        }
    }

    private static @Nullable Long sumOrAbsent(long before, long added) {
        return before + added == 0 ? null : before + added;
    }
}
