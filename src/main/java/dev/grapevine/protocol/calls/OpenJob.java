package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.step.CallCommand;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** A job that its sender keeps until a worker has finished it or it is given up. */
final class OpenJob {

    static final Comparator<OpenJob> BY_ID = (one, other) -> Long.compare(one.id(), other.id());

    final CallCommand.Submit submit;
    final JobBacklog backlog;

    /** The number of attempts that have ended. */
    int attempts;

    /** The worker that has the job now. */
    @Nullable Responder worker;

    /** The jobs with the same key, or null if it has none. */
    JobBacklog.@Nullable Line line;

    /** The end of the backoff after the last failed attempt. */
    long retryAt;

    boolean isCancelled;

    OpenJob(CallCommand.Submit submit, JobBacklog backlog) {
        this.submit = submit;
        this.backlog = backlog;
        this.attempts = submit.history().attempts();
    }

    long id() {
        return submit.id();
    }
}
