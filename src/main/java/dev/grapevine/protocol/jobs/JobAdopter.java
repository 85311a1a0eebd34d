package dev.grapevine.protocol.jobs;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.Time;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Adopts the due jobs of members that have left or were lost. Each member waits according to its rank for that owner, so
 * the first one that is ready, and of this version, gets them. Two that adopt together agree before either starts a job.
 */
final class JobAdopter {

    private static final long SECOND = 1_000_000_000L;

    /** Longer than a new member can take to appear in the view, and than a worker takes to claim its running jobs. */
    private static final long ABSENCE_NANOS = 5 * SECOND;

    /** With {@code expectedMembers}, a minority leaves the jobs to the majority for this long. */
    private static final long MINORITY_NANOS = 300 * SECOND;

    /** How long a member that may be stale waits for the one that knows which jobs are done. */
    private static final long STALE_NANOS = 60 * SECOND;

    /** How long a release that is not renewed protects its owner's running jobs. */
    private static final long RELEASE_NANOS = 10 * SECOND;

    /** How long it protects all of them among the last members, which have only the drain timeout. */
    private static final long LAST_RELEASE_NANOS = 3 * SECOND;

    private static final long RANK_NANOS = 2 * SECOND;

    /** The number of jobs at the head of a lane that a lost owner may have been running. */
    private static final int SUSPECTS_PER_LANE = 256;

    private static final int MIN_KEPT = 32;
    private static final int JOBS_PER_AGREEMENT = 4_096;

    private final JobIndex index;
    private final JobTable table;
    private final FailureRecorder failures;
    private final Predicate<String> isOpen;
    private final JobEffects out;
    private final long startedAt;

    private int budget = JOBS_PER_AGREEMENT;

    JobAdopter(JobIndex index, JobTable table, FailureRecorder failures, Predicate<String> isOpen, JobEffects out) {
        this.index = index;
        this.table = table;
        this.failures = failures;
        this.isOpen = isOpen;
        this.out = out;
        this.startedAt = index.now().nanos();
    }

    /**
     * Adopts what is due, and returns the nanoseconds until more is, or {@code Long.MAX_VALUE}.
     *
     * @param isLast whether all members are stopping, so that each works on its own jobs despite its release
     */
    long advance(JobCore.Context context, boolean isLast) {
        long next = Long.MAX_VALUE;
        List<JobOwner> gone = index.ownersWithLanes().stream()
                .filter(owner -> owner.isGone() && !owner.origin.equals(index.self))
                .toList();
        if (!gone.isEmpty() && context.mayBeStale() && index.now().nanos() - startedAt < STALE_NANOS) {
            return startedAt + STALE_NANOS - index.now().nanos();
        }
        for (JobOwner owner : gone) {
            long rank = rank(owner.origin);
            for (JobLane lane : List.copyOf(owner.lanes.values())) {
                long wait = untilAdoption(lane, rank, context.isMinority(), isLast);
                if (wait > 0) {
                    next = Math.min(next, wait);
                } else if (budget > 0) {
                    adopt(lane, owner.releasedAt != null || context.hasLeft().test(owner.origin));
                }
            }
        }
        return next;
    }

    /**
     * Takes a share of the other last members' backlog for an idle worker, because they can no longer send it jobs. Each
     * job has one possible taker, and the first quarter of a lane stays with its owner, which may be starting it.
     */
    void share(Predicate<CallName> isIdle) {
        List<Origin> takers = index.owners().stream()
                .filter(owner ->
                        owner.releasedAt != null && index.now().nanos() - owner.releasedAt < LAST_RELEASE_NANOS)
                .map(owner -> owner.origin)
                .toList();
        index.ownersWithLanes().stream()
                .flatMap(owner -> owner.lanes.values().stream())
                .filter(lane -> lane.key.group() != JobLane.RUNNING
                        && !lane.hasSuspects()
                        && takers.contains(lane.owner.origin)
                        && isIdle.test(lane.key.queue().name))
                .flatMap(lane -> lane.due.stream().skip(Math.max(MIN_KEPT, lane.due.size() / 4)))
                .filter(entry -> !entry.isOrdered()
                        && Collections.max(
                                        takers,
                                        Comparator.comparingLong(
                                                taker -> JobIds.mix(entry.state.serial() ^ JobIds.hash(taker))))
                                .equals(index.self))
                .limit(JOBS_PER_AGREEMENT)
                .toList()
                .forEach(entry -> table.update(entry, entry.state.with(JobState.Phase.QUEUED, index.self)));
    }

    private long rank(Origin owner) {
        long mine = score(owner, index.self);
        return index.members().stream()
                .filter(member -> !member.equals(owner) && score(owner, member) > mine)
                .count();
    }

    private static long score(Origin owner, Origin member) {
        return JobIds.mix(JobIds.hash(owner) ^ JobIds.hash(member));
    }

    private long untilAdoption(JobLane lane, long rank, boolean isMinority, boolean isLast) {
        JobOwner owner = lane.owner;
        long orphanedAt;
        if (owner.releasedAt != null && isLast) {
            orphanedAt = owner.releasedAt + LAST_RELEASE_NANOS;
        } else if (owner.releasedAt != null) {
            orphanedAt = lane.key.group() == JobLane.RUNNING ? owner.releasedAt + RELEASE_NANOS : lane.changedAt;
        } else {
            orphanedAt =
                    Objects.requireNonNull(owner.absentSince).nanos() + (isMinority ? MINORITY_NANOS : ABSENCE_NANOS);
        }
        long now = index.now().nanos();
        // A member that has opened the queue goes first, because it has the subscribers of its dead letters.
        long turn =
                lane.isAdopting ? 0 : rank + (isOpen.test(lane.key.queue().name.name()) ? 0 : 2);
        return Math.max(orphanedAt - now, lane.changedAt - now) + turn * RANK_NANOS;
    }

    private void adopt(JobLane lane, boolean hasLeft) {
        JobOwner owner = lane.owner;
        if (owner.releasedAt == null && !owner.isReported) {
            owner.isReported = true;
            out.adopting(owner.origin, owner.jobs);
        }
        if (budget == JOBS_PER_AGREEMENT) {
            out.afterAgreement(() -> budget = JOBS_PER_AGREEMENT);
        }
        for (; budget > 0 && !lane.due.isEmpty(); budget--) {
            JobEntry entry = lane.due.first();
            if (entry.state.isRunning()) {
                failures.record(entry, entry.state.attempts() + 1, hasLeft ? Cause.ABANDONED : Cause.RESPONDER_LOST);
            } else if (!hasLeft && mayHaveRun(entry, lane)) {
                lane.suspected++;
                failures.record(entry, entry.state.attempts(), Cause.RESPONDER_LOST);
            } else {
                table.update(entry, entry.state.with(JobState.Phase.QUEUED, index.self));
            }
            lane.isAdopting = true;
        }
    }

    /** An owner that is also the worker takes with it the knowledge of what it ran. Suspects are marked before they run. */
    private boolean mayHaveRun(JobEntry entry, JobLane lane) {
        Time lostAt = lane.owner.absentSince;
        return lostAt != null
                && !lane.hasSuspects()
                && lane.suspected < SUSPECTS_PER_LANE
                && entry.state.time() <= lostAt.wallMillis()
                && !entry.queue.isBlocked(entry);
    }
}
