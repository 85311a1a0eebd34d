package dev.grapevine.queue;

import static dev.grapevine.internal.Arguments.check;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The order, retries and limits of the jobs that are enqueued or sent through a {@link WorkQueue}. They apply at the sender;
 * workers need no options. Immutable.
 *
 * <pre>{@code
 * grapevine.queue("payments", codec, QueueOptions.<Payment>defaults().withKey(Payment::account).withMaxAttempts(10))
 * }</pre>
 *
 * @param <T> the job type
 */
public final class QueueOptions<T> {

    /** The number of bytes that each job counts in the backlog at least, in addition to its payload. */
    public static final int JOB_OVERHEAD_BYTES = 256;

    private static final int SEND_ATTEMPTS = 5;
    private static final int ENQUEUE_ATTEMPTS = 100;
    private static final Duration SEND_MAX_BACKOFF = Duration.ofMinutes(1);
    private static final Duration ENQUEUE_MAX_BACKOFF = Duration.ofMinutes(15);

    private final @Nullable Function<? super T, ?> key;

    /** Null unless it was set, because the default depends on the kind of job; likewise {@link #maxBackoff}. */
    private final @Nullable Integer maxAttempts;

    private final Duration minBackoff;
    private final @Nullable Duration maxBackoff;
    private final Duration timeout;
    private final long backlogBytes;
    private final long capacityBytes;
    private final Duration deadLetterRetention;

    private QueueOptions(
            @Nullable Function<? super T, ?> key,
            @Nullable Integer maxAttempts,
            Duration minBackoff,
            @Nullable Duration maxBackoff,
            Duration timeout,
            long backlogBytes,
            long capacityBytes,
            Duration deadLetterRetention) {
        this.key = key;
        this.maxAttempts = maxAttempts;
        this.minBackoff = minBackoff;
        this.maxBackoff = maxBackoff;
        this.timeout = timeout;
        this.backlogBytes = backlogBytes;
        this.capacityBytes = capacityBytes;
        this.deadLetterRetention = deadLetterRetention;
    }

    /**
     * Returns the default options, which each method states.
     *
     * @param <T> the job type
     * @return the default options
     */
    public static <T> QueueOptions<T> defaults() {
        return new QueueOptions<>(
                null, null, Duration.ofSeconds(1), null, Duration.ofHours(2), 64 << 20, 256 << 20, Duration.ofDays(14));
    }

    /**
     * Returns a copy that orders jobs by key: of the jobs with equal keys, each starts only after the previous one has
     * succeeded or become a dead letter. Enqueued jobs are ordered in the whole cluster, by the {@code toString()} of
     * their keys, and a delayed one has the place of its due time. Jobs that are sent are ordered per sender.
     *
     * <p>A job precedes another if its {@code enqueue} completed before the other's began, by a few milliseconds if the
     * members differ. A dead letter has the place of its {@code retry}. A keyed job starts once a majority of the
     * present members knows of it. Jobs of a key can overlap or run out of order in these cases:
     *
     * <ul>
     *   <li>A live member is declared dead.
     *   <li>No majority answers for a minute. A member that is leaving, or cannot link to a majority, waits only 3 s.
     *   <li>A job's worker has no link or relay for 10 s, or acknowledges nothing for a minute.
     *   <li>A job was enqueued behind a bad link, and has not reached the others yet.
     *   <li>A handler ignores its timeout.
     *   <li>One job was sent and the other enqueued.
     * </ul>
     *
     * <p>To detect a sent job that is out of order, store the highest {@link Job#sequence()} per key and sender.
     *
     * @param key returns an immutable key with value equality, such as a string or a number, or null for a job that
     *     needs no order
     * @return the modified copy
     */
    public QueueOptions<T> withKey(Function<? super T, ? extends @Nullable Object> key) {
        return new QueueOptions<>(
                Objects.requireNonNull(key, "key"),
                maxAttempts,
                minBackoff,
                maxBackoff,
                timeout,
                backlogBytes,
                capacityBytes,
                deadLetterRetention);
    }

    /**
     * Returns a copy with the number of attempts after which a job becomes a dead letter. For {@code send}, an attempt
     * also counts if its worker is lost. An enqueued job counts only failures and timeouts, and ends after four lost members in a row.
     *
     * @param maxAttempts at least 1; default 100 for {@code enqueue}, which last about a day, and 5 for {@code send}
     * @return the modified copy
     * @throws IllegalArgumentException if the number is out of range
     */
    public QueueOptions<T> withMaxAttempts(int maxAttempts) {
        check(maxAttempts >= 1, "maxAttempts must be at least 1", maxAttempts);
        return new QueueOptions<>(
                key, maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes, capacityBytes, deadLetterRetention);
    }

    /**
     * Returns a copy with the delay before a retry. It doubles with each attempt, and jitter adds up to a quarter.
     *
     * @param min the delay after the first attempt; default 1 s. With zero, no retry is delayed
     * @param max the limit of the doubling; default 15 min for {@code enqueue}, and 1 min for {@code send}
     * @return the modified copy
     * @throws IllegalArgumentException if {@code min} is negative or exceeds {@code max}
     */
    public QueueOptions<T> withBackoff(Duration min, Duration max) {
        check(!min.isNegative(), "The minimum backoff must not be negative", min);
        check(max.compareTo(min) >= 0, "The maximum backoff must be at least the minimum of " + min, max);
        return new QueueOptions<>(
                key, maxAttempts, min, max, timeout, backlogBytes, capacityBytes, deadLetterRetention);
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
        return new QueueOptions<>(
                key, maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes, capacityBytes, deadLetterRetention);
    }

    /**
     * Returns a copy with the limit for the unfinished jobs that this member has sent to the queue. Each counts its
     * encoded size plus {@value #JOB_OVERHEAD_BYTES} bytes. So that the limit reflects the heap, each job after the
     * first 1,000 counts another 384 bytes, and one whose {@code send} is traced another 2,560. An empty backlog
     * accepts any job.
     *
     * @param backlogBytes at least 1; default 64 MiB
     * @return the modified copy
     * @throws IllegalArgumentException if the limit is out of range
     */
    public QueueOptions<T> withBacklogBytes(long backlogBytes) {
        check(backlogBytes >= 1, "backlogBytes must be at least 1", backlogBytes);
        return new QueueOptions<>(
                key, maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes, capacityBytes, deadLetterRetention);
    }

    /**
     * Returns a copy with the limit for the enqueued jobs and dead letters of the queue in the whole cluster. Each counts
     * the heap that it takes on a member. All queues together are also limited to a quarter of the maximum heap.
     *
     * <p>One queue may take 90 % of that quarter. So that a full queue can drain, jobs that a handler enqueues may
     * exceed these limits by a fifth, and the state budget by 5 %.
     *
     * @param capacityBytes at least 1; default 256 MiB
     * @return the modified copy
     * @throws IllegalArgumentException if the limit is out of range
     */
    public QueueOptions<T> withCapacityBytes(long capacityBytes) {
        check(capacityBytes >= 1, "capacityBytes must be at least 1", capacityBytes);
        return new QueueOptions<>(
                key, maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes, capacityBytes, deadLetterRetention);
    }

    /**
     * Returns a copy with the time for which the dead letter of an enqueued job is stored.
     *
     * <p>The member whose clock is furthest ahead determines when the time has passed.
     *
     * @param retention zero or more; default 14 days
     * @return the modified copy
     * @throws IllegalArgumentException if the time is negative
     */
    public QueueOptions<T> withDeadLetterRetention(Duration retention) {
        check(!retention.isNegative(), "The retention of dead letters must not be negative", retention);
        return new QueueOptions<>(
                key, maxAttempts, minBackoff, maxBackoff, timeout, backlogBytes, capacityBytes, retention);
    }

    /** {@return the function that gives the key of a job, or null if jobs are not ordered} */
    public @Nullable Function<? super T, ?> key() {
        return key;
    }

    /** {@return the number of attempts after which a job that is sent becomes a dead letter} */
    public int maxAttempts() {
        return Objects.requireNonNullElse(maxAttempts, SEND_ATTEMPTS);
    }

    /** {@return the number of attempts after which an enqueued job becomes a dead letter} */
    public int enqueueMaxAttempts() {
        return Objects.requireNonNullElse(maxAttempts, ENQUEUE_ATTEMPTS);
    }

    /** {@return the delay after the first attempt} */
    public Duration minBackoff() {
        return minBackoff;
    }

    /** {@return the longest delay between two attempts of a job that is sent, before jitter} */
    public Duration maxBackoff() {
        return Objects.requireNonNullElse(maxBackoff, SEND_MAX_BACKOFF);
    }

    /** {@return the longest delay between two attempts of an enqueued job, before jitter} */
    public Duration enqueueMaxBackoff() {
        return Objects.requireNonNullElse(maxBackoff, ENQUEUE_MAX_BACKOFF);
    }

    /** {@return the timeout of one attempt} */
    public Duration timeout() {
        return timeout;
    }

    /** {@return the limit of the sender's backlog in bytes} */
    public long backlogBytes() {
        return backlogBytes;
    }

    /** {@return the limit of the queue's enqueued jobs and dead letters in bytes} */
    public long capacityBytes() {
        return capacityBytes;
    }

    /** {@return the time for which the dead letter of an enqueued job is stored} */
    public Duration deadLetterRetention() {
        return deadLetterRetention;
    }

    @Override
    public String toString() {
        return "QueueOptions[ordered=" + (key != null) + ", maxAttempts=" + maxAttempts() + ", minBackoff=" + minBackoff
                + ", maxBackoff=" + maxBackoff() + ", timeout=" + timeout + ", backlogBytes=" + backlogBytes
                + ", capacityBytes=" + capacityBytes + ", deadLetterRetention=" + deadLetterRetention + "]";
    }
}
