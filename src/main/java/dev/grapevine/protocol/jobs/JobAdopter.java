package dev.grapevine.protocol.jobs;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.CallEvent.SessionEnded;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Adopts the due jobs of members that have left or were lost. Each member waits according to its rank for that owner, so
 * the first one that is ready, and of this version, gets them. Two that adopt together agree before either starts a job.
 *
 * <p>A leaving owner withdraws its waiting attempts, marks the others as running, and renews its release every second.
 * Its running jobs are adopted only when the release is 10 s old. If all remaining members have released their jobs and
 * have no storage, each adopts those whose release is 3 s old. Jobs that are not due stay where they are, so delayed
 * jobs cost a deploy nothing.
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

    /** Assumed for an owner that this member never met. If it were too low, a crashing job would escape its count. */
    private static final int UNKNOWN_CONCURRENCY = 256;

    private static final int MAX_FORMER_PEERS = 256;
    private static final int MIN_KEPT = 32;
    private static final int JOBS_PER_AGREEMENT = 4_096;

    private final JobIndex index;
    private final JobTable table;
    private final FailureRecorder failures;
    private final Predicate<String> isOpen;
    private final JobEffects out;
    private final long startedAt;

    /** The workers and marks of the peers whose sessions ended last. */
    private final Map<Origin, SessionEnded> formerPeers = new LinkedHashMap<>();

    private int budget = JOBS_PER_AGREEMENT;

    JobAdopter(JobIndex index, JobTable table, FailureRecorder failures, Predicate<String> isOpen, JobEffects out) {
        this.index = index;
        this.table = table;
        this.failures = failures;
        this.isOpen = isOpen;
        this.out = out;
        this.startedAt = index.now().nanos();
    }

    void sessionEnded(SessionEnded ended) {
        BoundedMaps.putLast(formerPeers, ended.peer(), ended, MAX_FORMER_PEERS);
    }

    /**
     * Adopts what is due, and returns the nanoseconds until more is, or {@code Long.MAX_VALUE}.
     *
     * @param isLast whether all members are stopping, so that each works on its own jobs despite its release
     */
    long advance(JobCore.Context context, boolean isLast) {
        long next = Long.MAX_VALUE;
        for (JobOwner owner : index.goneOwners()) {
            if (owner.origin.equals(index.self)) {
                continue;
            } else if (context.mayBeStale() && index.now().nanos() - startedAt < STALE_NANOS) {
                return startedAt + STALE_NANOS - index.now().nanos();
            }
            long rank = rank(owner.origin, isLast ? lastMembers() : index.members());
            for (JobLane lane : List.copyOf(owner.lanes.values())) {
                long wait = untilAdoption(lane, rank + (defersToWitness(lane) ? 1 : 0), context.isMinority(), isLast);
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
        List<Origin> takers = lastMembers();
        index.ownersWithLanes().stream()
                .flatMap(owner -> owner.lanes.values().stream())
                .filter(lane -> isShareable(lane, takers) && isIdle.test(lane.key.queue().name))
                .flatMap(lane -> lane.due.stream().skip(Math.max(MIN_KEPT, lane.due.size() / 4)))
                .filter(entry -> !entry.isOrdered()
                        && Collections.max(
                                        takers,
                                        Comparator.comparingLong(
                                                taker -> Hashes.splitMix(entry.state.serial() ^ JobIds.hash(taker))))
                                .equals(index.self))
                .limit(JOBS_PER_AGREEMENT)
                .toList()
                .forEach(entry -> table.update(entry, entry.state.with(JobState.Phase.QUEUED, index.self)));
    }

    /** Members that have left are missing from the view, and from agreements. Only their releases show them at work. */
    private List<Origin> lastMembers() {
        return index.owners().stream()
                .filter(owner ->
                        owner.releasedAt != null && index.now().nanos() - owner.releasedAt < LAST_RELEASE_NANOS)
                .map(owner -> owner.origin)
                .toList();
    }

    private static boolean isShareable(JobLane lane, List<Origin> takers) {
        return lane.key.group() != JobLane.RUNNING && !lane.hasSuspects() && takers.contains(lane.owner.origin);
    }

    /** A newcomer must suspect all jobs of a lost owner, whereas a member from their time knows the owner's workers. */
    private boolean defersToWitness(JobLane lane) {
        JobOwner owner = lane.owner;
        boolean isStranger = owner.releasedAt == null
                && !formerPeers.containsKey(owner.origin)
                && Objects.requireNonNull(owner.absentSince).nanos() - startedAt < RANK_NANOS;
        return isStranger
                && !lane.due.isEmpty()
                && index.members().stream()
                        .anyMatch(member -> member.epoch() < Math.min(index.self.epoch(), lane.due.last().time));
    }

    private long rank(Origin owner, Collection<Origin> adopters) {
        long mine = score(owner, index.self);
        return adopters.stream()
                .filter(member -> !member.equals(owner) && score(owner, member) > mine)
                .count();
    }

    private static long score(Origin owner, Origin member) {
        return Hashes.splitMix(JobIds.hash(owner) ^ JobIds.hash(member));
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
        QueueIndex queue = lane.key.queue();
        SessionEnded former = formerPeers.get(owner.origin);
        int concurrency =
                former == null ? UNKNOWN_CONCURRENCY : former.workers().getOrDefault(queue.name, 0);
        Set<Long> marks = former == null || hasLeft ? Set.of() : former.marks();
        Set<Long> suspects = hasLeft || !marks.isEmpty()
                ? marks
                : owner.suspects.computeIfAbsent(queue.name, name -> suspects(owner, queue, concurrency));
        Cause loss = hasLeft ? Cause.ABANDONED : Cause.RESPONDER_LOST;
        for (; budget > 0 && !lane.due.isEmpty(); budget--) {
            JobEntry entry = lane.due.first();
            if (entry.state.isRunning()) {
                boolean mayHaveRun = lane.interrupted++ < concurrency || marks.contains(entry.state.serial());
                failures.record(entry, entry.state.attempts() + 1, mayHaveRun ? loss : Cause.DISPLACED);
            } else if (suspects.contains(entry.state.serial())) {
                failures.record(entry, entry.state.attempts(), loss);
            } else {
                table.update(entry, entry.state.with(JobState.Phase.QUEUED, index.self));
            }
            lane.isAdopting = true;
        }
    }

    /**
     * Estimates which queued jobs a lost owner's own worker was running, if it has sent no marks. Other workers have
     * claimed theirs, so these are the oldest that remain, from each lane in turn.
     */
    private static Set<Long> suspects(JobOwner owner, QueueIndex queue, int concurrency) {
        long lostAt = Objects.requireNonNull(owner.absentSince).wallMillis();
        long free = concurrency;
        Queue<Iterator<JobEntry>> turns = new ArrayDeque<>();
        for (JobLane lane : queue.lanes) {
            if (lane.owner == owner && lane.key.group() == JobLane.RUNNING) {
                // Earlier suspects are marked while they wait for capacity, and must not shield the job that has it.
                free -= lane.due.stream()
                        .filter(entry -> entry.concurrency() == JobPolicy.UNLIMITED)
                        .count();
            } else if (lane.owner == owner && !lane.hasSuspects()) {
                turns.add(lane.due.stream()
                        .filter(entry ->
                                entry.state.time() <= lostAt && !entry.isPlaceholder && !queue.isBlocked(entry))
                        .iterator());
            }
        }
        Set<Long> serials = new HashSet<>();
        while (serials.size() < free && !turns.isEmpty()) {
            Iterator<JobEntry> lane = turns.remove();
            if (lane.hasNext()) {
                serials.add(lane.next().state.serial());
                turns.add(lane);
            }
        }
        return serials;
    }
}
