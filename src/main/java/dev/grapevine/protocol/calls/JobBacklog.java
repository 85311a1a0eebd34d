package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.JobLanes;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * This member's unfinished jobs of one queue. Only the oldest job of each key is eligible to be sent. Retries alternate
 * with first attempts, among which the single jobs and each bulk take turns.
 */
final class JobBacklog {

    /** Bounds the work of one search for a retry. */
    private static final int MAX_SEARCHED = 64;

    final CallName name;
    final StallDetector stalls;

    /** The eligible jobs that have had no attempt. */
    private final JobLanes<OpenJob> fresh = new JobLanes<>(job -> job.submit.bulk(), OpenJob.BY_ID);

    /** The jobs whose backoff has ended. Those of a lane suit the same workers, so none blocks one that could run. */
    private final JobLanes<OpenJob> retries = new JobLanes<>(OpenJob::route, OpenJob.BY_RETRY_TIME);

    private final JobLanes<OpenJob> byKey =
            new JobLanes<>(job -> job.key, Comparator.comparingLong(job -> job.arrival));
    private int size;
    private boolean isTurnOfRetries = true;

    JobBacklog(CallName name, StallDetector stalls) {
        this.name = name;
        this.stalls = stalls;
    }

    boolean isEmpty() {
        return size == 0;
    }

    void add(OpenJob job) {
        size++;
        if (job.key != null) {
            byKey.add(job);
            OpenJob oldest = byKey.laneOf(job).first();
            if (oldest != job) {
                job.key = oldest.key; // found by identity, even if the application mutates it
                return;
            }
        }
        offer(job);
    }

    /** Returns whether an eligible job waits for a worker. */
    boolean hasWaiting() {
        return !fresh.isEmpty() || !retries.isEmpty();
    }

    /** Lets an eligible job wait for a worker. */
    void offer(OpenJob job) {
        lanesOf(job).add(job);
    }

    /** Returns the waiting job whose turn it is, passing over the retries that are not allowed. */
    @Nullable OpenJob next(Predicate<OpenJob> isAllowed) {
        OpenJob retry = isTurnOfRetries || fresh.isEmpty() ? retries.next(isAllowed, MAX_SEARCHED) : null;
        return retry != null ? retry : fresh.next(any -> true, 1);
    }

    /** Takes a waiting job for a worker. */
    void take(OpenJob job) {
        lanesOf(job).take(job);
        isTurnOfRetries = !job.isRetry();
    }

    /** Removes a job from the waiting ones, if it is among them. */
    void withdraw(OpenJob job) {
        lanesOf(job).remove(job);
    }

    private JobLanes<OpenJob> lanesOf(OpenJob job) {
        return job.isRetry() ? retries : fresh;
    }

    /** Removes a job that has ended, and makes the next job of its key eligible. */
    void remove(OpenJob job) {
        size--;
        if (job.key != null) {
            NavigableSet<OpenJob> line = byKey.laneOf(job);
            OpenJob next = line.lower(job) == null ? line.higher(job) : null;
            byKey.remove(job);
            if (next != null) {
                offer(next);
            }
        }
    }
}
