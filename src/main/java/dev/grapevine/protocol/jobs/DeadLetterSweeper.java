package dev.grapevine.protocol.jobs;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the dead letters whose retention has ended, and reports them. Every member holds each letter, so the oldest
 * member goes first, and each other one waits longer than those before it. One member thus reports a letter, and one
 * that is paused or not ready only delays its expiry.
 */
@NullMarked
final class DeadLetterSweeper {

    private static final long MILLISECOND = 1_000_000;
    private static final long DELAY_MILLIS_PER_RANK = 10_000;
    private static final Comparator<Origin> OLDEST_FIRST =
            Comparator.comparingLong(Origin::epoch).thenComparing(Comparator.naturalOrder());

    private final JobIndex index;
    private final JobTable table;
    private final JobEffects out;

    private long delayMillis;

    /** The delay also counts from the first turn, because all members find the same overdue letters after a restart. */
    private @Nullable Long startedAt;

    DeadLetterSweeper(JobIndex index, JobTable table, JobEffects out) {
        this.index = index;
        this.table = table;
        this.out = out;
    }

    void membersChanged() {
        long rank = index.members().stream()
                .filter(member -> OLDEST_FIRST.compare(member, index.self) < 0)
                .count();
        delayMillis = rank * DELAY_MILLIS_PER_RANK;
    }

    /** Deletes at most this many letters, and returns the nanoseconds until the next one, or {@code Long.MAX_VALUE}. */
    long advance(int limit) {
        long now = index.now().nanos();
        startedAt = startedAt == null ? now : startedAt;
        long elapsedMillis = (now - startedAt) / MILLISECOND;
        if (untilNext(elapsedMillis) == 0) {
            List<DeadEntry> expired = new ArrayList<>();
            while (expired.size() < limit && untilNext(elapsedMillis) == 0) {
                JobEntry letter = index.firstDeadLetter();
                expired.add(new DeadEntry(letter));
                table.remove(letter);
            }
            out.expired(expired);
        }
        return untilNext(elapsedMillis);
    }

    private long untilNext(long elapsedMillis) {
        long expiry = index.nextExpiry();
        if (expiry == Long.MAX_VALUE) {
            return Long.MAX_VALUE;
        }
        long overdueMillis = Math.min(index.now().wallMillis() - expiry, elapsedMillis);
        return Math.min(Math.max(0, delayMillis - overdueMillis), Long.MAX_VALUE / MILLISECOND) * MILLISECOND;
    }
}
