package dev.grapevine.protocol.jobs;

import java.util.TreeSet;

/** The due jobs that share an owner, a queue and a group. Each lane has its own window, so none waits for another. */
final class JobLane {

    /** The group of the jobs that may crash their worker. Other groups are a bulk, or 0 for the single jobs. */
    static final long SUSPECTS = -1;

    /** The group of the suspects that one more crash makes dead letters. */
    static final long SOLITARY = -3;

    /** The group of the jobs whose state says that they are running. */
    static final long RUNNING = -2;

    /** The group of the {@linkplain JobEntry#isPlaceholder placeholders}. */
    static final long PLACEHOLDERS = Long.MAX_VALUE;

    record Key(QueueIndex queue, long group) {}

    final JobOwner owner;
    final Key key;
    final TreeSet<JobEntry> due = new TreeSet<>(JobEntry.BY_TIME);

    /** The jobs that this member may be able to start; empty in the lanes of other owners. */
    final TreeSet<JobEntry> candidates = new TreeSet<>(JobEntry.BY_TIME);

    /** The number of jobs that this member has submitted. */
    int inFlight;

    /** When the lane was created or released, or a job last left it, which shows that another member is at work. */
    long changedAt;

    /** Whether this member has begun to adopt the lane. */
    boolean isAdopting;

    /** The number of adopted jobs that this member has counted a crash for. */
    int suspected;

    JobLane(JobOwner owner, Key key, long now) {
        this.owner = owner;
        this.key = key;
        this.changedAt = now;
    }

    /** Returns whether its jobs are marked as running before they start. */
    boolean hasSuspects() {
        return key.group == SUSPECTS || key.group == SOLITARY;
    }

    void endAdoption() {
        isAdopting = false;
        suspected = 0;
    }
}
