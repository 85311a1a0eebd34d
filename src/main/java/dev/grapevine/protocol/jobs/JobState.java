package dev.grapevine.protocol.jobs;

import dev.grapevine.membership.Origin;
import org.jspecify.annotations.Nullable;

/**
 * What has happened to a job since it was enqueued, stored under a key of its own. Most jobs end without one.
 *
 * @param owner the only member that starts attempts
 * @param serial that of the job; the state of an earlier job with the same id does not apply
 * @param position a Lamport timestamp, which orders the jobs of a key; 0 while a delayed job has no place in that order
 * @param time in wall-clock milliseconds: when the job is due, or 0 for immediately; for a dead letter, when it failed
 * @param attempts the number of attempts that have ended
 * @param crashes how many members in a row were lost while they were, or may have been, running the job
 * @param error the last failure of a dead letter; otherwise empty
 */
record JobState(
        Phase phase, Origin owner, long serial, long position, long time, int attempts, int crashes, String error) {

    enum Phase {
        /** Delayed, waiting, or in an attempt that is not recorded. */
        QUEUED(0),
        /** In an attempt that the others must know of: its owner is leaving or has changed, or it may crash. */
        RUNNING(1),
        DEAD(2);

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
        return new JobState(next, by, serial, position, time, attempts, crashes, "");
    }

    JobState withPosition(long place) {
        return new JobState(phase, owner, serial, place, time, attempts, crashes, error);
    }

    JobState queued(Origin by, long dueAt, int ended, int crashed) {
        return new JobState(Phase.QUEUED, by, serial, position, dueAt, ended, crashed, "");
    }

    JobState dead(Origin by, long now, int ended, String failure) {
        return new JobState(Phase.DEAD, by, serial, position, now, ended, 0, failure);
    }
}
