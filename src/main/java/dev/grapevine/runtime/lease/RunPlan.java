package dev.grapevine.runtime.lease;

import dev.grapevine.lease.Schedule;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides which planned time of a task is run next. Pure.
 *
 * @param since when this member began to schedule the task
 */
record RunPlan(Schedule schedule, Instant since) {

    private static final int MAX_COUNTED = 100_000;

    /** The latest planned time that has passed, and the number of earlier ones that were not run. */
    record Due(Instant planned, long skipped) {}

    /** Returns the first planned time that has not been run, or null if there is none. */
    @Nullable Instant next(@Nullable TaskRecord last) {
        if (last == null) {
            return after(since);
        }
        // A deploy that changes the schedule must not catch up on times that the old one never planned.
        Instant next = after(last.planned());
        return last.next().equals(next) || last.planned().isAfter(since) ? next : after(since);
    }

    @Nullable Due due(@Nullable TaskRecord last, Instant now) {
        Instant planned = next(last);
        if (planned == null || planned.isAfter(now)) {
            return null;
        }
        long skipped = 0;
        for (Instant later = passed(planned, now); later != null; later = passed(planned, now)) {
            planned = ++skipped == MAX_COUNTED ? recent(now) : later;
        }
        return new Due(planned, Math.min(skipped, MAX_COUNTED));
    }

    /** Returns one of the last planned times that have passed, of which there must be one. */
    private Instant recent(Instant now) {
        Instant recent = null;
        for (Duration window = Duration.ofSeconds(1); recent == null; window = window.multipliedBy(2)) {
            recent = passed(now.minus(window), now);
        }
        return recent;
    }

    private @Nullable Instant passed(Instant after, Instant now) {
        Instant next = after(after);
        return next == null || next.isAfter(now) ? null : next;
    }

    @Nullable Instant after(Instant time) {
        Instant next = schedule.next(time).orElse(null);
        if (next != null && (!next.isAfter(time) || !next.equals(next.truncatedTo(ChronoUnit.MILLIS)))) {
            throw new IllegalStateException(
                    "A schedule must return a later time in whole milliseconds, but returned " + next + " for " + time);
        }
        return next;
    }
}
