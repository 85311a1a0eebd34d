package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A job that its sender keeps until a worker has finished it or it is given up. */
final class OpenJob {

    static final Comparator<OpenJob> BY_ID = (one, other) -> Long.compare(one.id(), other.id());

    static final Comparator<OpenJob> BY_RETRY_TIME = (one, other) ->
            one.retryAt == other.retryAt ? BY_ID.compare(one, other) : Long.signum(one.retryAt - other.retryAt);

    final CallCommand.Submit submit;
    final JobBacklog backlog;

    /** Orders the jobs of a key. The threads that take ids may submit them in another order. */
    final long arrival;

    /** The instance of the key that its unfinished jobs share, or null if it has none. */
    @Nullable Object key;

    JobPolicy.History history;

    /** The current workers that could not decode the job. */
    Set<Origin> undecodableOn = Set.of();

    /** Since when no worker that got the job could decode it, or null. */
    @Nullable Long undecodableSince;

    /** The worker that has the job now. */
    @Nullable Responder worker;

    /** When the job was sent to its worker. */
    long sentAt;

    /** Orders the jobs of a worker, which starts them as they arrive. */
    long sequence;

    /** The member that counts the job as running, or null. See {@link JobMarker}. */
    @Nullable Session markedAt;

    /** Whether it may have been running on a worker that crashed or shut down. */
    boolean mayEndWorker;

    /** The end of the backoff after the last failed attempt. */
    long retryAt;

    boolean isCancelled;

    OpenJob(CallCommand.Submit submit, JobBacklog backlog, long arrival, long now) {
        this.submit = submit;
        this.backlog = backlog;
        this.arrival = arrival;
        this.key = submit.key();
        this.history = submit.history();
        this.mayEndWorker = history.hasLostWorker();
        this.retryAt = now;
    }

    long id() {
        return submit.id();
    }

    boolean isRetry() {
        return history.attempts() > 0 || history.crashes() > 0 || !undecodableOn.isEmpty();
    }

    /** See {@link JobPolicy#concurrency}. A stored job has passed that check before its owner marked it as running. */
    int concurrency() {
        return submit.policy().isStored() || history.crashes() == 0
                ? JobPolicy.UNLIMITED
                : submit.policy().concurrency(history);
    }

    /** Returns a value that is equal for the jobs that suit the same workers. */
    Object route() {
        return List.of(new TreeSet<>(history.failedWorkers()), undecodableOn, mayEndWorker, concurrency());
    }

    boolean hasAttemptsToSpare() {
        return submit.policy().isStored()
                || history.attempts() < submit.policy().maxAttempts() / 2;
    }
}
