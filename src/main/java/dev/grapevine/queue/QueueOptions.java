package dev.grapevine.queue;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The order, retries and limits of the jobs that are sent through a {@link WorkQueue}. They apply at the sender;
 * workers need no options. Immutable.
 *
 * <pre>{@code
 * grapevine.queue("payments", codec, QueueOptions.<Payment>defaults().withKey(Payment::account).withMaxAttempts(10))
 * }</pre>
 *
 * @param <T> the job type
 */
public final class QueueOptions<T> {

    /** The number of bytes that each job counts in the backlog, in addition to its payload. */
    public static final int JOB_OVERHEAD_BYTES = 256;

    private final @Nullable Function<? super T, ?> key;
    private final int maxAttempts;
    private final Duration minBackoff;
    private final Duration maxBackoff;
    private final Duration timeout;
    private final long backlogBytes;

    private QueueOptions(
            @Nullable Function<? super T, ?> key,
            int maxAttempts,
            Duration minBackoff,
            Duration maxBackoff,
            Duration timeout,
            long backlogBytes) {
        this.key = key;
        this.maxAttempts = maxAttempts;
        this.minBackoff = minBackoff;
        this.maxBackoff = maxBackoff;
        this.timeout = timeout;
        this.backlogBytes = backlogBytes;
    }

    /**
     * Returns the default options: no order, 5 attempts with a backoff from 1 s to 1 min, a timeout of 2 h per attempt,
     * and a backlog of 64 MiB.
     *
     * @param <T> the job type
     * @return the default options
     */
    public static <T> QueueOptions<T> defaults() {
        return new QueueOptions<>(null, 5, Duration.ofSeconds(1), Duration.ofMinutes(1), Duration.ofHours(2), 64 << 20);
    }

    /**
     * Returns a copy that orders jobs by key: of one sender's jobs with equal keys, each starts only after the previous
     * one has succeeded or become a dead letter.
     *
     * @param key returns an immutable key with value equality, such as a string or a number, or null for a job that
     *     needs no order
     * @return the modified copy
     */
    public QueueOptions<T> withKey(Function<? super T, ? extends @Nullable Object> key) {
        return new QueueOptions<>(
                Objects.requireNonNull(key, "key"), maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes);
    }

    /**
     * Returns a copy with the number of attempts after which a job becomes a dead letter. An attempt also counts if
     * its worker is lost, so a job that crashes its workers ends too.
     *
     * @param maxAttempts at least 1; default 5
     * @return the modified copy
     * @throws IllegalArgumentException if the number is out of range
     */
    public QueueOptions<T> withMaxAttempts(int maxAttempts) {
        check(maxAttempts >= 1, "maxAttempts must be at least 1", maxAttempts);
        return new QueueOptions<>(key, maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes);
    }

    /**
     * Returns a copy with the delay before a retry. It doubles with each attempt, and jitter adds up to a quarter.
     *
     * @param min the delay after the first attempt, which may be zero; default 1 s
     * @param max the limit of the doubling; default 1 min
     * @return the modified copy
     * @throws IllegalArgumentException if {@code min} is negative or exceeds {@code max}
     */
    public QueueOptions<T> withBackoff(Duration min, Duration max) {
        check(!min.isNegative(), "The minimum backoff must not be negative", min);
        check(max.compareTo(min) >= 0, "The maximum backoff must be at least the minimum of " + min, max);
        return new QueueOptions<>(key, maxAttempts, min, max, timeout, backlogBytes);
    }

    /**
     * Returns a copy with the time after which the worker cancels an attempt, which then counts as failed. Time spent
     * waiting for a worker does not count.
     *
     * @param timeout at least 1 ms; default 2 h
     * @return the modified copy
     * @throws IllegalArgumentException if the timeout is shorter
     */
    public QueueOptions<T> withTimeout(Duration timeout) {
        check(timeout.compareTo(Duration.ofMillis(1)) >= 0, "timeout must be at least 1 ms", timeout);
        return new QueueOptions<>(key, maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes);
    }

    /**
     * Returns a copy with the limit for the unfinished jobs that this member has sent to the queue. Each counts its
     * encoded size plus {@value #JOB_OVERHEAD_BYTES} bytes. An empty backlog accepts any job.
     *
     * @param backlogBytes at least 1; default 64 MiB
     * @return the modified copy
     * @throws IllegalArgumentException if the limit is out of range
     */
    public QueueOptions<T> withBacklogBytes(long backlogBytes) {
        check(backlogBytes >= 1, "backlogBytes must be at least 1", backlogBytes);
        return new QueueOptions<>(key, maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes);
    }

    private static void check(boolean holds, String requirement, Object value) {
        if (!holds) {
            throw new IllegalArgumentException(requirement + ", but was " + value);
        }
    }

    /** {@return the function that gives the key of a job, or null if jobs are not ordered} */
    public @Nullable Function<? super T, ?> key() {
        return key;
    }

    /** {@return the number of attempts after which a job becomes a dead letter} */
    public int maxAttempts() {
        return maxAttempts;
    }

    /** {@return the delay after the first attempt} */
    public Duration minBackoff() {
        return minBackoff;
    }

    /** {@return the longest delay between two attempts, before jitter} */
    public Duration maxBackoff() {
        return maxBackoff;
    }

    /** {@return the timeout of one attempt} */
    public Duration timeout() {
        return timeout;
    }

    /** {@return the limit of the sender's backlog in bytes} */
    public long backlogBytes() {
        return backlogBytes;
    }

    @Override
    public String toString() {
        return "QueueOptions[ordered=" + (key != null) + ", maxAttempts=" + maxAttempts + ", minBackoff=" + minBackoff
                + ", maxBackoff=" + maxBackoff + ", timeout=" + timeout + ", backlogBytes=" + backlogBytes + "]";
    }
}
