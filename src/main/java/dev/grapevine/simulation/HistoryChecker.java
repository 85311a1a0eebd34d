package dev.grapevine.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each key behaves as a regular register: a read returns the result of a write that was not superseded when
 * the read began. A completed write supersedes the writes that completed before it began.
 *
 * <p>A failed or unfinished write may take effect at any later time, or never. The same applies once all copies of a
 * write may have been lost: its writer is gone, and at least as many members have crashed as it was known to have
 * copies. A graceful stop is expected to hand its copies over. A disk that is wiped or restored counts as a crash, and
 * nothing else does for a write that was synced to several disks.
 *
 * <p>Events are ordered by the calls to this class, not by any clock.
 */
final class HistoryChecker {

    private static final long NEVER = Long.MAX_VALUE;

    private final Map<String, List<Write>> writes = new HashMap<>();
    private final Map<Integer, Long> lastExit = new HashMap<>();
    private final Map<Integer, Long> lastCrash = new HashMap<>();
    private final Map<Integer, Long> lastDiskLoss = new HashMap<>();
    private final boolean synced;
    private final Consumer<String> violations;
    private long events;

    /** @param synced whether members sync a write to disk before they confirm it */
    HistoryChecker(boolean synced, Consumer<String> violations) {
        this.synced = synced;
        this.violations = violations;
    }

    /**
     * Records the start of a write and returns the callback for its success.
     *
     * @param value unique for the key, or null for a removal
     * @param copies how many members hold the write when it succeeds
     */
    Runnable beginWrite(int node, String key, @Nullable String value, int copies) {
        Write write = new Write(node, value, copies, ++events);
        writes.computeIfAbsent(key, unused -> new ArrayList<>()).add(write);
        return () -> write.end = ++events;
    }

    /** Records the start of a read and returns the callback for its result, which is null if the key is absent. */
    Consumer<@Nullable String> beginRead(int node, String key) {
        long begin = ++events;
        return value -> check(node, key, value, begin);
    }

    void exited(int node, boolean crashed) {
        lastExit.put(node, ++events);
        if (crashed) {
            lastCrash.put(node, events);
        }
    }

    void lostDisk(int node) {
        exited(node, true);
        lastDiskLoss.put(node, events);
    }

    private void check(int node, String key, @Nullable String value, long begin) {
        List<Write> history = writes.getOrDefault(key, List.of());
        Write latest = null;
        for (Write write : history) {
            if (completedBefore(write, begin)) {
                latest = write;
            }
        }
        boolean allowed = latest == null && value == null;
        for (Write write : history) {
            allowed |= Objects.equals(write.value, value) && (latest == null || !completedBefore(write, latest.begin));
        }
        if (!allowed) {
            violations.accept("node " + node + " read " + key + "=" + value
                    + (latest == null ? ", which was never written" : " after " + latest + " had completed"));
        }
    }

    private boolean completedBefore(Write write, long event) {
        return write.end < event && !mayBeLost(write);
    }

    private boolean mayBeLost(Write write) {
        Map<Integer, Long> losses = synced && write.copies > 1 ? lastDiskLoss : lastCrash;
        return lastExit.getOrDefault(write.node, 0L) > write.begin
                && losses.values().stream().filter(loss -> loss > write.begin).count() >= write.copies;
    }

    private static final class Write {
        final int node;
        final @Nullable String value;
        final int copies;
        final long begin;
        long end = NEVER;

        Write(int node, @Nullable String value, int copies, long begin) {
            this.node = node;
            this.value = value;
            this.copies = copies;
            this.begin = begin;
        }

        @Override
        public String toString() {
            return (value == null ? "a removal" : "the write of " + value) + " at node " + node;
        }
    }
}
