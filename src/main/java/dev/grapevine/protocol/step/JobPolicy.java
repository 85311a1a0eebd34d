package dev.grapevine.protocol.step;

import dev.grapevine.internal.Backoffs;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.CallEvent.Cause;
import java.util.Collection;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what follows an attempt of a job, whether that was sent or enqueued. Durations are in nanoseconds.
 *
 * @param isStored whether the job was enqueued. Its owner then submits one attempt at a time, and only its handler's
 *     failures count toward {@code maxAttempts}
 * @hidden
 */
public record JobPolicy(int maxAttempts, long minBackoff, long maxBackoff, long timeout, boolean isStored) {

    /** The delay of a job that gets no further attempt. */
    public static final long NEVER = -1;

    /** The concurrency of the jobs that are not suspected of crashing their workers. */
    public static final int UNLIMITED = Integer.MAX_VALUE;

    /** The first loss of a worker is hardly the job's fault. */
    private static final int SUSPECT_CRASHES = 2;

    /** The number of stored suspects that run together, so that one more crash narrows them down. */
    private static final int SUSPECT_GROUP = 16;

    private static final int MAX_CRASHES = 4;

    /** Lets crashed members restart. */
    private static final long CRASH_BACKOFF_NANOS = 30_000_000_000L;

    private static final int MAX_FAILED_WORKERS = 16;

    /**
     * The attempts of a job that have ended.
     *
     * @param failures those that count toward {@code maxAttempts}
     * @param crashes how many members were lost while they may have been running it; for a stored job, in a row
     * @param failedWorkers the workers of the latest failures
     */
    public record History(int attempts, int failures, int crashes, Departures departures, List<Origin> failedWorkers) {
        public static final History NONE = new History(0, 0, 0, Departures.NONE, List.of());

        public History with(Departures next) {
            return new History(attempts, failures, crashes, next, failedWorkers);
        }

        /** Returns whether the job may have ended a member. */
        public boolean hasLostWorker() {
            return crashes > 0 || departures.count() > 0;
        }
    }

    /** Returns the history after an attempt without success, with which {@code attempts} have ended. */
    public History after(History before, int attempts, Cause cause, @Nullable Origin worker) {
        int crashes = before.crashes + (cause == Cause.RESPONDER_LOST ? 1 : 0);
        if (isStored && isInterruption(cause)) {
            return new History(attempts, before.failures, crashes, before.departures, before.failedWorkers);
        }
        List<Origin> workers = Stream.concat(Stream.ofNullable(worker), before.failedWorkers.stream())
                .distinct()
                .limit(MAX_FAILED_WORKERS)
                .toList();
        return isStored
                ? new History(attempts, before.failures + 1, 0, Departures.NONE, workers)
                : new History(attempts, before.failures + 1, crashes, before.departures, workers);
    }

    /** Returns the time from the attempt that has produced a history until the next one, or {@link #NEVER}. */
    public long delay(History history, Cause cause, RandomGenerator random) {
        if (isStored && isInterruption(cause)) {
            int suspicion = cause == Cause.RESPONDER_LOST ? history.crashes : 0;
            if (suspicion >= MAX_CRASHES || history.departures.isExhausted()) {
                return NEVER;
            }
            return suspicion < SUSPECT_CRASHES
                    ? 0
                    : backoff(CRASH_BACKOFF_NANOS, Long.MAX_VALUE, suspicion - SUSPECT_CRASHES, random);
        } else if (cause == Cause.NOT_RETRYABLE || history.failures >= maxAttempts) {
            return NEVER;
        } else if (isInterruption(cause) && history.failures == 1) {
            return 0;
        }
        return backoff(minBackoff, maxBackoff, history.failures - 1, random);
    }

    /** Returns how many jobs with such a history may run together: per owner if they are stored, otherwise per worker. */
    public int concurrency(History history) {
        if (!isStored) { // isolated earlier if it cannot afford another loss
            return history.crashes >= Math.min(SUSPECT_CRASHES, maxAttempts - history.failures) ? 1 : UNLIMITED;
        }
        return history.crashes < SUSPECT_CRASHES ? UNLIMITED : history.crashes == SUSPECT_CRASHES ? SUSPECT_GROUP : 1;
    }

    /** Returns whether a job may start beside the running suspects, within its {@link #concurrency} and theirs. */
    public static <J> boolean mayStart(J job, Collection<J> running, ToIntFunction<J> concurrency) {
        int own = concurrency.applyAsInt(job);
        return own == UNLIMITED
                || (running.size() < own
                        && running.stream().allMatch(other -> running.size() < concurrency.applyAsInt(other)));
    }

    /** Returns whether an attempt that has started ends so if its worker shuts down. */
    public static boolean isDeparture(Cause cause) {
        return cause == Cause.ABANDONED || cause == Cause.CANCELLED || cause == Cause.STOPPED;
    }

    /** Returns whether an attempt has ended with a member, rather than through its handler. */
    public static boolean isInterruption(Cause cause) {
        return cause == Cause.RESPONDER_LOST || cause == Cause.DISPLACED || isDeparture(cause);
    }

    /** Returns an exponential backoff, plus up to a quarter of jitter. */
    static long backoff(long min, long max, int doublings, RandomGenerator random) {
        return (long) (Backoffs.exponential(min, doublings, max) * (1 + random.nextDouble() / 4));
    }
}
