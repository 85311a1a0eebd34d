package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Submits the attempts of the jobs that this member owns, and records their results.
 *
 * <p>A keyed job starts only while it has the lowest position of its key. The position is its due time, raised above
 * those of the key's jobs that may have started. A delayed job first announces that it may start. A job that is marked
 * as running blocks its key, and yields to an earlier job unless it has started.
 *
 * <p>An owner sends its pending writes before its own worker starts a job. After a crash, an adopter would otherwise
 * blame a finished job.
 */
final class AttemptScheduler implements JobIndex.Listener {

    /** The number of jobs of one lane that are submitted at a time. */
    private static final int WINDOW = 8_192;

    private final JobIndex index;
    private final JobTable table;
    private final FailureRecorder failures;
    private final Predicate<JobEntry> isRunningHere;
    private final Predicate<CallName> hasWorker;
    private final JobEffects out;

    private final Map<Long, JobEntry> calls = new LinkedHashMap<>();

    /** The jobs that wait for the next agreement. */
    private List<JobEntry> held = new ArrayList<>();

    /** The same for the jobs that need it only for the order of their key. */
    private List<JobEntry> heldForOrder = new ArrayList<>();

    /** Whether the latest agreement on the order left out a member. A keyed job is then marked before it starts. */
    private boolean needsMarks;

    private int agreements;

    AttemptScheduler(
            JobIndex index,
            JobTable table,
            FailureRecorder failures,
            Predicate<JobEntry> isRunningHere,
            Predicate<CallName> hasWorker,
            JobEffects out) {
        this.index = index;
        this.table = table;
        this.failures = failures;
        this.isRunningHere = isRunningHere;
        this.hasWorker = hasWorker;
        this.out = out;
    }

    @Override
    public void changed(JobEntry entry, @Nullable JobState before) {
        if (!index.isMine(entry)) {
            removed(entry);
        } else if (needsAgreement(entry, before)) {
            List<JobEntry> batch = isOnlyForOrder(entry, before) ? heldForOrder : held;
            entry.hold = batch;
            batch.add(entry);
        } else {
            unblocked(entry);
        }
    }

    /** Another member may have adopted or enqueued the same job, or an earlier one of its key. */
    private static boolean needsAgreement(JobEntry entry, @Nullable JobState before) {
        JobState state = entry.state;
        if (before == null) {
            return entry.isOrdered() || entry.isNamed;
        }
        return !state.owner().equals(before.owner())
                || before.phase() == JobState.Phase.PENDING
                || (state.isRunning() && !before.isRunning() && entry.call == 0);
    }

    private static boolean isOnlyForOrder(JobEntry entry, @Nullable JobState before) {
        return entry.isOrdered()
                && (before == null ? !entry.isNamed : entry.state.owner().equals(before.owner()));
    }

    @Override
    public void unblocked(JobEntry entry) {
        if (entry.lane != null && canStart(entry)) {
            index.candidates.add(entry);
        }
    }

    @Override
    public void removed(JobEntry entry) {
        if (entry.call != 0) {
            out.cancel(entry.call);
        }
    }

    /** Also true for a marked job that has to give way to an earlier one. */
    private boolean canStart(JobEntry entry) {
        return entry.call == 0
                && entry.hold == null
                && index.isMine(entry)
                && (entry.isPlaceholder
                        ? !entry.queue.awaitsItsJob(entry)
                        : entry.queue.isBlocked(entry) ? entry.state.isRunning() : !entry.queue.isContended(entry))
                && !isRunningHere.test(entry);
    }

    /** Starts the jobs that can be started. */
    void dispatch() {
        for (JobEntry entry = next(); entry != null; entry = next()) {
            index.candidates.take(entry);
            if (canStart(entry)) {
                start(entry, Objects.requireNonNull(entry.lane));
            }
        }
    }

    private @Nullable JobEntry next() {
        return index.candidates.next(this::hasCapacity, Integer.MAX_VALUE);
    }

    /** Suspects wait for a worker before they are marked as running. */
    private boolean hasCapacity(JobEntry entry) {
        JobLane lane = Objects.requireNonNull(entry.lane);
        if (!lane.hasSuspects()) {
            return lane.inFlight < WINDOW;
        }
        JobLane running = lane.owner.lanes.get(new JobLane.Key(lane.key.queue(), JobLane.RUNNING));
        List<JobEntry> suspects = running == null
                ? List.of()
                : running.due.stream()
                        .filter(other -> other.concurrency() != JobPolicy.UNLIMITED)
                        .toList();
        return suspects.isEmpty()
                ? hasWorker.test(lane.key.queue().name)
                : JobPolicy.mayStart(entry, suspects, JobEntry::concurrency);
    }

    private void start(JobEntry entry, JobLane lane) {
        if (entry.isPlaceholder) {
            table.remove(entry);
        } else if (entry.state.phase() == JobState.Phase.PENDING || entry.queue.isBlocked(entry)) {
            table.update(entry, entry.state.with(JobState.Phase.QUEUED, index.self));
        } else if (mustMarkBeforeStart(entry, lane)) {
            table.update(entry, entry.state.with(JobState.Phase.RUNNING, index.self));
        } else {
            entry.call = out.submit(id -> attempt(id, entry));
            calls.put(entry.call, entry);
            lane.inFlight++;
        }
    }

    private boolean mustMarkBeforeStart(JobEntry entry, JobLane lane) {
        return lane.hasSuspects() || (needsMarks && entry.isOrdered() && !entry.state.isRunning());
    }

    private static CallCommand.Submit attempt(long id, JobEntry entry) {
        NewJob job = entry.decode().job();
        JobTag tag = new JobTag(entry.state.serial(), JobFormat.idOf(entry.key));
        return new CallCommand.Submit(
                id,
                entry.queue.name,
                entry.isOrdered() ? tag : null, // a key of its own keeps it off bad links
                job.policy(),
                HeaderedBytes.of(job.payload(), tag.addTo(job.headers()).toBytes()),
                job.bulk(),
                tag.serial(),
                entry.history());
    }

    /** Asks for one agreement on all jobs that have been held since the last call, or if required on none. */
    void agree(boolean isRequired) {
        if (isRequired || !held.isEmpty()) {
            List<JobEntry> batch = held;
            held = new ArrayList<>();
            agreements++;
            out.afterAgreement(() -> agreed(batch, false));
        }
        if (!heldForOrder.isEmpty()) {
            List<JobEntry> batch = heldForOrder;
            heldForOrder = new ArrayList<>();
            agreements++;
            out.afterQuorum(isPartial -> {
                needsMarks = isPartial;
                agreed(batch, true);
            });
        }
    }

    @SuppressWarnings("ReferenceEquality") // a later change of the job has its own agreement
    private void agreed(List<JobEntry> batch, boolean isOnOrder) {
        agreements--;
        for (JobEntry entry : batch) {
            boolean needsAgreementOnOrder = entry.hold == batch && entry.isOrdered() && !isOnOrder;
            if (needsAgreementOnOrder) { // that agreement may have timed out
                entry.hold = heldForOrder;
                heldForOrder.add(entry);
            } else if (entry.hold == batch) {
                entry.hold = null;
                unblocked(entry);
            }
        }
    }

    /** Records the result of an attempt; {@code error} describes a failure. */
    @SuppressWarnings("ReferenceEquality") // the job may have been replaced by another with its id
    void ended(CallEvent.Terminal result, String error) {
        JobEntry entry = Objects.requireNonNull(calls.remove(result.id()));
        entry.call = 0;
        if (entry.lane != null) {
            entry.lane.inFlight--;
        }
        if (result instanceof CallEvent.Completed && entry.state.owner().equals(index.self)) {
            out.succeeded(entry.queue.name.name(), index.now().wallMillis() - entry.time);
        }
        if (index.get(entry.key) != entry) {
            index.leaveLine(entry);
        } else if (!(result instanceof CallEvent.Failed failure)) {
            table.remove(entry);
        } else if (index.isMine(entry)) {
            failed(entry, failure, error);
        }
    }

    private void failed(JobEntry entry, CallEvent.Failed failure, String error) {
        Member worker = failure.responder();
        int attempts = failure.attempts();
        if (worker == null || attempts <= entry.state.attempts()) { // not started, or its worker has recorded it
            attempts = Math.max(attempts, entry.state.attempts());
            if (entry.state.isRunning() || attempts > entry.state.attempts()) {
                failures.record(entry, attempts, Cause.CANCELLED);
            } else if (failure.cause() == Cause.CANCELLED) { // otherwise this member is stopping
                unblocked(entry);
            }
            return;
        }
        failures.record(entry, attempts, failure.cause(), worker.origin(), error);
    }

    /** Returns the jobs whose attempts have been submitted and have not ended. */
    Collection<JobEntry> inFlight() {
        return calls.values();
    }

    /** Returns whether no attempt is in flight or about to be. */
    boolean isIdle() {
        return calls.isEmpty() && agreements == 0;
    }
}
