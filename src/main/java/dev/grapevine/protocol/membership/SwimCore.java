package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.peer.MemberView;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.Pace;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Maintains cluster membership with SWIM (Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent Infection-style
 * Process Group Membership Protocol", DSN 2002) and Lifeguard (Dadgar, Phillips, Currey, "Lifeguard: Local Health
 * Awareness for More Accurate Failure Detection", 2018), over links that the overlay opens. A failure is detected in
 * bounded time.
 *
 * <p>{@link MemberTable} owns each member's status, incarnation and suspicion, and {@link LocalMember} writes this
 * member's record. {@link Prober} and {@link ProbeRelay} hold the probes in flight, {@link GossipSender} the rumors to
 * spread, and {@link TableSync} and {@link MetadataSync} the transfers.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>At most one epoch is present per id and per address.
 *   <li>Only a member raises its own incarnation. That is how it refutes a suspicion, or rejoins after a wrong removal.
 *   <li>A single observer never removes a member while others could confirm the suspicion.
 *   <li>An invalid claim never throws, but yields an {@link Effect.Rejected}.
 * </ul>
 *
 * @hidden
 */
public final class SwimCore implements MemberView {

    private final MembershipSettings settings;
    private final LocalPauseDetector pauseDetector;
    private final LocalHealth health;
    private final MemberTable table;
    private final GossipSender sender;
    private final Prober prober;
    private final ProbeRelay relays;
    private final ViewUpdater view;
    private final SuspicionTracker suspicions;
    private final LocalMember self;
    private final boolean discountsPauses;
    private final MetadataSync metadata;
    private final RumorHandler rumorHandler;
    private final TableSync sync;
    private final LinkAdmissionPolicy admission;
    private @Nullable LeaveAnnouncer leaving;

    /**
     * Creates the core of a member that has not joined yet and sends nothing.
     *
     * @param self the local member
     * @param settings the failure detection and gossip settings
     * @param holdsJoins whether join events are being held back from the application, which digests tell the peers
     * @param random the source of randomness, used only within steps
     * @param now the current time
     */
    public SwimCore(
            Member self, MembershipSettings settings, BooleanSupplier holdsJoins, RandomGenerator random, Time now) {
        this(self, settings, Refinement.all(), holdsJoins, random, now);
    }

    SwimCore(
            Member self,
            MembershipSettings settings,
            Set<Refinement> refinements,
            BooleanSupplier holdsJoins,
            RandomGenerator random,
            Time now) {
        this.settings = settings;
        this.health = new LocalHealth(refinements.contains(Refinement.LOCAL_HEALTH) ? LocalHealth.MAX : 0);
        this.table = new MemberTable(settings.maxMembers());
        this.sender = new GossipSender(self.zone(), settings, refinements, table, random);
        this.pauseDetector = new LocalPauseDetector(settings, now.nanos());
        this.prober = new Prober(settings, refinements, table, sender, health, pauseDetector, random);
        this.relays = new ProbeRelay(settings, refinements, table, sender);
        this.view = new ViewUpdater(settings, table, sender, prober);
        this.suspicions =
                new SuspicionTracker(self.origin(), settings, refinements, table, sender, prober, view, health, random);
        this.self = new LocalMember(self, table, sender, health);
        this.discountsPauses = refinements.contains(Refinement.OWN_PAUSE);
        this.metadata = new MetadataSync(settings, table, sender, view, random);
        this.rumorHandler = new RumorHandler(this.self, table, sender, view, suspicions, prober, metadata);
        this.sync = new TableSync(settings, table, sender, view, rumorHandler, holdsJoins);
        this.admission = new LinkAdmissionPolicy(this.self, table, sender, view, rumorHandler);
    }

    /**
     * Makes the local member {@link MemberStatus#ALIVE} and starts probing and gossip. Further calls have no effect.
     *
     * @param now the current time
     * @param out receives the effects
     */
    public void join(Time now, Effects out) {
        if (self.hasJoined()) {
            return;
        }
        Step step = Step.at(now, out);
        self.join(step);
        sender.start(step.now());
        prober.start(step.now());
        sync.start(step.now());
        sender.linked().forEach(peer -> sync.sendDigest(peer, step));
        sender.flush(step);
    }

    /** Starts or stops tracking the views of new peers for {@link #knowsMembersOf}. */
    public void initialSync(boolean active) {
        sync.initialSync(active);
        if (!active) {
            rumorHandler.initialSyncEnded();
        }
    }

    /**
     * Returns whether a linked peer and all members that it knows have been announced here; queries the peer if
     * necessary.
     */
    public boolean knowsMembersOf(Origin peer, Time now, Effects out) {
        MemberStatus status = status(peer);
        boolean mustRefute = status == MemberStatus.SUSPECT || status == MemberStatus.DEAD;
        return sync.knowsMembersOf(peer, Step.at(now, out)) && !mustRefute && !view.isAnnouncing();
    }

    /**
     * Returns, during the initial sync, whether every other member is linked, has reported this one to its application,
     * and knows no member that is unknown here.
     */
    public boolean isKnownToAll(Time now, Effects out) {
        return sync.isReportedByAll()
                && table.present().keySet().stream()
                        .allMatch(member -> self.has(member) || knowsMembersOf(member, now, out));
    }

    /**
     * Announces a graceful leave. Emits {@link Effect.LeaveConfirmed} when all linked peers have acknowledged it, or
     * after {@link MembershipSettings#leaveTimeout}. The node keeps detecting failures. Before the join,
     * the leave is confirmed immediately. Further calls have no effect.
     *
     * @param now the current time
     * @param out receives the effects
     */
    public void leave(Time now, Effects out) {
        leave(sender.linked(), now, out);
    }

    /** Like {@link #leave(Time, Effects)}, for peers that need not be linked. */
    public void leave(Collection<Origin> peers, Time now, Effects out) {
        if (leaving != null) {
            return;
        }
        if (!self.hasJoined()) {
            out.add(new Effect.LeaveConfirmed());
            return;
        }
        Step step = Step.at(now, out);
        MemberRumor.Left left = self.leave(step);
        leaving = new LeaveAnnouncer(left, settings, peers, step);
    }

    /** Repeats the announcement of a leave, if any, to a peer that is now reached through a relay. */
    public void routeOpened(Origin peer, Time now, Effects out) {
        if (leaving != null) {
            leaving.announceTo(peer, Step.at(now, out));
        }
    }

    @Override
    public @Nullable Member departed(Origin origin) {
        MemberRecord record = table.peek(origin);
        return record != null && record.status == MemberStatus.LEFT ? record.member : null;
    }

    /**
     * Replaces the local member's metadata. Before the join this sets the initial metadata; after a leave it has no
     * effect.
     *
     * @param labels the metadata, within the limits of {@link Member}
     * @param now the current time
     * @param out receives the effects
     */
    public void updateMetadata(Map<String, String> labels, Time now, Effects out) {
        self.relabel(labels, Step.at(now, out));
    }

    /**
     * Returns the configured gossip rate for the current cluster size.
     *
     * @return the rate that applies until {@link #pace} overrides it
     */
    public Pace configuredPace() {
        return sender.configuredPace();
    }

    /**
     * Sets the gossip rate from the next round on.
     *
     * @param changed the fanout, interval and maximum frame size. Its bandwidth budget includes urgent rumors and is
     *     enforced by delaying rounds
     */
    public void pace(Pace changed) {
        sender.pace(changed);
    }

    /**
     * Advances the timers. At this or any other input, a gap of more than half a probe interval since the last tick, or
     * since the next tick was due, counts as a local pause. Probe and suspicion deadlines are extended by that gap
     * before any member is accused.
     *
     * @param now the current time
     * @param out receives the effects
     */
    public void tick(Time now, Effects out) {
        Step step = beginStep(now, out);
        table.settle();
        pauseDetector.ticked(step.now());
        if (!self.hasJoined()) {
            return;
        }
        for (Origin silent : prober.tick(step)) {
            suspicions.unanswered(silent, step);
        }
        relays.tick(step);
        if (leaving != null) {
            leaving.tick(step);
        }
        if (!pauseDetector.isDeaf()) {
            suspicions.tick(step);
        }
        sync.tick(step);
        view.expireTombstones(step);
        metadata.tick(step);
        sender.tick(health.overload(), step);
        sender.flush(step);
    }

    /** Takes a tick that only other cores needed as evidence that the node is running, or has just been paused. */
    public void skipTick(Time now, Effects out) {
        pauseDetector.ticked(beginStep(now, out).now());
    }

    /**
     * Returns the maximum delay until the next tick. A tick is due immediately while a suspicion, transfer or leave is
     * in progress, or the node receives nothing. Otherwise it is due with the next step of a probe or of gossip. Periodic
     * table comparisons and tombstone expiry need no tick of their own.
     *
     * @param now the current time
     * @return the delay in nanoseconds; zero or less means immediately
     */
    public long untilTick(Time now) {
        boolean atRest = (leaving == null || leaving.isOver())
                && !table.hasSuspects()
                && !pauseDetector.isDeaf()
                && relays.isIdle()
                && sync.isIdle()
                && metadata.isIdle()
                && !view.isAnnouncing();
        return atRest ? Math.min(prober.untilDue(now.nanos()), sender.untilRound(now.nanos())) : 0;
    }

    /**
     * Declares an idle period without ticks, so that it is not mistaken for a local pause. Applies until the next call.
     *
     * @param now the current time
     * @param nanos the length of the period in nanoseconds, or 0 if ticks continue at the regular rate
     */
    public void resting(Time now, long nanos) {
        pauseDetector.resting(now.nanos(), now.nanos() + nanos);
    }

    /**
     * Sets whether regular probes target all members or, in partial-view mode, only linked ones. Every member has about
     * the same number of links, so it has a constant number of observers at any cluster size and still receives one
     * probe per period. This resembles the monitoring overlay of Rapid (Suresh et al., "Stable and Consistent
     * Membership at Scale with Rapid", USENIX ATC 2018, section 4.1). The rules for declaring a member dead do not
     * change.
     *
     * @param only whether regular probes target only linked members
     */
    public void watchNeighbours(boolean only) {
        prober.watchNeighbours(only);
    }

    /** Sets the most peers in a full mesh. Up to that size, a new member dials all others and needs little gossip. */
    public void setMeshLimit(int peers) {
        sender.setMeshLimit(peers);
    }

    /** Extends probes and suspicions as Lifeguard's score does, by a level of overload from 0 to 8. */
    public void setOverload(int level) {
        health.setOverload(level);
    }

    /**
     * Schedules an extra probe within half a probe timeout, to measure the round-trip time.
     *
     * @param member the target; ignored if it is not present
     * @param now the current time
     */
    public void probeSoon(Origin member, Time now) {
        if (table.isPresent(member)) {
            prober.probeSoon(member, now.nanos());
        }
    }

    /** Pings a peer to test its link. The lack of an answer raises no suspicion. */
    public void ping(Origin peer, Effects out) {
        out.add(new Effect.Send(peer, Lane.CONTROL, new MembershipFrame.Ping(sender.nextSequence(), peer, List.of())));
    }

    /**
     * Decides whether a connecting peer may have a link. Of two processes with the same id, the one with the later
     * epoch wins. If the epochs are equal, the lower address wins.
     *
     * @param peer the peer's description of itself
     * @return the reason to refuse the peer, or null if it may have a link
     */
    public @Nullable DialFailure judge(Member peer) {
        return admission.judge(peer);
    }

    /**
     * Handles a new link and admits its peer. A peer that has a tombstone is notified and may refute it. A peer that
     * left or was superseded by a later epoch is not admitted.
     *
     * @param peer the peer's description from the handshake
     * @param dialled whether this node opened the connection
     * @param now the current time
     * @param out receives the effects
     * @return false if the link is refused, and is being closed
     */
    public boolean linkUp(Member peer, boolean dialled, Time now, Effects out) {
        Step step = beginStep(now, out);
        Origin origin = peer.origin();
        DialFailure refusal = admission.judge(peer);
        boolean isReplacement = sender.isLinked(origin);
        sender.linkUp(origin);
        prober.linkUp(origin);
        if (!admission.admits(peer, refusal, step)) {
            return false;
        }
        rumorHandler.meet(peer, step);
        if (isReplacement) {
            prober.pingAgain(origin, step);
        }
        relays.linkUp(origin, step);
        if (leaving != null) {
            leaving.announceTo(origin, step);
        }
        sync.linkUp(origin, dialled, step);
        sender.flush(step);
        return true;
    }

    /** Records when a linked peer started, on this node's clock. */
    public void recordStart(Origin peer, long startedAt) {
        rumorHandler.recordStart(peer, startedAt);
    }

    /** Exchanges tombstones with a linked peer that a partition has hidden since it started, at the given time. */
    public void metLate(Origin peer, long startedAt, Time now, Effects out) {
        rumorHandler.metLate(peer, startedAt, beginStep(now, out));
    }

    /** Handles a link that both sides have agreed to close, before {@link #linkDown}. */
    public void linkReleased(Origin peer) {
        prober.linkReleased(peer);
    }

    /**
     * Handles a lost link. Unless this node closed it, an indirect probe of the peer starts immediately.
     *
     * @param peer the peer of the link
     * @param cause the reason for the loss
     * @param now the current time
     * @param out receives the effects
     */
    public void linkDown(Origin peer, LinkLoss cause, Time now, Effects out) {
        Step step = beginStep(now, out);
        sender.linkDown(peer);
        metadata.linkDown(peer);
        sync.linkDown(peer, step);
        prober.linkDown(peer);
        if (leaving != null) {
            leaving.linkDown(peer, step);
        }
        MemberRecord record = table.get(peer);
        if (record != null && record.isPresent()) {
            rumorHandler.linkDown(record, step);
            suspicions.linkDown(record, step);
            if (cause != LinkLoss.LOCAL) {
                prober.linkLost(peer, step);
            }
        }
        if (sender.peers().isEmpty()) {
            pauseDetector.alone();
            prober.alone(step.now());
        }
        sender.flush(step);
    }

    /**
     * Handles a failed dial. A refused connection to an unlinked member is strong evidence that it is dead, and is
     * gossiped immediately. If only neighbours are probed regularly, a member that does not answer gets an extra probe.
     *
     * @param address the dialled address
     * @param cause the reason for the failure
     * @param now the current time
     * @param out receives the effects
     */
    public void dialFailed(Address address, DialFailure cause, Time now, Effects out) {
        if (!self.hasJoined()) {
            return;
        }
        Step step = beginStep(now, out);
        suspicions.dialFailed(address, cause, step);
        sender.flush(step);
    }

    /**
     * Handles an inbound frame.
     *
     * @param from the peer that sent it
     * @param frame the frame
     * @param now the current time
     * @param out receives the effects
     */
    public void receive(Origin from, MembershipFrame frame, Time now, Effects out) {
        Step step = beginStep(now, out);
        discountPause(pauseDetector.heard(step.now()), step);
        if (frame instanceof MembershipFrame.Sync) {
            sync.receive(from, frame, step);
        } else {
            for (MemberRumor claim : frame.rumors()) {
                rumorHandler.handle(claim, from, step);
            }
            dispatch(from, frame, step);
        }
        sender.flush(step);
    }

    /** Takes the progress of a peer's link for an answer to the pings that wait behind its backlog. */
    public void progressed(Origin peer, Time now, Effects out) {
        Step step = beginStep(now, out);
        prober.end(peer);
        relays.progressed(peer, step);
        suspicions.progressed(peer, step);
    }

    /** Dispatches a frame, whose piggybacked rumors have already been applied, by its type. */
    private void dispatch(Origin from, MembershipFrame frame, Step step) {
        if (frame instanceof MembershipFrame.Ping ping) {
            acknowledge(from, ping, step);
        } else if (frame instanceof MembershipFrame.Ack ack) {
            if (!relays.onAck(from, ack, step)) {
                prober.onAck(from, ack, step);
            }
        } else if (frame instanceof MembershipFrame.PingRequest request) {
            relays.onRequest(from, request, step);
        } else if (frame instanceof MembershipFrame.Nack nack) {
            prober.onNack(from, nack);
        } else if (frame instanceof MembershipFrame.MetadataRequest request) {
            metadata.onRequest(from, request, step);
        } else if (frame instanceof MembershipFrame.Metadata labels) {
            metadata.onAnswer(from, labels, step);
        } else if (frame instanceof MembershipFrame.Leave) {
            confirmLeave(from, step);
        } else if (frame instanceof MembershipFrame.LeaveAck && leaving != null) {
            leaving.onAck(from, step);
        } else {
            sync.receive(from, frame, step);
        }
    }

    private void acknowledge(Origin from, MembershipFrame.Ping ping, Step step) {
        if (self.has(ping.target())) {
            sender.send(from, new MembershipFrame.Ack(ping.sequence(), sender.rumorsFor(from)), step);
        } else {
            step.reject(RejectReason.FORGED_ORIGIN, from, "ping addressed to another member: " + ping.target());
        }
    }

    private void confirmLeave(Origin from, Step step) {
        MemberRecord record = table.peek(from);
        if (record != null && record.status == MemberStatus.LEFT) {
            // The member would answer its own leave with another, until that rumor had used up its transmissions.
            List<MemberRumor> rumors = sender.rumorsFor(from).stream()
                    .filter(rumor -> !rumor.subject().equals(from))
                    .toList();
            step.emit(new Effect.Send(from, Lane.CONTROL, new MembershipFrame.LeaveAck(rumors)));
        } else {
            step.reject(RejectReason.INVALID_RUMOR, from, "leave frame without a Left rumor for its sender");
        }
    }

    @Override
    public Map<Origin, Member> present() {
        return table.present();
    }

    @Override
    public @Nullable MemberStatus status(Origin origin) {
        MemberRecord record = table.peek(origin);
        return record == null ? null : record.status;
    }

    /**
     * Returns whether no member is suspected. Every linked peer has then been processing its frames, except possibly in
     * the last few seconds.
     *
     * @return false while any member is suspected
     */
    public boolean isCalm() {
        return !table.hasSuspects();
    }

    /**
     * Returns Lifeguard's local health score.
     *
     * @return 0 if probes are answered in time, up to 8
     */
    public int healthScore() {
        return self.healthScore();
    }

    /** Starts a step. Checks for a local pause first, because any input may be the first after one, not only a tick. */
    private Step beginStep(Time now, Effects out) {
        Step step = Step.at(now, out);
        discountPause(pauseDetector.awake(step.now()), step);
        return step;
    }

    /** Extends the probe and suspicion deadlines by the time in which this node could not receive. */
    private void discountPause(long gap, Step step) {
        if (gap > 0 && self.hasJoined() && discountsPauses) {
            step.note(ProtocolEvent.OWN_PAUSE_NOTICED);
            prober.shift(gap, step.now());
            suspicions.shift(gap, step.now());
        }
    }
}
