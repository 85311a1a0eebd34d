package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.List;

/**
 * Decides whether a retry may go to a worker, or waits for a better one.
 *
 * <p>The best worker can decode the job, is not throttled, and has not failed it, in that order of importance. After a
 * minute, a retry also takes a worker on which it has failed. It then takes a throttled worker too, if the job is
 * stored or has used less than half of its attempts.
 */
final class RetryRouter {

    /** How long a retry waits for a better worker that has no capacity or is unreachable. */
    private static final long PREFER_NANOS = 60_000_000_000L;

    // The penalties of a worker for a job. Each outweighs the sum of those before it.
    private static final int FAILED_THE_JOB = 1;
    private static final int THROTTLED = 2;
    private static final int CANNOT_DECODE = 4;
    private static final int HOLDS_LAST_COPY = 8;

    private final Directory directory;
    private final LastCopyGuard lastCopy;
    private final CallStep step;

    RetryRouter(Directory directory, LastCopyGuard lastCopy, CallStep step) {
        this.directory = directory;
        this.lastCopy = lastCopy;
        this.step = step;
    }

    boolean allows(OpenJob job, Responder worker) {
        if (!JobPolicy.mayStart(job, worker.suspects, OpenJob::concurrency)) {
            return false;
        }
        int penalty = penalty(job, worker);
        if (penalty >= HOLDS_LAST_COPY) {
            job.backlog.stalls.lastCopyProtected();
            return false;
        }
        return penalty <= tolerated(job) || penalty <= lowestPenalty(job);
    }

    /** A throttled worker needs probes even if there are only retries, but must not use up a job's attempts. */
    private int tolerated(OpenJob job) {
        if (!step.hasPassed(job.retryAt + PREFER_NANOS)) {
            return 0;
        }
        return job.hasAttemptsToSpare() ? FAILED_THE_JOB + THROTTLED : FAILED_THE_JOB;
    }

    private int lowestPenalty(OpenJob job) {
        List<Responder> workers = directory.responders(job.backlog.name);
        int lowest = Integer.MAX_VALUE;
        for (Responder worker : workers) {
            lowest = Math.min(lowest, penalty(job, worker));
        }
        List<Member> members = directory.members(job.backlog.name);
        if (members.size() > workers.size()) { // in partial-view mode, some have yet to be dialled
            for (Member member : members) {
                if (workers.stream().noneMatch(worker -> worker.origin().equals(member.origin()))) {
                    lowest = Math.min(lowest, penalty(job, member.origin()));
                }
            }
        }
        return lowest;
    }

    private int penalty(OpenJob job, Responder worker) {
        return penalty(job, worker.origin())
                + (worker.health.isThrottled() ? THROTTLED : 0)
                + (job.mayEndWorker && lastCopy.protects(worker, job.history) ? HOLDS_LAST_COPY : 0);
    }

    private static int penalty(OpenJob job, Origin worker) {
        return (job.history.failedWorkers().contains(worker) ? FAILED_THE_JOB : 0)
                + (job.undecodableOn.contains(worker) ? CANNOT_DECODE : 0);
    }
}
