package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.frame.CallName;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * This member's unfinished jobs of one queue. Only the oldest job of each key is eligible to be sent. Retries alternate
 * with first attempts, among which the single jobs and each bulk take turns.
 */
final class JobBacklog {

    /** The unfinished jobs of a key, oldest first. */
    static final class Line {
        private final Object key;
        private final Set<OpenJob> jobs = new LinkedHashSet<>(2);

        private Line(Object key) {
            this.key = key;
        }
    }

    final CallName name;
    final StallDetector stalls;

    /** The eligible jobs that have had no attempt. */
    private final JobLanes fresh = new JobLanes(job -> job.submit.bulk(), OpenJob.BY_ID);

    /** The jobs whose backoff has ended. Those of a lane suit the same workers, so none blocks one that could run. */
    private final JobLanes retries = new JobLanes(job -> job.failures, OpenJob.BY_RETRY_TIME);

    private final Map<Object, Line> byKey = new HashMap<>();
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
        Object key = job.submit.key();
        if (key != null) {
            Line line = byKey.computeIfAbsent(key, Line::new);
            job.line = line;
            line.jobs.add(job);
            if (line.jobs.size() > 1) {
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
        OpenJob retry = isTurnOfRetries || fresh.isEmpty() ? retries.next(isAllowed) : null;
        return retry != null ? retry : fresh.next(any -> true);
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

    private JobLanes lanesOf(OpenJob job) {
        return job.isRetry() ? retries : fresh;
    }

    /** Removes a job that has ended, and makes the next job of its key eligible. */
    void remove(OpenJob job) {
        size--;
        Line line = job.line;
        if (line == null) {
            return;
        }
        boolean wasOldest = line.jobs.iterator().next() == job;
        line.jobs.remove(job);
        if (line.jobs.isEmpty()) {
            byKey.remove(line.key);
        } else if (wasOldest) {
            offer(line.jobs.iterator().next());
        }
    }
}
