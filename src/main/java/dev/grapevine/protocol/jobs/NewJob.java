package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.header.Headers;
import dev.grapevine.protocol.step.JobPolicy;
import org.jspecify.annotations.Nullable;

/**
 * A job as its sender describes it. It carries its policy, so that any member can own it without opening its queue.
 * Durations are in milliseconds.
 *
 * @param isNamed whether the application chose the id, which another member may be enqueuing at the same time
 * @param orderKey the hash of the key that orders the job, or null
 * @param bulk identifies the bulk call that the job belongs to, or 0 for a single job
 */
public record NewJob(
        boolean isNamed,
        long delay,
        @Nullable Long orderKey,
        long bulk,
        Policy policy,
        Headers headers,
        Bytes payload) {

    /** About 73 years, which can be added to a clock and converted to nanoseconds without overflow. */
    public static final long MAX_MILLIS = Long.MAX_VALUE / 4 / 1_000_000;

    /**
     * The retries of a job.
     *
     * @param retention how long its dead letter is stored
     */
    public record Policy(int maxAttempts, long minBackoff, long maxBackoff, long timeout, long retention) {
        public Policy {
            check(minBackoff);
            check(maxBackoff);
            check(timeout);
            check(retention);
        }

        JobPolicy decisions() {
            return new JobPolicy(
                    maxAttempts, minBackoff * 1_000_000, maxBackoff * 1_000_000, timeout * 1_000_000, true);
        }
    }

    public NewJob {
        check(delay);
        if (bulk < 0) {
            throw new IllegalArgumentException("The bulk must not be negative, but was " + bulk);
        }
    }

    public NewJob withHeaders(Headers replacement) {
        return new NewJob(isNamed, delay, orderKey, bulk, policy, replacement, payload);
    }

    private static void check(long millis) {
        if (millis < 0 || millis > MAX_MILLIS) {
            throw new IllegalArgumentException("A duration must be 0 to " + MAX_MILLIS + " ms, but was " + millis);
        }
    }
}
