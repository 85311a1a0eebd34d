package dev.grapevine.protocol.jobs;

import dev.grapevine.protocol.frame.CallName;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The counts of one queue, and the order of its jobs by key, whichever members own them. */
final class QueueIndex {

    /** The jobs of one key. */
    private static final class Line {
        private final TreeSet<JobEntry> jobs = new TreeSet<>(JobEntry.BY_POSITION);

        /** Those that are marked as running. More than one contend for the key. */
        private List<JobEntry> marked = List.of();

        /** The highest position of a job that may have started. */
        private long lastPosition;
    }

    final CallName name;
    final Set<JobLane> lanes = new LinkedHashSet<>();
    final Set<JobEntry> dead = new LinkedHashSet<>();

    private final Map<Long, Line> lines = new HashMap<>();

    private long waiting;
    private long delayed;
    private long retrying;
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
            Line line = lines.computeIfAbsent(entry.orderKey, key -> new Line());
            line.jobs.add(entry);
            if (entry.state.isRunning()) {
                line.marked =
                        Stream.concat(line.marked.stream(), Stream.of(entry)).toList();
            }
            if (entry.state.phase() != JobState.Phase.PENDING) {
                line.lastPosition = Math.max(line.lastPosition, entry.state.position());
            }
        }
    }

    /** Returns the jobs of the key that may then proceed: the first, and the marked ones, which may have to give way. */
    List<JobEntry> leaveLine(JobEntry entry) {
        Line line = entry.isOrdered() ? lines.get(entry.orderKey) : null;
        if (line == null) {
            return List.of();
        }
        if (line.jobs.remove(entry) && line.jobs.isEmpty()) {
            lines.remove(entry.orderKey);
            return List.of();
        }
        if (line.marked.isEmpty()) {
            return List.of(line.jobs.first());
        }
        line.marked = line.marked.stream().filter(other -> other != entry).toList();
        return Stream.concat(Stream.of(line.jobs.first()), line.marked.stream()).toList();
    }

    /** Returns whether another job of the key is marked as running. */
    boolean isContended(JobEntry entry) {
        return entry.isOrdered()
                && Objects.requireNonNull(lines.get(entry.orderKey)).marked.size() > (entry.state.isRunning() ? 1 : 0);
    }

    boolean isBlocked(JobEntry entry) {
        return entry.isOrdered()
                && Objects.requireNonNull(lines.get(entry.orderKey)).jobs.first() != entry;
    }

    /** Returns whether a placeholder's job is still in the line, because it is stored or its attempt is in flight. */
    boolean awaitsItsJob(JobEntry entry) {
        TreeSet<JobEntry> jobs = entry.isPlaceholder && entry.isOrdered()
                ? Objects.requireNonNull(lines.get(entry.orderKey)).jobs
                : null;
        return jobs != null
                && Stream.of(jobs.lower(entry), jobs.higher(entry))
                        .anyMatch(job -> job != null && job.state.serial() == entry.state.serial());
    }

    /** Returns the position after which a new job of a key must be. */
    long lastPosition(long orderKey) {
        Line line = lines.get(orderKey);
        return line == null ? 0 : line.lastPosition;
    }

    JobCounts counts() {
        long since = lanes.stream()
                .filter(lane -> lane.key.group() != JobLane.PLACEHOLDERS)
                .flatMap(lane ->
                        lane.due.stream().filter(entry -> !entry.isPlaceholder).limit(1))
                .mapToLong(entry -> entry.time)
                .min()
                .orElse(0);
        return new JobCounts(name.name(), waiting, delayed, retrying, dead.size(), bytes, since);
    }
}
