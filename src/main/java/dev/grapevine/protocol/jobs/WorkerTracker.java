package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows the attempts that this member's workers run, so that they are not repeated when their owner goes. The worker
 * then claims the job and records its result.
 */
final class WorkerTracker {

    /** How long the owner has to remove a job that is done, until its worker does. */
    private static final long REMOVAL_NANOS = 250_000_000L;

    /** A run of this length is worth a write, and is no longer merely prefetched. */
    private static final long LONG_NANOS = 200_000_000L;

    /** Listing a shorter run would add much to the cost of its job. */
    private static final long LISTED_NANOS = 1_000_000_000L;

    private static final int MAX_LISTED = 1_024;

    private record Run(Bytes key, long serial, int attempt, long startedAt, long wallMillis) {}

    private record Done(Run run, long removeAt) {}

    private final JobIndex index;
    private final JobTable table;
    private final FailureRecorder failures;
    private final JobEffects out;

    private final Map<Long, Run> executions = new LinkedHashMap<>();

    /** The number of runs per serial that have not ended, or whose job is about to be removed. */
    private final Map<Long, Integer> serials = new HashMap<>();

    private final ArrayDeque<Done> done = new ArrayDeque<>();

    private boolean wasLastRunShort;
    private long markedAt;

    WorkerTracker(JobIndex index, JobTable table, FailureRecorder failures, JobEffects out) {
        this.index = index;
        this.table = table;
        this.failures = failures;
        this.out = out;
        this.markedAt = index.now().nanos();
    }

    boolean isRunning(JobEntry entry) {
        return !serials.isEmpty() && serials.containsKey(entry.state.serial());
    }

    Map<String, Long> running() {
        return executions.values().stream()
                .collect(Collectors.groupingBy(run -> JobFormat.queueOf(run.key), TreeMap::new, Collectors.counting()));
    }

    Map<String, Long> longRuns(Time now) {
        return executions.values().stream()
                .takeWhile(run -> now.nanos() - run.startedAt >= LISTED_NANOS)
                .limit(MAX_LISTED)
                .collect(Collectors.toMap(
                        run -> run.serial + "/" + run.attempt, Run::wallMillis, Math::min, TreeMap::new));
    }

    void started(long execution, Bytes key, long serial, int attempt) {
        Run run = new Run(key, serial, attempt, index.now().nanos(), index.now().wallMillis());
        executions.put(execution, run);
        serials.merge(serial, 1, Integer::sum);
        if (!wasLastRunShort) {
            mark(run);
        }
    }

    /** Marks the runs that have become long, and returns the nanoseconds until the next check. */
    long markLongRuns() {
        long now = index.now().nanos();
        JobOwner self = executions.isEmpty() ? null : index.findOwner(index.self);
        if (self == null || self.lanes.size() < 2) {
            return Long.MAX_VALUE;
        } else if (now - markedAt >= LONG_NANOS) {
            markedAt = now;
            executions.values().stream().takeWhile(this::isLong).forEach(this::mark);
        }
        return markedAt + LONG_NANOS - now;
    }

    private boolean isLong(Run run) {
        return index.now().nanos() - run.startedAt >= LONG_NANOS;
    }

    /** An adopter can tell which jobs of one lane this member was running, but not how several lanes shared its worker. */
    private void mark(Run run) {
        JobEntry entry = index.get(run.key, run.serial);
        if (entry != null && isUnmarkedOwnAttempt(entry, run) && sharesWorkerWithOtherLane(entry)) {
            table.update(entry, entry.state.with(JobState.Phase.RUNNING, index.self));
        }
    }

    private boolean isUnmarkedOwnAttempt(JobEntry entry, Run run) {
        return entry.call != 0
                && index.isMine(entry)
                && !entry.state.isRunning()
                && entry.state.attempts() < run.attempt;
    }

    private boolean sharesWorkerWithOtherLane(JobEntry entry) {
        return entry.queue.lanes.stream()
                .anyMatch(lane -> lane != entry.lane
                        && lane.key.group() != JobLane.RUNNING
                        && lane.owner.origin.equals(index.self));
    }

    /** Takes over the running jobs of owners that are gone, and marks this member's own once it has left. */
    void claim() {
        if (executions.isEmpty() || index.goneOwners().isEmpty()) {
            return;
        }
        for (Run run : executions.values()) {
            JobEntry entry = index.get(run.key, run.serial);
            if (entry != null && isOrphanedAttempt(entry, run)) {
                table.update(entry, entry.state.with(JobState.Phase.RUNNING, index.self));
            }
        }
    }

    private boolean isOrphanedAttempt(JobEntry entry, Run run) {
        return entry.lane != null
                && entry.lane.owner.isGone()
                && !(index.isMine(entry) && entry.state.isRunning())
                && entry.state.attempts() < run.attempt;
    }

    /**
     * Handles the end of a run, and returns its job if that remains.
     *
     * @param isReleasing whether this member has cancelled its attempts, which hides their failures from it as the owner
     */
    @Nullable JobEntry ended(long execution, Status status, String error, boolean isReleasing) {
        Run run = executions.remove(execution);
        if (run == null) {
            return null;
        }
        wasLastRunShort = !isLong(run);
        JobEntry entry = index.get(run.key, run.serial);
        boolean isMine = entry != null && index.isMine(entry);
        if (status == Status.COMPLETED && !isMine) {
            done.add(new Done(run, index.now().nanos() + REMOVAL_NANOS));
            return null;
        }
        release(run);
        if (entry == null || !isMine || entry.isPlaceholder) {
            return entry;
        } else if (status == Status.COMPLETED) {
            if (entry.call == 0) { // otherwise the reply follows
                out.succeeded(entry.queue.name.name(), index.now().wallMillis() - entry.time);
                table.remove(entry);
            }
            return null;
        } else if (mustRecordResult(entry, run, isReleasing)) {
            record(entry, run, status, error);
        }
        return entry;
    }

    private static boolean mustRecordResult(JobEntry entry, Run run, boolean isReleasing) {
        return entry.state.attempts() < run.attempt && (entry.call == 0 || isReleasing);
    }

    private void record(JobEntry entry, Run run, Status status, String error) {
        Cause cause = Cause.of(status);
        if (cause != Cause.ABANDONED || entry.call == 0) {
            int attempts = status == Status.BUSY ? entry.state.attempts() : run.attempt;
            failures.record(
                    entry,
                    attempts,
                    cause,
                    index.self,
                    cause == Cause.TIMED_OUT ? "The job timed out (QueueOptions.withTimeout)" : error);
        }
    }

    private void release(Run run) {
        serials.computeIfPresent(run.serial, (serial, runs) -> runs == 1 ? null : runs - 1);
    }

    /** Removes the jobs that are done and still stored, and returns the nanoseconds until the next check. */
    long removeDone(boolean isFinal) {
        long now = index.now().nanos();
        while (!done.isEmpty() && (isFinal || done.element().removeAt - now <= 0)) {
            Run run = done.remove().run;
            release(run);
            JobEntry entry = index.get(run.key, run.serial);
            if (entry != null) {
                table.remove(entry);
            }
        }
        return done.isEmpty() ? Long.MAX_VALUE : REMOVAL_NANOS;
    }
}
