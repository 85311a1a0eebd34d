package dev.grapevine.protocol.jobs;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Departures;
import dev.grapevine.protocol.step.JobPolicy;
import org.jspecify.annotations.Nullable;

/**
 * What has happened to a job since it was enqueued, stored under a key of its own. Most jobs end without one.
 *
 * @param owner the only member that starts attempts
 * @param serial that of the job; the state of an earlier job with the same id does not apply
 * @param position orders the jobs of a key: the due time in microseconds, raised above the jobs of the key that may have started
 * @param time in wall-clock milliseconds: when the job is due, or 0 for immediately; for a dead letter, when it failed
 * @param attempts the number of attempts that have ended
 * @param failures those of them that failed, rather than being interrupted
 * @param crashes how many members in a row were lost while they were, or may have been, running the job
 * @param error the last failure, or empty. The index keeps only that of a dead letter
 */
record JobState(
        Phase phase,
        Origin owner,
        long serial,
        long position,
        long time,
        int attempts,
        int failures,
        int crashes,
        String error,
        Departures departures) {

    enum Phase {
        /** Delayed, waiting, or in an attempt that is not recorded. */
        QUEUED(0),
        /** In an attempt that the others must know of: its owner is leaving, has changed or has several lanes, or it may crash. */
        RUNNING(1),
        DEAD(2),
        /** Delayed and ordered. It starts only after a change to queued, so that later jobs of its key follow it. */
        PENDING(3);

        final byte number;

        Phase(int number) {
            this.number = (byte) number;
        }

        static @Nullable Phase of(byte number) {
            return number >= 0 && number < values().length ? values()[number] : null;
        }
    }

    boolean isRunning() {
        return phase == Phase.RUNNING;
    }

    boolean isDead() {
        return phase == Phase.DEAD;
    }

    JobState with(Phase next, Origin by) {
        return new JobState(next, by, serial, position, time, attempts, failures, crashes, "", departures);
    }

    JobState dueAt(long at, long newPosition) {
        return new JobState(phase, owner, serial, newPosition, at, attempts, failures, crashes, "", departures);
    }

    JobState after(JobPolicy.History ended, Phase next, Origin by, long at, String failure) {
        return new JobState(
                next,
                by,
                serial,
                position,
                at,
                ended.attempts(),
                ended.failures(),
                ended.crashes(),
                failure,
                ended.departures());
    }
}
