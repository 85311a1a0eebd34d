package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.Time;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The protocol for enqueued jobs, as a pure, single-threaded state machine. A turn starts with {@link #begin}, takes any
 * commands and results, and ends with {@link #advance} and, once its writes are applied, {@link #written}.
 *
 * <p>The jobs and their owners are in the replicated store, which {@link JobIndex} mirrors. {@link AttemptScheduler}
 * owns the attempts that this member submits, and {@link WorkerTracker} those that its workers run.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Only {@link JobTable} writes the store, and it keeps the index in step.
 *   <li>A member starts only jobs that it owns, and none before it is ready.
 *   <li>A keyed job starts only while it has the lowest position of its key in this replica.
 * </ul>
 */
public final class JobCore {

    /** The maximum number of changes that a turn reads, and of timers that it fires. */
    private static final int BATCH = 8_192;

    private static final long MILLISECOND = 1_000_000;

    /** Also bounds how late a job is after the wall clock has jumped. */
    private static final long SWEEP_NANOS = 10_000 * MILLISECOND;

    /** The time for cancelled attempts to return, after which the rest are marked as running. */
    private static final long WITHDRAWAL_NANOS = 100 * MILLISECOND;

    private static final long RENEWAL_NANOS = 1_000 * MILLISECOND;

    /**
     * The situation of this member.
     *
     * @param members the present members
     * @param hasLeft tests whether a member has announced its leave, which precedes the release of its jobs
     * @param isReady whether its replica is complete, without which it starts and adopts nothing
     * @param isLeaving whether it has left or is stopping
     * @param isStoring whether its replica outlives it
     * @param isMinority whether the expected size of the cluster is set, and no majority is present
     * @param mayBeStale whether an absent member may have finished or cancelled jobs that this replica still holds
     */
    public record Context(
            Set<Origin> members,
            Predicate<Origin> hasLeft,
            boolean isReady,
            boolean isLeaving,
            boolean isStoring,
            boolean isMinority,
            boolean mayBeStale) {}

    private final JobIndex index;
    private final JobTable table;
    private final FailureRecorder failures;
    private final WorkerTracker workers;
    private final AttemptScheduler attempts;
    private final JobAdopter adopter;
    private final DeadLetterSweeper deadLetters;
    private final Predicate<CallName> hasWorker;
    private final JobEffects out;

    private Context context = new Context(Set.of(), member -> false, false, false, false, false, false);
    private long lastSerial;
    private long sweepAt;

    /** When this member stopped starting attempts, to leave its jobs to others or to its next start; otherwise null. */
    private @Nullable Long releasingSince;

    /**
     * Creates a core with an empty index.
     *
     * @param isOpen tests whether this member has opened a queue
     * @param hasWorker tests whether a queue has a worker; a turn must follow each change
     */
    public JobCore(
            Origin self,
            Predicate<String> isOpen,
            Predicate<CallName> hasWorker,
            RandomGenerator random,
            Time now,
            JobEffects out) {
        this.index = new JobIndex(self, this::attempts, now);
        this.table = new JobTable(index, out);
        this.failures = new FailureRecorder(index, table, random, out);
        this.workers = new WorkerTracker(index, table, failures, out);
        this.attempts = new AttemptScheduler(index, table, failures, workers::isRunning, hasWorker, out);
        this.adopter = new JobAdopter(index, table, failures, isOpen, out);
        this.deadLetters = new DeadLetterSweeper(index, table, out);
        this.hasWorker = hasWorker;
        this.out = out;
        this.sweepAt = now.nanos();
    }

    private AttemptScheduler attempts() {
        return attempts;
    }

    /** Returns the bytes of heap that a job counts against the limits. */
    public static long size(Bytes key, NewJob job) {
        return JobEntry.size(key, JobFormat.length(job), job.orderKey());
    }

    /** Begins a turn. Returns false if the store has more changes than one turn reads, which ends the turn. */
    @SuppressWarnings("ReferenceEquality") // the set is replaced when it changes
    public boolean begin(SortedTree<Siblings> store, Context current, Time now) {
        index.begin(now);
        if (current.members != index.members()) {
            index.members(current.members);
            deadLetters.membersChanged();
        }
        context = current;
        return table.read(store, BATCH);
    }

    /** Returns whether a turn has read or written this version of the store. Needs no turn. */
    public boolean hasSeen(SortedTree<Siblings> store) {
        return table.isAt(store);
    }

    /** Takes the version of the store that has the writes of this turn, and no others. */
    public void written(SortedTree<Siblings> store) {
        table.written(store);
    }

    /**
     * Stores a job, unless one with its id exists that is not a dead letter.
     *
     * @param replaced the serial of a job that the new one replaces in any case, or 0
     * @param wallMillis the time from which its delay counts; the turn may have begun before the job was offered
     */
    public void enqueue(Bytes key, NewJob job, long replaced, long wallMillis) {
        JobEntry existing = index.get(key);
        if (existing != null && existing.state.isDead()) {
            out.replaced(new DeadEntry(existing));
        }
        store(key, job, existing, replaced, wallMillis);
    }

    private void store(Bytes key, NewJob job, @Nullable JobEntry existing, long replaced, long wallMillis) {
        long serial = JobIds.unique(index.self, ++lastSerial);
        long position = index.nextPosition(key, job.orderKey(), job.delay());
        StoredJob stored = new StoredJob(index.self, serial, position, wallMillis, job);
        if (existing == null || existing.state.isDead() || existing.state.serial() == replaced) {
            holdKey(existing);
            table.add(key, stored);
        } else {
            table.addDuplicate(existing, stored);
        }
    }

    /** Removes a dead letter, or a job that is none, and returns whether there was one. */
    public boolean remove(Bytes key, boolean isDead) {
        JobEntry entry = index.get(key);
        if (entry == null || entry.state.isDead() != isDead) {
            return false;
        }
        holdKey(entry);
        table.remove(entry);
        return true;
    }

    /** Only its owner knows whether a job has started, so the others must be kept from starting the next of its key. */
    private void holdKey(@Nullable JobEntry entry) {
        if (entry != null && entry.isOrdered() && mayHaveStarted(entry)) {
            table.addPlaceholder(entry);
        }
    }

    private boolean mayHaveStarted(JobEntry entry) {
        return entry.state.phase() != JobState.Phase.PENDING && (!index.isMine(entry) || isActive(entry));
    }

    private boolean isActive(JobEntry entry) {
        return entry.call != 0 || workers.isRunning(entry) || entry.queue.awaitsItsJob(entry);
    }

    /** Enqueues a dead letter as a new job, which wins over its concurrent expiry. Returns whether there was one. */
    public boolean retry(Bytes key) {
        JobEntry entry = index.get(key);
        if (entry == null || !entry.state.isDead()) {
            return false;
        }
        NewJob job = entry.decode().job();
        job = new NewJob(
                true, 0, job.orderKey(), job.bulk(), job.policy(), job.retention(), job.headers(), job.payload());
        store(key, job, entry, 0, index.now().wallMillis());
        return true;
    }

    /** Makes a job due, and returns whether it was not. It keeps its owner, so no second member starts it. */
    public boolean runNow(Bytes key) {
        JobEntry entry = index.get(key);
        if (entry == null || entry.state.isDead() || entry.lane != null) {
            return false;
        }
        long position = entry.state.position();
        if (entry.state.phase() == JobState.Phase.PENDING) { // its position is its due time
            position = Math.min(position, index.nextPosition(key, entry.orderKey, 0));
        }
        table.update(entry, entry.state.dueAt(index.now().wallMillis(), position));
        return true;
    }

    public List<DeadEntry> deadLetters(String queue) {
        return index.deadLetters(queue);
    }

    /** Takes the result of an attempt that this member submitted; {@code error} describes a failure. */
    public void attemptEnded(CallEvent.Terminal result, String error) {
        attempts.ended(result, error);
    }

    /** Takes note that a local worker has received an attempt, from any member. */
    public void workerStarted(long execution, String queue, JobTag tag, int attempt) {
        workers.started(execution, JobFormat.key(queue, tag.id()), tag.serial(), attempt);
    }

    /** Takes the result of a local worker; {@code error} describes a failure. */
    public void workerEnded(long execution, CallMessage.Status status, String error) {
        JobEntry remaining = workers.ended(execution, status, error, releasingSince != null);
        if (remaining != null) {
            attempts.unblocked(remaining);
        }
    }

    /** Takes note of the workers that a peer had. Needs no turn. */
    public void sessionEnded(CallEvent.SessionEnded ended) {
        adopter.sessionEnded(ended);
    }

    /** Does what is due, and returns the nanoseconds until the next turn is needed, or {@code Long.MAX_VALUE}. */
    public long advance() {
        long next = workers.removeDone(context.isLeaving);
        if (!context.isReady) {
            return next;
        }
        index.promote(BATCH);
        boolean mayRelease = context.isLeaving && !isReleased(index.self);
        if (!context.isLeaving) {
            next = Math.min(next, deadLetters.advance(BATCH));
            sweep();
            workers.claim();
            next = Math.min(next, workers.markLongRuns());
            next = Math.min(next, Math.min(adopter.advance(context, false), untilTimer()));
            attempts.dispatch();
        } else {
            next = Math.min(next, canHandOver() ? release(false) : workOff());
            workers.claim();
        }
        attempts.agree(mayRelease && isReleased(index.self)); // the others may be stopping too
        return next;
    }

    /** Returns whether the jobs survive this member. */
    public boolean canHandOver() {
        return context.isStoring
                || context.members.stream().anyMatch(member -> !member.equals(index.self) && !isReleased(member));
    }

    private boolean isReleased(Origin member) {
        JobOwner owner = index.findOwner(member);
        return owner != null && owner.releasedAt != null;
    }

    private void sweep() {
        if (index.now().nanos() - sweepAt >= 0) {
            sweepAt = index.now().nanos() + SWEEP_NANOS;
            table.sweep();
        }
    }

    private long untilTimer() {
        long now = index.now().wallMillis();
        long next = Math.max(now, Math.min(index.nextTime(), now + SWEEP_NANOS / MILLISECOND));
        return table.isEmpty() && index.isEmpty() ? Long.MAX_VALUE : (next - now) * MILLISECOND;
    }

    /** The last members do what they can, because the jobs end with them. The release shows that this one is at work. */
    private long workOff() {
        releasingSince = null;
        if (index.ownersWithLanes().isEmpty()) {
            return Long.MAX_VALUE;
        }
        JobOwner self = index.findOwner(index.self);
        if (self == null || self.releasedAt == null || index.now().nanos() - self.releasedAt >= RENEWAL_NANOS) {
            boolean isRenewal = isReleased(index.self); // by then the last members know of each other
            table.release();
            if (isRenewal && self != null) {
                adopter.share(queue -> hasWorker.test(queue)
                        && self.lanes.keySet().stream()
                                .noneMatch(lane -> lane.queue().name.equals(queue) && lane.group() != JobLane.RUNNING));
            }
        }
        long next = adopter.advance(context, true);
        attempts.dispatch();
        return Math.min(next, RENEWAL_NANOS);
    }

    /** Withdraws the waiting attempts, marks the running ones, and then lets the others adopt the rest. */
    private long release(boolean isFinal) {
        long now = index.now().nanos();
        if (releasingSince == null) {
            releasingSince = now;
            attempts.inFlight().forEach(entry -> out.cancel(entry.call));
        }
        JobOwner self = index.findOwner(index.self);
        if (self == null || self.jobs == 0) {
            if (!isReleased(index.self) && !index.isEmpty()) {
                table.release(); // so that no other member counts on this one
            }
            return Long.MAX_VALUE;
        }
        boolean awaitsWithdrawals =
                !isFinal && !attempts.inFlight().isEmpty() && now - releasingSince < WITHDRAWAL_NANOS;
        if (awaitsWithdrawals) {
            return releasingSince + WITHDRAWAL_NANOS - now;
        }
        boolean isReleaseDue = self.releasedAt == null || now - self.releasedAt >= RENEWAL_NANOS || isFinal;
        if (isReleaseDue) {
            markRunning(self, isFinal);
            table.release();
        }
        return RENEWAL_NANOS;
    }

    private void markRunning(JobOwner self, boolean isFinal) {
        for (JobLane lane : List.copyOf(self.lanes.values())) {
            for (JobEntry entry : lane.key.group() == JobLane.RUNNING ? List.copyOf(lane.due) : List.<JobEntry>of()) {
                boolean isActive = isActive(entry);
                if (isFinal || !isActive) {
                    failures.record(entry, entry.state.attempts() + (isActive ? 1 : 0), Cause.STOPPED);
                }
            }
        }
        for (JobEntry attempt : isFinal ? List.<JobEntry>of() : List.copyOf(attempts.inFlight())) {
            JobEntry entry = index.get(attempt.key, attempt.state.serial());
            if (entry != null && entry.lane != null && index.isMine(entry) && !entry.state.isRunning()) {
                table.update(entry, entry.state.with(JobState.Phase.RUNNING, index.self));
            }
        }
    }

    /** Releases all jobs, in the last turn of a member that stops. */
    public void finish() {
        release(true);
    }

    /** Returns whether no attempt is in flight or about to be, and no other member's job may still fall to this one. */
    public boolean isIdle() {
        return attempts.isIdle()
                && (canHandOver()
                        || !context.isReady
                        || index.ownersWithLanes().stream()
                                .filter(owner -> !owner.origin.equals(index.self))
                                .flatMap(owner -> owner.lanes.keySet().stream())
                                .noneMatch(lane -> hasWorker.test(lane.queue().name)));
    }

    /** Returns how many attempts this member's workers have, by queue. */
    public Map<String, Long> running() {
        return workers.running();
    }

    /** Returns when this member's workers received the attempts that have lasted a second, by {@code serial/attempt}. */
    public Map<String, Long> longRuns(Time now) {
        return workers.longRuns(now);
    }

    /** Returns the counts of the queues that have changed since the last call. */
    public List<JobCounts> takeCounts() {
        return index.takeCounts();
    }

    /** Returns how many times a job could not be read, because a later version wrote it. */
    public long unreadable() {
        return table.unreadable();
    }
}
