package dev.grapevine.protocol.jobs;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Records an attempt that ended without success, and decides when the next one is due, if there is one. */
final class RetryPolicy {

    /** Two crashes make a job a suspect, a third a solitary one, and a fourth a dead letter. */
    private static final int MAX_CRASHES = JobIndex.SUSPECT_CRASHES + 2;

    /** Lets crashed members restart, so that one job does not take down the cluster and its jobs. */
    private static final long CRASH_BACKOFF_MILLIS = 30_000;

    private static final int MAX_FAILED_WORKERS = 4;

    private final JobIndex index;
    private final JobTable table;
    private final RandomGenerator random;
    private final JobEffects out;

    RetryPolicy(JobIndex index, JobTable table, RandomGenerator random, JobEffects out) {
        this.index = index;
        this.table = table;
        this.random = random;
        this.out = out;
    }

    /** The handler failed or timed out. */
    void failed(JobEntry entry, int attempts, Origin worker, String error, boolean isRetryable) {
        NewJob.Policy policy = entry.decode().job().policy();
        JobState state = entry.state.failed();
        if (!isRetryable || state.failures() >= policy.maxAttempts()) {
            giveUp(entry, state, attempts, error);
            return;
        }
        List<Origin> workers = new ArrayList<>(entry.failedWorkers);
        workers.remove(worker);
        workers.add(worker);
        entry.failedWorkers =
                List.copyOf(workers.subList(Math.max(0, workers.size() - MAX_FAILED_WORKERS), workers.size()));
        double backoff =
                Math.min((double) policy.maxBackoff(), Math.scalb((double) policy.minBackoff(), state.failures() - 1));
        requeue(entry, state, index.now().wallMillis() + jittered(backoff), attempts);
    }

    /** The attempt was withdrawn, or cancelled by a worker that stopped. That is not the job's fault. */
    void interrupted(JobEntry entry, int attempts) {
        requeue(entry, entry.state, entry.state.time(), attempts);
    }

    /** A member was lost that was, or may have been, running the job. */
    void crashed(JobEntry entry, int attempts) {
        JobState state = entry.state.crashed();
        int crashes = state.crashes();
        if (crashes >= MAX_CRASHES) {
            giveUp(
                    entry,
                    state,
                    attempts,
                    crashes + " members in a row were lost while they ran the job; it may crash them");
        } else if (crashes < JobIndex.SUSPECT_CRASHES) {
            requeue(entry, state, state.time(), attempts);
        } else {
            long backoff = jittered((double) CRASH_BACKOFF_MILLIS * (crashes - 1));
            requeue(entry, state, index.now().wallMillis() + backoff, attempts);
        }
    }

    private long jittered(double millis) {
        return (long) (millis * (1 + random.nextDouble() / 4));
    }

    private void requeue(JobEntry entry, JobState state, long dueAt, int attempts) {
        if (entry.isPlaceholder) {
            table.remove(entry);
            return;
        } else if (attempts > entry.state.attempts()) {
            out.retried(entry.queue.name.name());
        }
        table.update(entry, state.queued(index.self, dueAt, attempts));
    }

    private void giveUp(JobEntry entry, JobState state, int attempts, String error) {
        entry.failedWorkers = List.of();
        table.update(entry, state.dead(index.self, index.now().wallMillis(), attempts, error));
        out.gaveUp(new DeadEntry(entry));
    }
}
