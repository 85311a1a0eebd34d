package dev.grapevine.protocol.jobs;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Departures;

/**
 * The entry of a job, which is written once: rewriting it would undo a concurrent removal.
 *
 * @param owner the member that enqueued it
 * @param serial distinguishes it from earlier and later jobs with the same id
 * @param position as in {@link JobState}
 * @param enqueuedAt in wall-clock milliseconds
 */
record StoredJob(Origin owner, long serial, long position, long enqueuedAt, NewJob job) {

    /** Returns the state of the job while none is stored. */
    JobState initialState() {
        long dueAt = job.delay() == 0 ? 0 : enqueuedAt + job.delay();
        JobState.Phase phase = dueAt != 0 && job.orderKey() != null ? JobState.Phase.PENDING : JobState.Phase.QUEUED;
        return new JobState(phase, owner, serial, position, dueAt, 0, 0, 0, "", Departures.NONE);
    }
}
