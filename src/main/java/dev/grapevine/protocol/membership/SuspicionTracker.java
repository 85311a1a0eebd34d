package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MemberRumor.Evidence;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Tracks suspected members and decides when to declare them dead. A single observer never removes a member while other
 * live members could confirm the suspicion. A member is declared dead on this evidence:
 *
 * <ul>
 *   <li>Unanswered probes: Lifeguard's suspicion timeout has expired and at least two accusers agree.
 *   <li>Refused connections: two accusers agree, since a process that is only slow still accepts connections. A
 *       firewall also refuses, so the member first gets one probe timeout to refute over another member's link.
 *   <li>If no other member is left to confirm, the local accusation suffices after the same timeouts.
 * </ul>
 *
 * <p>A member is never removed while its link works and it answers probes. A rumor of its death is passed to the
 * member, which either refutes it or confirms it by failing the probe. If it already has two accusers, one probe
 * timeout of silence suffices, and the verdict is gossiped meanwhile. A healed partition therefore merges without
 * either side's verdicts removing live members on the other.
 *
 * <p>Without a link to the member, a verdict from an accuser that is, or recently was, dead locally is forwarded so
 * that the member can refute it, and takes effect only after the minimum suspicion timeout. In partial-view mode the
 * same applies to a verdict that arrives no later than the accusations.
 *
 * <p>A proxy that accepts and immediately closes counts as a refusal; a proxy that stays silent looks like a paused
 * member. If a peer has refuted a refusal, the firewall is probably still there. This node then reports the next
 * refusal only after another member has.
 *
 * <p>In partial-view mode, a node that is cut off accuses all unlinked members together, or it would report a quorum
 * for minutes. It dials each of them before its verdict. In single simulations of up to 200 members, it lost its
 * quorum after 20 to 30 s, and the verdicts took another 17 s per hundred members.
 */
final class SuspicionTracker {

    /** A node is cut off from most members if this many of its accusations are ignored, and one more for each link. */
    private static final int MIN_IGNORED = 8;

    private final Origin self;
    private final MembershipSettings settings;
    private final Set<Refinement> refinements;
    private final MemberTable table;
    private final GossipSender sender;
    private final Prober prober;
    private final ViewUpdater view;
    private final LocalHealth health;
    private final RandomGenerator random;
    private boolean isCutOff;

    SuspicionTracker(
            Origin self,
            MembershipSettings settings,
            Set<Refinement> refinements,
            MemberTable table,
            GossipSender sender,
            Prober prober,
            ViewUpdater view,
            LocalHealth health,
            RandomGenerator random) {
        this.self = self;
        this.settings = settings;
        this.refinements = refinements;
        this.table = table;
        this.sender = sender;
        this.prober = prober;
        this.view = view;
        this.health = health;
        this.random = random;
    }

    /** Accuses a member that failed a local probe. */
    void unanswered(Origin target, Step step) {
        MemberRecord record = table.get(target);
        if (record == null || !record.isPresent()) {
            return;
        }
        accuse(record, new MemberRumor.Suspect(target, record.incarnation, self, Evidence.SILENCE), step);
    }

    void dialFailed(Address address, DialFailure cause, Step step) {
        MemberRecord record = table.presentAt(address);
        if (record != null && record.suspicion != null) {
            record.suspicion.awaitsDial = false;
        }
        if (cause == DialFailure.CONNECTION_REFUSED || cause == DialFailure.CLOSED) {
            refused(address, step);
        } else if (cause == DialFailure.TIMEOUT || cause == DialFailure.UNREACHABLE) {
            unreachable(address, step);
        }
    }

    /** Handles a refused connection, which suggests that no process listens at the address. */
    private void refused(Address address, Step step) {
        MemberRecord record = table.presentAt(address);
        if (record == null || record.origin.equals(self) || sender.isLinked(record.origin)) {
            return;
        }
        record.refuses();
        boolean mayBeFirewall =
                record.isPathBlocked() && (record.suspicion == null || record.suspicion.refusals() == 0);
        if (mayBeFirewall) {
            unreachable(address, step);
        } else {
            accuseOfRefusal(record, step);
        }
    }

    private void accuseOfRefusal(MemberRecord record, Step step) {
        accuse(record, new MemberRumor.Suspect(record.origin, record.incarnation, self, Evidence.REFUSED), step);
    }

    /**
     * Handles a dial that got no answer. When only neighbours are probed, this detects a member that has none because
     * it is unreachable: every node that tries to make it a neighbour probes it.
     */
    private void unreachable(Address address, Step step) {
        MemberRecord record = prober.watchesNeighbours() ? table.presentAt(address) : null;
        if (record != null && !record.origin.equals(self) && !sender.isLinked(record.origin)) {
            prober.probeSoon(record.origin, step.now());
        }
    }

    /** Records a valid accusation, local or remote, against a present member. */
    void accuse(MemberRecord record, MemberRumor.Suspect claim, Step step) {
        boolean own = claim.accuser().equals(self);
        if (RumorPrecedence.overrides(claim, record.status, record.incarnation)) {
            view.suspect(record, claim.incarnation(), step);
        }
        Suspicion suspicion = record.suspicion;
        if (suspicion == null || claim.incarnation() < record.incarnation) {
            return;
        }
        if (!suspicion.accuse(claim.accuser(), claim.evidence(), own, step.now())) {
            return;
        }
        // A member that returns accuses most of the cluster, which would lose its quorum until all have refuted.
        boolean isCurrent = own || !isAcrossPartition(claim.accuser(), step.now());
        if (isCurrent) {
            view.reportSuspicion(record, step);
        }
        if (own) {
            step.note(ProtocolEvent.SUSPICION_RAISED);
        } else if ((isCurrent || !prober.watchesNeighbours()) && mayConfirm(record.origin, suspicion)) {
            prober.probeSoon(record.origin, step.now());
        }
        if (own && !table.isPresent(self)) {
            sender.sendAccusation(record.origin, step); // the others would reject an accuser that has left
        } else if (own && claim.evidence() == Evidence.REFUSED) {
            sender.spreadUrgently(claim);
        } else if (own ? record.verdict() == null : isNews(suspicion)) {
            sender.spread(claim);
        }
        boolean refused = claim.evidence() == Evidence.REFUSED;
        boolean mustNotifySuspect = !own && (refused || suspicion.accuserCount() == 2) && isDirectlyReachable(record);
        if (mustNotifySuspect) {
            sender.sendAccusation(
                    record.origin, step); // the other accusers may have no link over which it could refute
        } else if (!own && refused && record.isRefusing()) {
            accuseOfRefusal(record, step);
        }
        judge(record, step);
    }

    private static boolean isNews(Suspicion suspicion) {
        return suspicion.accuserCount() <= Suspicion.ENOUGH_CONFIRMATIONS + 1;
    }

    /**
     * Returns whether to probe a member that another node accuses. In a small cluster every node does. In a large one
     * the probability is chosen so that the missing confirmations arrive promptly at any cluster size. In an overloaded
     * partial view the member's neighbours confirm, because the relays of any other probe would have to dial it.
     */
    private boolean mayConfirm(Origin member, Suspicion suspicion) {
        if (!refinements.contains(Refinement.AGREEMENT) || suspicion.isAccusedBy(self)) {
            return false;
        }
        int wanted = Suspicion.ENOUGH_CONFIRMATIONS + 1 - suspicion.accuserCount();
        if (health.overload() > 0 && prober.watchesNeighbours()) {
            return wanted > 0 && sender.isLinked(member);
        }
        return wanted > 0 && random.nextInt(table.presentCount()) < 2 * wanted;
    }

    /** Handles a remote verdict that a present member is dead: verifies, defers or accepts it. */
    void condemn(MemberRecord record, MemberRumor.Dead claim, Step step) {
        boolean doubtful = isDeferred(record, step.now())
                || hadNoTimeToRefute(record, step.now())
                || isAcrossPartition(claim.accuser(), step.now());
        if (isDirectlyReachable(record)) {
            if (record.condemn(claim.incarnation(), claim.accuser())) {
                if (!prober.probeSoon(record.origin, step.now())) {
                    sender.sendRumors(record.origin, step); // otherwise the ping carries the verdict
                }
                if (record.isAgreed() && record.markVerdictGossiped()) {
                    sender.spread(claim);
                }
            }
        } else if (refinements.contains(Refinement.AGREEMENT) && doubtful) {
            doubt(record, claim, step);
        } else {
            view.markDead(record, claim.incarnation(), claim.accuser(), step);
            sender.spread(claim);
        }
    }

    /** Returns whether an earlier verdict still awaits a refutation, even if the reason to doubt it has since passed. */
    private static boolean isDeferred(MemberRecord record, long now) {
        return record.verdict() != null && record.suspicion != null && !record.suspicion.mayEnd(now);
    }

    /**
     * Returns whether the member was not accused here until just now. In partial-view mode this is how a partition
     * ends: few nodes had a link to an accuser on the other side, so the partition may have gone unnoticed.
     */
    private boolean hadNoTimeToRefute(MemberRecord record, long now) {
        Suspicion suspicion = record.suspicion;
        return prober.watchesNeighbours()
                && (suspicion == null
                        || !suspicion.mayEnd(now)
                        || !suspicion.hasLasted(settings.probeTimeout().toNanos() / 2, now));
    }

    /**
     * Returns whether the accuser is suspected or dead here, or was dead until recently. It was then partitioned away,
     * and the members that it declared dead meanwhile may be alive on this side.
     */
    private boolean isAcrossPartition(Origin accuser, long now) {
        MemberRecord record = table.peek(accuser);
        return record != null
                && (record.status != MemberStatus.ALIVE || record.hasReturnedSince(now - 2 * minTimeout()));
    }

    /** Gives the member the minimum suspicion timeout to refute, and gossips the verdict so that it learns of it. */
    private void doubt(MemberRecord record, MemberRumor.Dead claim, Step step) {
        if (!record.condemn(claim.incarnation(), claim.accuser()) && record.suspicion != null) {
            return;
        }
        if (record.suspicion == null || claim.incarnation() > record.incarnation) {
            view.suspect(record, claim.incarnation(), step);
        }
        if (record.suspicion != null) {
            record.suspicion.extend(step.now(), minTimeout());
        }
        if (!isAcrossPartition(claim.accuser(), step.now())) {
            view.reportSuspicion(record, step);
        }
        if (record.markVerdictGossiped()) {
            sender.spread(claim);
        }
    }

    /** Postpones the verdict on a member whose link is making progress, because its refutation may be queued there. */
    void progressed(Origin member, Step step) {
        MemberRecord record = table.peek(member);
        if (record != null && record.suspicion != null) {
            record.suspicion.extend(step.now(), minTimeout());
        }
    }

    private long minTimeout() {
        return Suspicion.minTimeout(settings, table.presentCount());
    }

    /** Discards the refusals recorded against a member whose link has opened. */
    void linkUp(MemberRecord record) {
        record.answers();
        if (record.suspicion != null) {
            record.suspicion.forgetRefusals();
        }
    }

    /** Re-evaluates a member whose link was lost, because the remote accusations may now suffice. */
    void linkDown(MemberRecord record, Step step) {
        judge(record, step);
    }

    void tick(Step step) {
        boolean wasCutOff = isCutOff;
        isCutOff = prober.watchesNeighbours()
                && ignoredAccusations(step.now())
                        >= MIN_IGNORED + sender.linked().size();
        if (isCutOff && !wasCutOff) {
            List.copyOf(table.present().keySet()).forEach(member -> presumeUnreachable(member, step));
        }
        for (MemberRecord record : view.suspects()) {
            judge(record, step);
        }
    }

    /** Finding hundreds of unreachable members one by one would take minutes. Those that gossip still reaches refute. */
    private void presumeUnreachable(Origin member, Step step) {
        MemberRecord record = table.get(member);
        if (record == null || member.equals(self) || sender.isLinked(member)) {
            return;
        }
        if (record.suspicion == null) {
            view.suspect(record, record.incarnation, step);
        }
        if (record.suspicion != null && !record.suspicion.isAccusedBy(self)) {
            record.suspicion.awaitsDial = true;
            unanswered(member, step);
        }
    }

    /** Counts this node's accusations that at most one other has confirmed in time, as if few had received them. */
    private long ignoredAccusations(long now) {
        return view.suspects().stream()
                .map(record -> record.suspicion)
                .filter(suspicion -> suspicion != null && isIgnored(suspicion, now))
                .count();
    }

    private boolean isIgnored(Suspicion suspicion, long now) {
        return suspicion.accuserCount() <= 2 && suspicion.isAccusedBy(self) && suspicion.hasLasted(minTimeout(), now);
    }

    void shift(long gap, long now) {
        for (MemberRecord record : view.suspects()) {
            if (record.suspicion != null) {
                record.suspicion.shift(gap, now + settings.probeTimeout().toNanos());
            }
        }
    }

    private void judge(MemberRecord record, Step step) {
        Suspicion suspicion = record.suspicion;
        if (suspicion == null) {
            return;
        }
        MemberRumor.Dead verdict = record.verdict();
        if (verdict != null && !isDirectlyReachable(record) && mayBelieve(verdict, suspicion, step.now())) {
            believe(record, verdict, step);
            return;
        }
        if (suspicion.awaitsDial && record.member != null) { // it may have been cut off together with this node
            if (suspicion.isProbeDue(step.now(), settings.probeTimeout().toNanos())) {
                step.emit(new Effect.LinkWanted(record.member));
            }
            return;
        }
        int heard = isIsolated() ? 2 : otherMembers() + 1; // an isolated node cannot receive confirmations
        boolean over = suspicion.isOver(step.now(), heard, settings)
                && suspicion.hasLasted(health.overload() == 0 ? 0 : (health.overload() + 1) * minTimeout(), step.now());
        boolean silent = over && isAgreed(suspicion) && !isDirectlyReachable(record);
        if (silent || isRefused(suspicion, record, step.now())) {
            view.declareDead(record, self, step);
        } else if (over
                && suspicion.isProbeDue(step.now(), settings.probeInterval().toNanos())) {
            prober.probeSoon(record.origin, step.now());
        }
    }

    /** A verdict from across a partition says nothing about this side, so one late ack must not confirm it. */
    private boolean mayBelieve(MemberRumor.Dead verdict, Suspicion suspicion, long now) {
        return suspicion.mayEnd(now)
                && (suspicion.hasLasted(minTimeout(), now) || !isAcrossPartition(verdict.accuser(), now));
    }

    private void believe(MemberRecord record, MemberRumor.Dead verdict, Step step) {
        boolean first = record.markVerdictGossiped();
        view.markDead(record, verdict.incarnation(), verdict.accuser(), step);
        if (first) {
            sender.spread(verdict);
        }
    }

    private boolean isRefused(Suspicion suspicion, MemberRecord record, long now) {
        if (sender.isLinked(record.origin)) {
            return false;
        }
        boolean waited = suspicion.isRefusedFor(settings.probeTimeout().toNanos(), now);
        return suspicion.refusals() >= 2
                ? waited || noMemberCanObject(suspicion)
                : waited && suspicion.isRefusedTo(self) && noMemberCanConfirm();
    }

    /** Returns whether every member either was refused or has itself refused two, so no link can carry a refutation. */
    private boolean noMemberCanObject(Suspicion suspicion) {
        return table.present().keySet().stream()
                .allMatch(member -> suspicion.isRefusedTo(member) || refusesTwo(member));
    }

    private boolean refusesTwo(Origin member) {
        MemberRecord record = table.peek(member);
        return record != null && record.suspicion != null && record.suspicion.refusals() >= 2;
    }

    private boolean isAgreed(Suspicion suspicion) {
        return suspicion.accuserCount() >= 2 || noMemberCanConfirm() || !refinements.contains(Refinement.AGREEMENT);
    }

    /** Returns whether all links are down and all other members are suspected, so no confirmation can arrive. */
    private boolean isIsolated() {
        return sender.peers().isEmpty() && noMemberCanConfirm();
    }

    private boolean noMemberCanConfirm() {
        return otherMembers() <= table.suspectCount();
    }

    private int otherMembers() {
        return table.presentCount() - (table.isPresent(self) ? 1 : 0);
    }

    /** Returns whether the link to the member is open and no local probe has failed. This outweighs any rumor. */
    boolean isDirectlyReachable(MemberRecord record) {
        boolean accused = record.suspicion != null && record.suspicion.isAccusedBy(self);
        return refinements.contains(Refinement.AGREEMENT)
                && sender.isLinked(record.origin)
                && record.status != MemberStatus.DEAD
                && !accused;
    }
}
