package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreSummary;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Capability;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.PeerCapabilities;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.replica.StoreReplica;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one store equal to those of the peers. (Demers et al., "Epidemic algorithms for replicated database
 * maintenance", 1987, section 1.3; van Renesse et al., "Efficient reconciliation and flow control for anti-entropy
 * protocols", 2008.)
 *
 * <ol>
 *   <li>Each round tells a random peer what was applied here. A peer that lacks some of it asks; a peer that has more
 *       tells what it has; an equal peer says nothing.
 *   <li>Who lacks something asks one peer at a time, so that after a partition heals nobody is sent the same from all
 *       sides. An answer is a bounded number of operations in causal order, followed by a digest, which brings the next
 *       request as long as the answers bring something new.
 *   <li>What a log no longer holds is offered as state.
 * </ol>
 */
final class StoreSync {

    private final AntiEntropySettings settings;
    private final StoreReplica replica;
    private final SyncSchedule rounds;
    private final StateFetcher fetch;
    private final long settleNanos;

    private @Nullable Origin asked;
    private long askedUntil;
    private long appliedWhenAsked;

    /** The peer was asked since operations wait for one that was lost, and not for all that it has. */
    private boolean askedForLost;

    /** Peers that hold other content although they have applied the same operations. */
    private final DivergenceDetector divergence = new DivergenceDetector();

    private final PeerContexts peers = new PeerContexts();
    private final ComparisonTracker comparisons;

    private final DigestSender reports;
    private final PeerCapabilities capabilities;
    private final OriginPruner forgetting;

    private long changedAt;
    private long questionedAt;
    private @Nullable Doubt doubt;

    /** What a peer has and this member had not when it looked; it may be on its way. */
    private record Doubt(Origin peer, DotSet there, long until) {}

    StoreSync(
            String name,
            AntiEntropySettings settings,
            StoreReplica replica,
            OriginPruner forgetting,
            RandomGenerator random,
            Time now,
            PeerCapabilities capabilities) {
        this.settings = settings;
        this.capabilities = capabilities;
        this.replica = replica;
        this.comparisons = new ComparisonTracker(name);
        this.reports = new DigestSender(name, settings.chunkBytes(), replica.map(), replica.log(), capabilities);
        this.forgetting = forgetting;
        this.rounds = new SyncSchedule(settings, random, now);
        this.fetch = new StateFetcher(name, settings, replica, random);
        this.settleNanos = settings.syncInterval().toNanos() / 10;
        this.changedAt = now.nanos() - settleNanos;
        this.questionedAt = now.nanos() - settings.syncInterval().toNanos();
    }

    /** Something was written here or came in. */
    void changed(Time now) {
        changedAt = now.nanos();
        rounds.quicken(now);
    }

    /** Operations could not be kept: if they came because they were asked for, only the whole state can help. */
    void overflowed(Origin from, Time now, Effects out) {
        if (from.equals(asked) && !fetch.isActive()) {
            fetch.begin(from, capabilities.supports(from, Capability.COMPACT_SYNC), now, out);
        }
    }

    /** Whether nothing is asked for or fetched, and nothing has changed since the last round. */
    boolean isIdle() {
        return asked == null && doubt == null && !fetch.isActive() && rounds.isCalm() && !isEmptied();
    }

    /** Whether nothing is held here, and nothing asked for. */
    boolean isEmptied() {
        return replica.isEmptied() && asked == null && doubt == null && !fetch.isActive();
    }

    /**
     * Whether a store that holds nothing need not be open any more: a peer has applied the same, so that no removal is lost with
     * this member, or none has answered for long.
     *
     * @param alone whether there is no peer
     */
    boolean isSettled(boolean alone, Time now) {
        DotSet applied = replica.map().context();
        long rest = now.nanos() - changedAt;
        return applied.isEmpty()
                ? rest >= settings.syncInterval().toNanos()
                : alone || rest >= settings.maxSyncInterval().toNanos() || peers.missing(applied, peer -> true) == 0;
    }

    /**
     * Operations wait for one that they supersede, which was lost on its way, or is on another peer's: it is asked for at once,
     * since every later write of its key waits too.
     */
    void waits(Origin from, Time now, Effects out) {
        if (asked == null && !fetch.isActive()) {
            ask(from, now, out);
            askedForLost = true;
        }
    }

    /** What each linked peer has applied. */
    PeerContexts peers() {
        return peers;
    }

    /** How many operations of an earlier state no peer of a kind is known to have applied. */
    long heldAlone(DotSet earlier, Predicate<Origin> kind) {
        DotSet current = replica.map().context();
        // A member that its cluster has pruned reissues its writes, and the earlier state lacks their new dots.
        return peers.missing(earlier.past(current) == DotSet.Past.SHARED ? earlier : current, kind);
    }

    /** Whether a peer holds other content although it has applied the same operations. */
    boolean isDiverged() {
        return !divergence.isEmpty();
    }

    /** Asks a peer what it has applied, behind the operations that were sent to it. */
    void question(Origin peer, Effects out) {
        reports.ask(peer, Lane.DATA, out);
    }

    /** Tells a peer what was applied here, before what else is said on that lane. */
    void tellAll(Origin peer, Effects out) {
        reports.tell(peer, Lane.DATA, out);
    }

    void tick(List<Origin> links, RandomGenerator random, Time now, Effects out) {
        if (asked != null && now.nanos() - askedUntil >= 0 && !fetch.isActive()) {
            asked = null;
        }
        if (fetch.tick(now, out)) {
            asked = null;
            rounds.hasten(now);
        }
        Doubt current = doubt;
        if (current != null && now.nanos() - current.until >= 0) {
            doubt = null;
            if (!replica.map().context().containsAll(current.there)) {
                ask(current.peer, now, out);
            }
        }
        if (links.isEmpty()) {
            return;
        }
        if (isEmptied() && !replica.map().context().isEmpty()) {
            if (now.nanos() - questionedAt >= settings.syncInterval().toNanos()) {
                questionedAt = now.nanos();
                question(links.get(random.nextInt(links.size())), out);
            }
        } else if (rounds.isDue(now)) {
            reports.compare(links.get(random.nextInt(links.size())), out);
            rounds.made(now);
        }
    }

    /** Whether so many origins are named that some should be forgotten. */
    boolean isForgetful() {
        return forgetting.isDue(replica.map().context());
    }

    /**
     * Forgets members that went for good, as far as all agree.
     *
     * @param members all members
     * @param lost members that went without leaving, and may come back
     * @param links all other members
     */
    void forget(Collection<Origin> members, Set<Origin> lost, List<Origin> links, Effects out) {
        DotSet context = replica.map().context();
        int named = context.origins();
        Origin doubtful = forgetting.look(context, members, lost, links);
        if (doubtful != null) {
            question(doubtful, out);
        } else if (context.origins() < named) {
            replica.retry(out);
        }
    }

    void linkUp(Origin peer, Effects out) {
        if (!replica.map().context().isEmpty()) {
            reports.tell(peer, Lane.DATA, out);
        }
    }

    void linkDown(Origin peer, boolean alone, Time now) {
        PeerContexts.Heard told = peers.of(peer);
        replica.dots().parted(told == null ? CausalContext.EMPTY : told.context(), alone);
        peers.remove(peer);
        comparisons.linkDown(peer);
        divergence.linkDown(peer);
        forgetting.linkDown(peer);

        boolean wasFetching = fetch.linkDown(peer);
        doubt = doubt != null && doubt.peer.equals(peer) ? null : doubt;
        if (peer.equals(asked) || wasFetching) {
            asked = null;
            rounds.hasten(now);
        }
    }

    void summary(Origin from, StoreSummary summary, Time now, Effects out) {
        DotSet here = replica.map().context();
        if (here.hash() != summary.applied()) {
            rounds.quicken(now);
            reports.tell(from, Lane.BULK, out);
            return;
        }
        peers.heard(from, here.toContext(), here, now);
        comparisons.compared(from, here, here, List.of(), List.of(), now, out);
        asked = from.equals(asked) ? null : asked;
        compare(from, summary.sum(), now, out);
        out.note(ProtocolEvent.SYNC_EQUAL);
    }

    void digest(Origin from, StoreDigest digest, Time now, Effects out) {
        DotSet here = replica.map().context();
        DotSet there = DotSet.of(digest.context());
        if (digest.sum() != null && digest.sum() == 0) {
            replica.agree(there, out);
        }
        DotSet.Past past = past(from, there, digest.sum() == null, out);
        List<DotRange> surplus = reports.applied(from).minus(there);
        List<DotRange> missing = there.minus(here);
        boolean lacking = past == DotSet.Past.BEHIND || !missing.isEmpty();
        comparisons.compared(from, here, there, missing, surplus, now, out);
        if (!peers.heard(from, digest.context(), there, now)) {
            out.note(ProtocolEvent.STALE_DIGEST);
        }
        if (from.equals(asked) && (!lacking || (askedForLost && replica.waiting() == 0))) {
            asked = null;
        }
        boolean equal = !lacking && surplus.isEmpty() && past == DotSet.Past.SHARED;
        if (equal) {
            compare(from, digest.sum(), now, out);
        }
        if (digest.request()) {
            reports.answer(from, surplus, past == DotSet.Past.AHEAD, out);
        } else if (equal) {
            out.note(ProtocolEvent.SYNC_EQUAL);
            return;
        }
        rounds.quicken(now);
        if (lacking) {
            askOrWait(from, there, now, out);
        } else if (!digest.request()) {
            reports.tell(from, Lane.BULK, out);
        }
    }

    /** How what is forgotten here stands to what a peer has forgotten. If both know the same of it, it is forgotten here too. */
    private DotSet.Past past(Origin from, DotSet there, boolean ofFirstRelease, Effects out) {
        capabilities.infer(from, ofFirstRelease);
        if (ofFirstRelease) {
            return DotSet.Past.SHARED;
        }
        DotSet here = replica.map().context();
        DotSet.Past past = here.past(there);
        if (past == DotSet.Past.SHARED) {
            replica.forgetWith(there, out);
        }
        forgetting.heard(from, here, there);
        return past;
    }

    /** Who has applied the same operations holds the same. If not, the peer is told, so that it finds out too. */
    private void compare(Origin peer, @Nullable Long sum, Time now, Effects out) {
        if (sum == null) {
            return;
        }
        if (divergence.compared(peer, sum - replica.map().entries().sum())) {
            out.note(ProtocolEvent.STATE_DIVERGED);
            reports.tell(peer, Lane.BULK, out);
        }
        if (divergence.isRight(peer) && asked == null && !fetch.isActive()) {
            fetch.heal(
                    peer,
                    effects -> divergence.healed().forEach(differing -> reports.tell(differing, Lane.BULK, effects)),
                    now,
                    out);
        }
    }

    /** A peer has operations that are missing here. A running request is left alone, or they would be sent twice. */
    void lacks(Origin peer, DotSet there, Time now, Effects out) {
        if (asked == null) {
            askOrWait(peer, there, now, out);
        }
    }

    /** While writes come in, what is lacking is likely in flight: asking at once would have it sent twice. */
    private void askOrWait(Origin peer, DotSet there, Time now, Effects out) {
        if (peer.equals(asked) || now.nanos() - changedAt >= settleNanos) {
            ask(peer, now, out);
        } else if (doubt == null) {
            doubt = new Doubt(peer, there, now.nanos() + settleNanos);
        }
    }

    /** Asks unless another peer is being asked, or this one was and what it sent since brought nothing new. */
    private void ask(Origin peer, Time now, Effects out) {
        boolean fruitful = peer.equals(asked) && replica.applied() != appliedWhenAsked;
        if (fetch.isActive() || (asked != null && !fruitful)) {
            return;
        }
        asked = peer;
        askedUntil = now.nanos() + settings.syncInterval().toNanos();
        askedForLost = false;
        appliedWhenAsked = replica.applied();
        reports.ask(peer, Lane.BULK, out);
    }

    /** What peers are told. */
    DigestSender reports() {
        return reports;
    }

    /** A peer that was asked has only its state to offer. */
    void offer(Origin from, Time now, Effects out) {
        if (from.equals(asked) && !fetch.isActive()) {
            fetch.begin(from, capabilities.supports(from, Capability.COMPACT_SYNC), now, out);
        }
    }

    void chunk(Origin from, StateChunk chunk, Time now, Effects out) {
        fetched(() -> fetch.chunk(from, chunk, replica.map(), now, out), now);
    }

    void ranges(Origin from, RangeFrame answer, Time now, Effects out) {
        fetched(() -> fetch.ranges(from, answer, now, out), now);
    }

    /** Goes on taking in a state that has come. */
    void proceed(Time now, Effects out) {
        fetched(() -> replica.proceed(now, out), now);
    }

    private void fetched(Runnable step, Time now) {
        boolean wasActive = fetch.isActive();
        long before = replica.applied();
        step.run();
        if (wasActive && !fetch.isActive()) {
            asked = null;
        }
        if (replica.applied() != before) {
            rounds.hasten(now);
        }
    }
}
