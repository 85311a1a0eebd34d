package dev.grapevine.swarm;

import dev.grapevine.faultcost.CostBounds;
import dev.grapevine.faultcost.Figure.Column;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What happened to one job, and which of the faults can explain a repeat or a loss. */
@NullMarked
final class JobHistory {

    /** How long an owner waits for the other members before it starts a job that one of them may own too. */
    static final long AGREEMENT = 3_000;

    /** The first backoffs, and the attempt that follows them. */
    private static final long BACKOFF = 5_000;

    enum Kind {
        PLAIN,
        DELAYED,
        KEYED,
        /** Enqueued twice with one id, at once and mostly on two members. */
        TWIN,
        /** Passed to {@code send} instead. */
        SENT,
        /** Delayed, and cancelled once it is accepted. */
        CANCELLED,
        /** Fails in its first attempt. */
        FLAKY,
        /** Fails in both of its attempts. */
        BROKEN
    }

    static final class Attempt {
        final Instance worker;
        final long began;
        long endedAt = Instance.NEVER;
        boolean hasFailed;

        Attempt(Instance worker, long began) {
            this.worker = worker;
            this.began = began;
        }

        boolean isOpenOn(Instance instance) {
            return worker.equals(instance) && endedAt == Instance.NEVER;
        }

        @Override
        public String toString() {
            return worker + " " + began + ".." + (endedAt == Instance.NEVER ? "" : endedAt);
        }
    }

    final int number;
    final Kind kind;
    final Instance sender;
    final long at;
    final long dueAt;
    final List<Attempt> attempts = new ArrayList<>();

    Instance twinSender;
    long acceptedAt = Instance.NEVER;
    long twinAcceptedAt = Instance.NEVER;
    long cancelledAt = Instance.NEVER;
    long doneAt = Instance.NEVER;

    /** Whether its sender must have known of a second member when it was accepted. */
    boolean wasCopied;

    private final SwarmRun run;
    private final Timeline timeline;

    JobHistory(SwarmRun run, int number, Kind kind, Instance sender, long delay) {
        this.run = run;
        this.number = number;
        this.kind = kind;
        this.sender = sender;
        twinSender = sender;
        timeline = run.timeline;
        at = timeline.now();
        dueAt = at + delay;
    }

    String id() {
        return "job-" + number;
    }

    void accept() {
        acceptedAt = timeline.now();
        long met = at - Timeline.TRANSFER;
        wasCopied = timeline.servingSince(met).stream()
                .anyMatch(other -> !other.equals(sender)
                        && (sender.readyAt <= met || timeline.wereConnected(sender, other, met, at))
                        && !timeline.mayHaveRemoved(sender, other, met));
    }

    boolean isDone() {
        return doneAt != Instance.NEVER;
    }

    boolean isRunning() {
        return attempts.stream().anyMatch(one -> one.endedAt == Instance.NEVER && one.worker.isRunning());
    }

    long repeats() {
        return attempts.size() - (cancelledAt != Instance.NEVER ? 0 : plannedAttempts());
    }

    /** Counts the attempts that its handler and its senders have asked for. */
    long plannedAttempts() {
        boolean isRetried = attempts.stream().anyMatch(one -> one.hasFailed);
        boolean isIdReused = kind == Kind.TWIN && isDone() && doneAt <= Math.max(acceptedAt, twinAcceptedAt);
        return isRetried || isIdReused ? 2 : 1;
    }

    /** Counts the attempts whose result may have ended with their worker, or for a failure with their owner. */
    long lostAttempts() {
        return attempts.stream()
                .filter(one -> isLostSoonAfter(one.worker, one) || (one.hasFailed && mayHaveLostOwner(one)))
                .count();
    }

    private boolean mayHaveLostOwner(Attempt attempt) {
        return timeline.instances.stream()
                .filter(owner -> owner.equals(sender) || owner.equals(twinSender) || sender.leftAt <= attempt.began)
                .anyMatch(owner ->
                        isLostSoonAfter(owner, attempt) || Math.abs(owner.leftAt - attempt.began) <= Workload.PROMPT);
    }

    private boolean isLostSoonAfter(Instance instance, Attempt attempt) {
        long end = Math.min(attempt.endedAt, instance.exitedAt);
        return !instance.isRunning()
                && attempt.began <= instance.exitedAt
                && ((instance.wasKilled && instance.exitedAt <= end + Workload.PROMPT)
                        || timeline.during(end, end + Workload.PROMPT).anyMatch(Outage::separates));
    }

    /** Counts the members that a fault can have led to run the job, unaware of the others. */
    long separations() {
        long settledAt = Math.min(Math.min(doneAt, cancelledAt) + Workload.PROMPT, timeline.now());
        // Beyond a separation the job stays due until that heals, so a second one can split that side again.
        long knownAt = separationsUntil(settledAt).mapToLong(Outage::to).reduce(settledAt, Math::max);
        return separationsUntil(Math.min(knownAt, timeline.now())).count()
                + (kind == Kind.TWIN && !areSendersMembers() ? 1 : 0);
    }

    private Stream<Outage> separationsUntil(long end) {
        return timeline.during(at, end).filter(outage -> outage.separates() && isGrave(outage) && involves(outage));
    }

    /** An agreement leaves out a member that has left, or whose join has yet to spread. */
    private boolean areSendersMembers() {
        return Stream.of(sender, twinSender).allMatch(one -> one.served(at - Workload.PROMPT, at + 20));
    }

    /** A fault must outlast a suspicion, or else an agreement that the job needs. */
    private boolean isGrave(Outage outage) {
        boolean needsAgreement = kind == Kind.TWIN || kind == Kind.KEYED || sender.leftAt <= timeline.now();
        return outage.mayCauseRemovalBy(timeline.now())
                || (needsAgreement
                        && outage.isOfNetwork()
                        && outage.to() + outage.recovery() - outage.onset() > AGREEMENT);
    }

    /** A paused member can neither adopt a job that becomes due meanwhile, nor receive it once it is avoided. */
    private boolean involves(Outage outage) {
        return outage.kind() != Fault.Kind.PAUSE
                || run.hasPartialViews()
                || Stream.of(sender, twinSender)
                        .anyMatch(one -> outage.victims().test(one.host) && one.exitedAt >= outage.from())
                || earliestStart() <= outage.from() + Routes.AVOIDANCE
                || attempts.stream().anyMatch(one -> one.began <= outage.from());
    }

    /** Returns whether it has an id or was adopted. An agreement on the order of a key may leave out a slow member. */
    boolean mayHaveRivalOwners() {
        return kind == Kind.TWIN
                || (kind != Kind.KEYED && kind != Kind.SENT && sender.leftAt + Workload.PROMPT < earliestStart());
    }

    /** Returns whether a member has been silent since before it was due, but too briefly to be left out of an agreement. */
    boolean hasPassedSilentMember() {
        long now = timeline.now();
        Instance worker = attempts.get(0).worker;
        return timeline.during(now, now)
                .filter(outage -> outage.kind() == Fault.Kind.PAUSE || outage.kind() == Fault.Kind.PARTITION)
                .filter(outage ->
                        outage.from() < earliestStart() && now < outage.to() && now < outage.from() + AGREEMENT)
                .anyMatch(outage -> timeline.servingSince(outage.from() - Timeline.TRANSFER).stream()
                        .filter(silent -> outage.victims().test(silent.host)
                                != outage.victims().test(worker.host))
                        .anyMatch(silent -> timeline.instances.stream()
                                .noneMatch(other -> other.isRunning() && timeline.mayHaveRemoved(silent, other, now))));
    }

    private long earliestStart() {
        return Math.max(at, dueAt - run.clockSkew() - run.clocks.errorSince(at));
    }

    /** Counts the instances that loaded their storage while they could reach none that was up to date. */
    long loneStarts() {
        return loneStartsSince(at);
    }

    /** Such an instance adopts no jobs in its first minute, in case an absent member has finished them. */
    boolean mayAwaitAbsentMember() {
        return sender.leftAt <= timeline.now() && loneStartsSince(Math.max(1, at - 60_000)) > 0;
    }

    /** Returns whether it, or an earlier job of its key, may be delayed after two crashes or a restart alone. */
    boolean mayBeHeld() {
        return kind == Kind.KEYED || crashes() > 1 || mayAwaitAbsentMember();
    }

    /** Returns whether a wrong clock can have stretched its delay or its backoff until a time. */
    boolean mayAwaitClock(long time) {
        long error = run.clocks.errorSince(at);
        boolean hasTimer = dueAt > at || attempts.stream().anyMatch(one -> one.hasFailed);
        long setAt = attempts.stream().mapToLong(one -> one.began).reduce(dueAt, Math::max);
        return hasTimer && error > 0 && time <= setAt + BACKOFF + run.clockSkew() + error;
    }

    private long loneStartsSince(long from) {
        return timeline.instances.stream()
                .filter(later -> run.plan.has(Feature.STORAGE) && later.startedAt >= from)
                .filter(later -> timeline.instances.stream()
                        .noneMatch(other -> other.served(later.startedAt, Math.min(later.readyAt, timeline.now()))
                                && timeline.wereConnected(later, other, later.startedAt, later.startedAt)))
                .count();
    }

    /** Counts the lost members that can have been taken for its worker. */
    long crashes() {
        long end = Math.min(doneAt, timeline.now());
        return timeline.during(earliestStart(), end)
                .filter(outage -> outage.kind() == Fault.Kind.KILL
                        ? outage.from() + CostBounds.loss(Column.REMOVAL) >= earliestStart()
                        : outage.mayCauseRemovalBy(end))
                .count();
    }

    /** The second copy can be on any member. Call it after all faults. */
    boolean hasSurvivingCopy() {
        return isOnDisk()
                || timeline.survives(sender, acceptedAt)
                || (wasCopied
                        && timeline.instances.stream()
                                .filter(other ->
                                        !other.equals(sender) && other.startedAt <= acceptedAt && at <= other.exitedAt)
                                .allMatch(other -> timeline.survives(other, acceptedAt)));
    }

    /** Any disk may have been one of those that confirmed the job. That of the spare host does not return. */
    private boolean isOnDisk() {
        return run.plan.has(Feature.STORAGE)
                && sender.host < run.plan.members()
                && timeline.instances.stream()
                        .noneMatch(other -> !other.isRunning() && other.exitedAt >= at && other.storedUntil < 0);
    }

    @Override
    public String toString() {
        return "%s %s of %s at %d, due %d, run by %s".formatted(kind, id(), sender, at, dueAt, attempts);
    }
}
