package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.header.Headers;
import dev.grapevine.protocol.step.JobPolicy;
import org.jspecify.annotations.Nullable;

/**
 * A job as its sender describes it. It carries its policy, so that any member can own it without opening its queue.
 * Its own durations are in milliseconds.
 *
 * @param isNamed whether the application chose the id, which another member may be enqueuing at the same time
 * @param orderKey the hash of the key that orders the job, or null
 * @param bulk identifies the bulk call that the job belongs to, or 0 for a single job
 * @param retention how long its dead letter is stored
 */
public record NewJob(
        boolean isNamed,
        long delay,
        @Nullable Long orderKey,
        long bulk,
        JobPolicy policy,
        long retention,
        Headers headers,
        Bytes payload) {

    /** About 73 years, which can be added to a clock and converted to nanoseconds without overflow. */
    private static final long MAX_MILLIS = Long.MAX_VALUE / 4 / 1_000_000;

    public NewJob {
        check(delay);
        check(retention);
        if (bulk < 0) {
            throw new IllegalArgumentException("The bulk must not be negative, but was " + bulk);
        }
    }

    public NewJob withHeaders(Headers replacement) {
        return new NewJob(isNamed, delay, orderKey, bulk, policy, retention, replacement, payload);
    }

    /** Rounds a duration up to the unit and range in which it is stored. */
    public static long millis(long nanos) {
        return Math.min(MAX_MILLIS, (nanos + 999_999) / 1_000_000);
    }

    static long check(long millis) {
        if (millis < 0 || millis > MAX_MILLIS) {
            throw new IllegalArgumentException("A duration must be 0 to " + MAX_MILLIS + " ms, but was " + millis);
        }
        return millis;
    }
}
