package dev.grapevine.protocol;

import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.Durations;
import dev.grapevine.internal.Trait;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Hands over the data that only this member holds, in two rounds: at the leave, and at the stop for what was written
 * since. A round polls the remaining members until together they have applied everything, or until its timeout. In the
 * last round, the timeout restarts whenever an awaited peer is heard, so that a slow link gets all the time that is left.
 *
 * <p>The leave is announced first, so that other leaving members do not hand their data over to this one. Only a member
 * with data and without a link waits for one, because it dials no seeds after the announcement.
 *
 * <p>Until the stop, peers notify this member of deaths and of new members, which it dials. It keeps probing, but sends
 * a suspicion only to the accused, because the others reject an accuser that is not a member.
 *
 * <p>The coordinator owns the current round, and the phases from {@code LEAVING} on.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The leave is announced at most once, and never after the last round has begun.
 *   <li>At most one round runs: a new one replaces it.
 *   <li>After the announcement a round's target is fixed, so that steady writes cannot prolong it.
 * </ul>
 */
final class LeaveCoordinator {

    /** A request or response may be lost, and peers need time to fetch what they lack. */
    private static final long POLL_NANOS = 100_000_000L;

    /** How long a member with links waits for the others, which may be gone for good. Outlasts one dial timeout. */
    private static final long REDIAL_NANOS = 6_000_000_000L;

    /** The other cores of the node. */
    interface Cluster {

        boolean stays(Origin peer);

        /** Returns whether there is a link to a peer that stays. */
        boolean isLinked();

        /** Returns whether a first contact with a peer is pending. */
        boolean isSeeking();

        boolean hasPublished();

        /** Returns whether peers have yet to fetch what was published during the join. */
        boolean owesEarlyMessages();

        /** Dials the unreachable members, and returns how many have not rejected a dial since the given time. */
        int reconnect(long since);

        /** Returns how many linked members have yet to confirm the last messages. A late one may request repairs. */
        int awaitReceipts(boolean areLate);

        boolean owesReceipt(Origin peer);

        /** Announces the leave; {@link LeaveCoordinator#confirmed} follows. */
        void announce();

        boolean isInInitialSync();

        /** Returns whether acknowledged removals are waiting for the initial sync to bring their values. */
        boolean owesRemovals();

        /** Notifies the calls, and applies the confirmed writes that are still in their read phase. */
        void beginLeave();

        /** Ends writing and publishing, and returns the operations to hand over. */
        Map<String, DotSet> stopWriting(Time now);
    }

    private final Lifecycle lifecycle;
    private final AntiEntropyCore stores;
    private final Cluster cluster;
    private final Duration timeout;

    /** A snapshot, because under steady writes no answer covers the current state. Null between rounds. */
    private @Nullable Map<String, DotSet> target;

    private boolean confirmed;
    private boolean owesState;
    private long since;
    private long limit;
    private long maxNanos;
    private long nextPoll;
    private long redialFrom;
    private long heardAt;
    private long transferred;

    /** The amount of data that was abandoned because the peers were silent. It is not waited for until one is heard. */
    private long givenUp;

    LeaveCoordinator(Lifecycle lifecycle, AntiEntropyCore stores, Cluster cluster, Duration timeout) {
        this.lifecycle = lifecycle;
        this.stores = stores;
        this.cluster = cluster;
        this.timeout = timeout;
    }

    boolean isInProgress() {
        return target != null;
    }

    /** Starts the first round, which ends with {@link Effect.LeaveConfirmed}. */
    void leave(Time now) {
        boolean hasJoined = lifecycle.hasReached(Phase.JOINED);
        if (lifecycle.enter(Phase.LEAVING)) {
            cluster.beginLeave();
            begin(stores.registry().snapshot(), Long.MAX_VALUE, now);
        }
        if (!hasJoined) {
            lifecycle.enter(Phase.LEFT);
            confirmed();
        }
    }

    /** Starts the last round, which ends with {@link Effect.HandedOver}. */
    void handOver(long maxNanos, Time now) {
        announce();
        lifecycle.enter(Phase.HANDING_OVER);
        begin(cluster.stopWriting(now), maxNanos, now);
    }

    /** Starts a round that hands over the given operations of each store. */
    void begin(Map<String, DotSet> operations, long maxNanos, Time now) {
        endRound();
        target = operations;
        transferred += leftBehind(target);
        since = now.nanos();
        this.maxNanos = maxNanos;
        limit = Durations.toNanos(timeout, maxNanos);
        nextPoll = since;
        redialFrom = since;
        heardAt = since;
    }

    private void announce() {
        if (lifecycle.enter(Phase.LEFT)) {
            cluster.announce();
        }
    }

    /** Records that the peers have acknowledged the leave, or that the wait has timed out. */
    void confirmed() {
        confirmed = true;
    }

    void heard(Origin peer, Time now) {
        if (!lifecycle.hasReached(Phase.LEAVING) || !cluster.stays(peer)) {
            return;
        }
        givenUp = 0;
        heardAt = now.nanos();
        boolean restartsTimeout = lifecycle.hasReached(Phase.HANDING_OVER) && (owesState || cluster.owesReceipt(peer));
        if (restartsTimeout) {
            long waited = Math.min(now.nanos() - since, maxNanos);
            limit = waited + Durations.toNanos(timeout, maxNanos - waited);
        }
    }

    /** Ends a step. Redials also between the rounds, so that a kill during the drain finds the data replicated. */
    void advance(Input input, Time now, Effects out) {
        if (!lifecycle.hasReached(Phase.LEAVING) || !(input instanceof Input.Tick || mayProgress(input))) {
            return;
        }
        int unreached = cluster.reconnect(since);
        if (target == null) {
            return;
        }
        if (lifecycle.phase() == Phase.LEAVING) {
            target = stores.registry().snapshot(); // until the announcement, peers may hand data over to this member
        }
        long waited = now.nanos() - since;
        long alone = stores.registry().heldAlone(target, cluster::stays, true);
        owesState = alone > 0 && alone != givenUp && waited < limit;
        boolean isFinal = lifecycle.hasReached(Phase.HANDING_OVER);
        boolean awaitsReaders = isFinal && cluster.hasPublished();
        int silent = awaitsReaders ? cluster.awaitReceipts(waited >= POLL_NANOS) : 0;
        redialFrom = silent > 0 ? now.nanos() : redialFrom;
        boolean owesRemovals = cluster.owesRemovals() && waited < limit;
        boolean owesFirstMessages = cluster.isInInitialSync() && cluster.hasPublished() && waited < limit;
        boolean awaitsLink = (owesState || owesRemovals || owesFirstMessages)
                && !cluster.isLinked()
                && (unreached > 0 || cluster.isSeeking());
        if (awaitsLink) {
            return;
        }
        if (!cluster.owesEarlyMessages()) {
            announce();
        }
        boolean hasHandoverToPoll = (owesState || owesRemovals) && cluster.isLinked();
        if (hasHandoverToPoll) {
            if (now.nanos() - nextPoll >= 0) {
                nextPoll = now.nanos() + POLL_NANOS;
                stores.handOver(target, cluster::stays, out);
            }
            return;
        }
        int readers = silent + (awaitsReaders ? unreached : 0);
        boolean owesMessages = cluster.isSeeking()
                || (readers > 0 && (now.nanos() - redialFrom < REDIAL_NANOS || !cluster.isLinked()));
        boolean mayEndRound = (isFinal || confirmed) && (!owesMessages || waited >= limit);
        if (mayEndRound) {
            givenUp = now.nanos() - heardAt >= limit / 2 ? alone : 0;
            long left = endRound();
            out.add(isFinal ? new Effect.HandedOver(left, transferred, readers) : new Effect.LeaveConfirmed());
        }
    }

    private boolean mayProgress(Input input) {
        return isInProgress()
                && (confirmed
                        || !(input instanceof Input.Received received)
                        || received.frames().stream()
                                .anyMatch(frame -> frame instanceof AntiEntropyFrame.StoreDigest
                                        || frame instanceof ContextFrame));
    }

    /** Counts the application's changes that only this member holds. Of the job store, only unfinished jobs can be lost. */
    private long leftBehind(Map<String, DotSet> snapshot) {
        long left = 0;
        for (Map.Entry<String, DotSet> store : snapshot.entrySet()) {
            String name = TypedValue.name(store.getKey());
            long alone = Trait.BOOKKEEPING.appliesToStore(name)
                    ? 0
                    : stores.registry().heldAlone(Map.of(store.getKey(), store.getValue()), cluster::stays, false);
            left += name.equals(JobFormat.STORE) ? countJobs(alone) : alone;
        }
        return left;
    }

    private long countJobs(long max) {
        long jobs = 0;
        for (var all = stores.registry().entries(JobFormat.STORE).iterator(null); jobs < max && all.hasNext(); ) {
            jobs += JobFormat.isJob(all.next().getKey()) ? 1 : 0;
        }
        return jobs;
    }

    private long endRound() {
        long left = target == null ? 0 : leftBehind(target);
        transferred = Math.max(0, transferred - left);
        target = null;
        return left;
    }
}
