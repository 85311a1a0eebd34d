package dev.grapevine.protocol.jobs;

import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.JobLanes;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.stream.Stream;

/** The counts of one queue, and the order of its jobs by key, whichever members own them. */
final class QueueIndex {

    final CallName name;
    final Set<JobLane> lanes = new LinkedHashSet<>();
    final Set<JobEntry> dead = new LinkedHashSet<>();

    private final JobLanes<JobEntry> lines = new JobLanes<>(entry -> entry.orderKey, JobEntry.BY_POSITION);

    /** Those of the lines that are marked as running. More than one contend for their key. */
    private final JobLanes<JobEntry> marked = new JobLanes<>(entry -> entry.orderKey, JobEntry.BY_POSITION);

    /** The highest position of a job that may have started, for each key with a line. */
    private final Map<Long, Long> lastPositions = new HashMap<>();

    private long waiting;
    private long delayed;
    private long retrying;
    private long failing;
    private long bytes;

    QueueIndex(String name) {
        this.name = new CallName(true, name);
    }

    /** Adds a job to the counts with 1, or subtracts it with -1. */
    void count(JobEntry entry, int sign) {
        if (entry.isPlaceholder) {
            return;
        }
        bytes += sign * entry.size();
        failing += !entry.state.isDead() && entry.state.failures() >= 3 ? sign : 0;
        if (entry.state.isDead() && sign > 0) {
            dead.add(entry);
        } else if (entry.state.isDead()) {
            dead.remove(entry);
        } else if (entry.lane != null) {
            waiting += sign;
        } else if (entry.state.attempts() == 0 && entry.state.crashes() == 0) {
            delayed += sign;
        } else {
            retrying += sign;
        }
    }

    boolean isEmpty() {
        return bytes == 0 && lines.isEmpty();
    }

    void enterLine(JobEntry entry) {
        if (entry.isOrdered()) {
            lines.add(entry);
            if (entry.state.isRunning()) {
                marked.add(entry);
            }
            if (entry.state.phase() != JobState.Phase.PENDING) {
                lastPositions.merge(entry.orderKey, entry.state.position(), Math::max);
            }
        }
    }

    /** Returns the jobs of the key that may then proceed: the first, and the marked ones, which may have to give way. */
    List<JobEntry> leaveLine(JobEntry entry) {
        if (!entry.isOrdered()) {
            return List.of();
        }
        lines.remove(entry);
        marked.remove(entry);
        NavigableSet<JobEntry> line = lines.laneOf(entry);
        if (line.isEmpty()) {
            lastPositions.remove(entry.orderKey);
            return List.of();
        }
        return Stream.concat(Stream.of(line.first()), marked.laneOf(entry).stream())
                .toList();
    }

    /** Returns whether another job of the key is marked as running. */
    boolean isContended(JobEntry entry) {
        return entry.isOrdered() && marked.laneOf(entry).size() > (entry.state.isRunning() ? 1 : 0);
    }

    boolean isBlocked(JobEntry entry) {
        return entry.isOrdered() && lines.laneOf(entry).lower(entry) != null;
    }

    /** Returns whether a placeholder's job is still in the line, because it is stored or its attempt is in flight. */
    boolean awaitsItsJob(JobEntry entry) {
        return entry.isPlaceholder
                && Stream.of(
                                lines.laneOf(entry).lower(entry),
                                lines.laneOf(entry).higher(entry))
                        .anyMatch(job -> job != null && job.state.serial() == entry.state.serial());
    }

    /** Returns the position after which a new job of a key must be. */
    long lastPosition(long orderKey) {
        return lastPositions.getOrDefault(orderKey, 0L);
    }

    JobCounts counts() {
        long since = waiting == 0 ? 0 : Long.MAX_VALUE;
        for (JobLane lane : lanes) {
            JobEntry oldest = lane.key.group() == JobLane.PLACEHOLDERS ? null : lane.due.first();
            while (oldest != null && oldest.isPlaceholder) {
                oldest = lane.due.higher(oldest);
            }
            since = oldest == null ? since : Math.min(since, oldest.time);
        }
        return new JobCounts(name.name(), waiting, delayed, retrying, failing, dead.size(), bytes, since);
    }
}
