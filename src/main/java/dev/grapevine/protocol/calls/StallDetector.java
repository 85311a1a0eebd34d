package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Stall;
import java.util.List;

/** Reports, once per stall, that this member's jobs of a queue make no progress. */
final class StallDetector {

    private static final long NO_WORKER_NANOS = 10_000_000_000L;
    private static final long STALL_NANOS = 60_000_000_000L;

    private final CallName queue;
    private final Directory directory;
    private final CallStep step;

    /** The last time that the queue had a worker. */
    private long servedAt;

    /** The last time that an attempt ended, or that no job was waiting for a worker. */
    private long progressAt;

    /** Grows with the stalls that ended by themselves, which only showed that the queue's jobs are long. */
    private long stallNanos = STALL_NANOS;

    private long undecodableDueAt;
    private boolean isStarved;
    private boolean isStalled;
    private boolean hasReportedLastCopy;

    StallDetector(CallName queue, Directory directory, CallStep step) {
        this.queue = queue;
        this.directory = directory;
        this.step = step;
        this.servedAt = step.now();
        this.progressAt = step.now();
        this.undecodableDueAt = step.now();
    }

    void tick(boolean hasWaitingJobs) {
        boolean hasWorker = !directory.members(queue).isEmpty();
        if (hasWorker) {
            servedAt = step.now();
            isStarved = false;
        } else if (!isStarved && step.hasPassed(servedAt + NO_WORKER_NANOS)) {
            isStarved = true;
            report(Stall.NO_WORKER);
        }
        if (!hasWorker || !hasWaitingJobs) {
            progressAt = step.now();
            isStalled = false;
        } else if (!isStalled && step.hasPassed(progressAt + stallNanos)) {
            isStalled = true;
            boolean isReachable = directory.responders(queue).stream()
                    .anyMatch(worker -> worker.session.acceptsCalls() && directory.isReachable(worker));
            report(isReachable ? Stall.WORKERS_BUSY : Stall.WORKERS_UNREACHABLE);
        }
    }

    void attemptEnded() {
        stallNanos = Math.max(stallNanos, isStalled ? 2 * (step.now() - progressAt) : 0);
        progressAt = step.now();
        isStalled = false;
    }

    /** The state of this stall is kept with the workers, because the backlog is empty between stored jobs' attempts. */
    void attemptFailed() {
        List<Responder> workers = directory.responders(queue);
        if (workers.stream().allMatch(worker -> hasFailedForLong(worker.health))
                && workers.stream().anyMatch(worker -> !worker.health.isReported)) {
            workers.forEach(worker -> worker.health.isReported = true);
            report(Stall.WORKERS_FAILING);
        }
    }

    private boolean hasFailedForLong(WorkerHealth health) {
        return health.isFailing() && step.hasPassed(health.failingSince() + STALL_NANOS);
    }

    void noWorkerCanDecode() {
        if (step.hasPassed(undecodableDueAt)) {
            undecodableDueAt = step.now() + JobDispatcher.DECODER_WAIT_NANOS;
            report(Stall.UNDECODABLE);
        }
    }

    /** That wait is intended, so the workers are not reported as busy. */
    void lastCopyProtected() {
        progressAt = step.now();
        if (!hasReportedLastCopy) {
            hasReportedLastCopy = true;
            report(Stall.LAST_COPY);
        }
    }

    private void report(Stall cause) {
        step.emit(new CallEvent.Stalled(queue, cause));
    }
}
