package dev.grapevine.runtime.lease;

import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.TaskOptions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides which planned time of a task is run next. Pure.
 *
 * @param since when this member began to schedule the task
 */
record RunPlan(Schedule schedule, TaskOptions options, Instant since) {

    private static final int MAX_COUNTED = 100_000;

    /** A planned time to run, and the number of earlier ones that were not run. */
    record Due(Instant planned, long skipped, int repeatsLeft) {}

    /** Returns the first planned time that has not been run, or null if there is none or it is not yet known. */
    @Nullable Instant next(@Nullable TaskRecord last) {
        if (schedule.countsFromEnd()) {
            Instant end = last == null ? null : last.end();
            return last == null || last.member().isEmpty() ? since : end == null ? null : after(end);
        }
        if (last == null) {
            return after(since);
        }
        Instant own = after(last.planned().isAfter(since) ? last.planned() : since);
        // An earlier time is caught up on only if it was planned before this member started, and still is.
        Instant recorded = last.next();
        boolean isPlanned = recorded.isAfter(last.planned()) && recorded.equals(after(recorded.minusMillis(1)));
        return isPlanned && (own == null || recorded.isBefore(own)) ? recorded : own;
    }

    /** Returns a planned time that is not too late, or else the first later one that is not. */
    @Nullable Instant timely(@Nullable Instant planned, Instant now) {
        return planned != null && !schedule.countsFromEnd() && isTooLate(planned, now)
                ? after(now.minus(options.maxLateness().orElseThrow()).minusNanos(1))
                : planned;
    }

    private boolean isTooLate(Instant planned, Instant now) {
        return options.maxLateness()
                .filter(limit -> Duration.between(planned, now).compareTo(limit) > 0)
                .isPresent();
    }

    /** Returns the latest planned time that has passed, unless it is too late. */
    @Nullable Due due(@Nullable TaskRecord last, Instant now) {
        Due latest = latest(last, now);
        return latest == null || isTooLate(latest.planned(), now) ? null : latest;
    }

    /** Returns the repeat of a run without a result, if both its member's options and this one's allow it. */
    @Nullable Due repeat(TaskRecord run, Instant now) {
        int left = Math.min(run.repeatsLeft(), options.maxRepeats());
        return left <= 0 || isTooLate(run.planned(), now) || latest(run, now) != null
                ? null
                : new Due(run.planned(), run.skipped(), left - 1);
    }

    /** Returns the run for {@code runNow}, which follows the last even if that was planned by a clock that is ahead. */
    Due manual(@Nullable TaskRecord last, Instant now) {
        Due latest = latest(last, now);
        if (latest != null && !isTooLate(latest.planned(), now)) {
            return latest;
        }
        return new Due(
                last == null || now.isAfter(last.planned())
                        ? now
                        : last.planned().plusMillis(1),
                latest == null ? 0 : Math.min(latest.skipped() + 1, MAX_COUNTED),
                options.maxRepeats());
    }

    private @Nullable Due latest(@Nullable TaskRecord last, Instant now) {
        Instant planned = next(last);
        if (planned == null || planned.isAfter(now)) {
            return null;
        }
        if (schedule.countsFromEnd()) {
            return new Due(now, 0, options.maxRepeats());
        }
        long skipped = 0;
        for (Instant later = passed(planned, now); later != null; later = passed(planned, now)) {
            planned = ++skipped == MAX_COUNTED ? recent(now) : later;
        }
        return new Due(planned, Math.min(skipped, MAX_COUNTED), options.maxRepeats());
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
