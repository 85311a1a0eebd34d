package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.frame.CallName;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** This member's unfinished jobs of one queue. Only the oldest job of each key is eligible to be sent. */
final class JobBacklog {

    /** The unfinished jobs of a key, oldest first. */
    static final class Line {
        private final Object key;
        private final Set<OpenJob> jobs = new LinkedHashSet<>(2);

        private Line(Object key) {
            this.key = key;
        }
    }

    final CallName name;

    /** The eligible jobs that have had no attempt, oldest first. */
    final TreeSet<OpenJob> fresh = new TreeSet<>(OpenJob.BY_ID);

    /** The jobs whose backoff has ended, oldest first. */
    final TreeSet<OpenJob> retries = new TreeSet<>(OpenJob.BY_ID);

    private final Map<Object, Line> byKey = new HashMap<>();
    private int size;

    /** The last time that a job succeeded. */
    long succeededAt;

    /** The last time that the queue had a worker. */
    long servedAt;

    boolean isStarved;

    JobBacklog(CallName name, long now) {
        this.name = name;
        this.succeededAt = now;
        this.servedAt = now;
    }

    boolean isEmpty() {
        return size == 0;
    }

    void add(OpenJob job) {
        size++;
        Object key = job.submit.key();
        if (key != null) {
            Line line = byKey.computeIfAbsent(key, Line::new);
            job.line = line;
            line.jobs.add(job);
            if (line.jobs.size() > 1) {
                return;
            }
        }
        fresh.add(job);
    }

    /** Returns the set in which an eligible job waits for a worker. */
    Set<OpenJob> waitingWith(OpenJob job) {
        return job.attempts == 0 ? fresh : retries;
    }

    /** Removes a job that has ended, and makes the next job of its key eligible. */
    void remove(OpenJob job) {
        size--;
        Line line = job.line;
        if (line == null) {
            return;
        }
        boolean wasOldest = line.jobs.iterator().next() == job;
        line.jobs.remove(job);
        if (line.jobs.isEmpty()) {
            byKey.remove(line.key);
        } else if (wasOldest) {
            fresh.add(line.jobs.iterator().next());
        }
    }
}
