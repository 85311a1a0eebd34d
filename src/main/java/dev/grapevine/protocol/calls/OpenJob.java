package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.step.CallCommand;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** A job that its sender keeps until a worker has finished it or it is given up. */
final class OpenJob {

    static final Comparator<OpenJob> BY_ID = (one, other) -> Long.compare(one.id(), other.id());

    static final Comparator<OpenJob> BY_RETRY_TIME = (one, other) ->
            one.retryAt == other.retryAt ? BY_ID.compare(one, other) : Long.signum(one.retryAt - other.retryAt);

    final CallCommand.Submit submit;
    final JobBacklog backlog;

    /** The number of attempts that have ended. */
    int attempts;

    /** The number of attempts that ended with the loss of their worker. */
    int losses;

    JobFailures failures;

    /** Since when no worker that got the job could decode it, or null. */
    @Nullable Long undecodableSince;

    /** The worker that has the job now. */
    @Nullable Responder worker;

    /** When the job was sent to its worker. */
    long sentAt;

    /** The jobs with the same key, or null if it has none. */
    JobBacklog.@Nullable Line line;

    /** The end of the backoff after the last failed attempt. */
    long retryAt;

    boolean isCancelled;

    OpenJob(CallCommand.Submit submit, JobBacklog backlog, long now) {
        this.submit = submit;
        this.backlog = backlog;
        this.attempts = submit.history().attempts();
        this.failures = JobFailures.of(
                submit.history().failedWorkers(), submit.history().crashes() > 0);
        this.retryAt = now;
    }

    long id() {
        return submit.id();
    }

    boolean isRetry() {
        return attempts > 0 || !failures.equals(JobFailures.NONE);
    }

    /** A stored job is submitted for one attempt at a time, so its limit says nothing. */
    boolean hasAttemptsToSpare() {
        return submit.history().attempts() > 0 || attempts < submit.policy().maxAttempts() / 2;
    }
}
