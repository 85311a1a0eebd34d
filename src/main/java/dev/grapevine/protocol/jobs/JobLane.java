package dev.grapevine.protocol.jobs;

import java.util.TreeSet;

/** The due jobs that share an owner, a queue and a group. Each lane has its own window, so none waits for another. */
final class JobLane {

    /**
     * The group of the jobs whose state says that they are running. Other groups are a bulk, 0 for the single jobs, or for
     * those that may crash their worker, their negated {@linkplain JobEntry#concurrency concurrency}.
     */
    static final long RUNNING = Long.MIN_VALUE;

    /** The group of the {@linkplain JobEntry#isPlaceholder placeholders}. */
    static final long PLACEHOLDERS = Long.MAX_VALUE;

    record Key(QueueIndex queue, long group) {}

    final JobOwner owner;
    final Key key;
    final TreeSet<JobEntry> due = new TreeSet<>(JobEntry.BY_TIME);

    /** The number of jobs that this member has submitted. */
    int inFlight;

    /** When the lane was created or released, or a job last left it, which shows that another member is at work. */
    long changedAt;

    /** Whether this member has begun to adopt the lane. */
    boolean isAdopting;

    /** The number of running jobs that this member has adopted. */
    int interrupted;

    JobLane(JobOwner owner, Key key, long now) {
        this.owner = owner;
        this.key = key;
        this.changedAt = now;
    }

    /** Returns whether its jobs are marked as running before they start. */
    boolean hasSuspects() {
        return key.group < 0 && key.group != RUNNING;
    }

    void endAdoption() {
        isAdopting = false;
        interrupted = 0;
    }
}
