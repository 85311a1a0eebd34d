package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MemberRumor.Evidence;
import dev.grapevine.protocol.step.ProtocolEvent;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Who is suspected, and when a suspicion becomes a death: no observer alone removes a member while others live who could
 * have confirmed it.
 *
 * <ul>
 *   <li>Silence: when Lifeguard's time-out is over and at least two accusers agree.
 *   <li>Refusal: when two accusers agree, since a process that is merely slow still accepts connections, and one probe
 *       time-out has passed in which the member could refute over the link of somebody else: a firewall refuses as well.
 *   <li>Where nobody else is left to confirm, the own accusation is enough after the same times.
 *   <li>Never while a link to the member works and its probes are answered: hearsay is then put to the member itself, which
 *       refutes it, or fails the probe and so confirms it. Where two accuse it already, silence for one probe time-out is
 *       enough, and the verdict travels on meanwhile. A healed partition therefore merges without anybody being removed on
 *       the word of the other side. Where there is no link to the member, the word of somebody who is or just was dead
 *       here is passed on until the member hears and refutes it; it takes force only after the least time of a suspicion.
 *       So it is beyond a full mesh with a death that is heard of no later than the accusations.
 * </ul>
 */
final class SuspicionTracker {

    private final Origin self;
    private final MembershipSettings settings;
    private final Set<Refinement> refinements;
    private final MemberTable table;
    private final GossipSender sender;
    private final Prober prober;
    private final ViewUpdater view;
    private final RandomGenerator random;

    SuspicionTracker(
            Origin self,
            MembershipSettings settings,
            Set<Refinement> refinements,
            MemberTable table,
            GossipSender sender,
            Prober prober,
            ViewUpdater view,
            RandomGenerator random) {
        this.self = self;
        this.settings = settings;
        this.refinements = refinements;
        this.table = table;
        this.sender = sender;
        this.prober = prober;
        this.view = view;
        this.random = random;
    }

    /** A probe of this member ended without any answer. */
    void unanswered(Origin target, Step step) {
        MemberRecord record = table.get(target);
        if (record == null || !record.isPresent()) {
            return;
        }
        accuse(record, new MemberRumor.Suspect(target, record.incarnation, self, Evidence.SILENCE), step);
    }

    /** Nothing listens at this address any more. */
    void refused(Address address, Step step) {
        MemberRecord record = table.presentAt(address);
        if (record == null || record.origin.equals(self) || sender.isLinked(record.origin)) {
            return;
        }
        record.refuses();
        if (record.isPathBlocked() && (record.suspicion == null || record.suspicion.refusals() == 0)) {
            unreachable(address, step);
        } else {
            accuseOfRefusal(record, step);
        }
    }

    private void accuseOfRefusal(MemberRecord record, Step step) {
        accuse(record, new MemberRumor.Suspect(record.origin, record.incarnation, self, Evidence.REFUSED), step);
    }

    /**
     * Nothing answers at this address. Where only neighbours are probed in turn, this is how a member that has none, since
     * nobody gets a link to it, is found out: whoever would choose it probes it.
     */
    void unreachable(Address address, Step step) {
        MemberRecord record = prober.watchesNeighbours() ? table.presentAt(address) : null;
        if (record != null && !record.origin.equals(self) && !sender.isLinked(record.origin)) {
            prober.probeSoon(record.origin, step.now());
        }
    }

    /** An accusation that may be heard, about a present member: of another accuser, or of this member. */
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
        if (own) {
            step.note(ProtocolEvent.SUSPICION_RAISED);
        } else if (mayConfirm(suspicion)) {
            prober.probeSoon(record.origin, step.now());
        }
        if (own && claim.evidence() == Evidence.REFUSED) {
            sender.spreadUrgently(claim);
        } else if (own ? record.verdict() == null : isNews(suspicion)) {
            sender.spread(claim);
        }
        boolean refused = claim.evidence() == Evidence.REFUSED;
        if (!own && (refused || suspicion.accuserCount() == 2) && isDirectlyReachable(record)) {
            sender.sendAccusation(record.origin, step); // others may have no link over which it could refute
        } else if (!own && refused && record.isRefusing()) {
            accuseOfRefusal(record, step);
        }
        judge(record, step);
    }

    private static boolean isNews(Suspicion suspicion) {
        return suspicion.accuserCount() <= Suspicion.ENOUGH_CONFIRMATIONS + 1;
    }

    /**
     * Whether this member probes somebody whom it hears accused: all do in a small cluster; in a large one so many do by
     * chance that the confirmations which are still wanted come at once, however large it is.
     */
    private boolean mayConfirm(Suspicion suspicion) {
        if (!refinements.contains(Refinement.AGREEMENT) || suspicion.isAccusedBy(self)) {
            return false;
        }
        int wanted = Suspicion.ENOUGH_CONFIRMATIONS + 1 - suspicion.accuserCount();
        return wanted > 0 && random.nextInt(table.presentCount()) < 2 * wanted;
    }

    /** Somebody declared a present member dead: put to the test, doubted or believed. */
    void condemn(MemberRecord record, MemberRumor.Dead claim, Step step) {
        boolean doubtful = hadNoTimeToRefute(record, step.now()) || isAcrossPartition(claim.accuser(), step.now());
        if (isDirectlyReachable(record)) {
            if (record.condemn(claim.incarnation(), claim.accuser())) {
                if (!prober.probeSoon(record.origin, step.now())) {
                    sender.sendRumors(record.origin, step); // else the ping says it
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

    /**
     * Whether nobody accused the member here until just now, so that it had no time to refute. Beyond a full mesh a split ends like
     * this: few had a link to an accuser on the other side, so that it may not even have been missed.
     */
    private boolean hadNoTimeToRefute(MemberRecord record, long now) {
        Suspicion suspicion = record.suspicion;
        return prober.watchesNeighbours()
                && (suspicion == null
                        || !suspicion.mayEnd(now)
                        || !suspicion.hasLasted(settings.probeTimeout().toNanos() / 2, now));
    }

    /**
     * Whether the accuser is suspected or dead here, or was dead until just now: then it was a split that kept it from others, and whom it
     * buried meanwhile may be well on this side.
     */
    private boolean isAcrossPartition(Origin accuser, long now) {
        MemberRecord record = table.peek(accuser);
        return record != null
                && (record.status != MemberStatus.ALIVE || record.hasReturnedSince(now - 2 * minTimeout()));
    }

    /** Gives the member the least time of a suspicion to refute, and passes on what it has to hear. */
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
        if (record.markVerdictGossiped()) {
            sender.spread(claim);
        }
    }

    private long minTimeout() {
        return Suspicion.minTimeout(settings, table.presentCount());
    }

    /** The link to a member opened: its address answers. */
    void linkUp(MemberRecord record) {
        record.answers();
        if (record.suspicion != null) {
            record.suspicion.forgetRefusals();
        }
    }

    /** The link to a member was lost: what others accuse it of may be enough now. */
    void linkDown(MemberRecord record, Step step) {
        judge(record, step);
    }

    void tick(Step step) {
        for (MemberRecord record : view.suspects()) {
            judge(record, step);
        }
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
        if (suspicion == null || !table.isPresent(self)) {
            return; // also after leaving: who has left removes nobody
        }
        MemberRumor.Dead verdict = record.verdict();
        if (verdict != null && !isDirectlyReachable(record) && suspicion.mayEnd(step.now())) {
            believe(record, verdict, step);
            return;
        }
        int heard = isIsolated()
                ? 2
                : table.presentCount(); // as where there are but two: nobody waits for what cannot come
        boolean over = suspicion.isOver(step.now(), heard, settings);
        boolean silent = over && isAgreed(suspicion) && !isDirectlyReachable(record);
        if (silent || isRefused(suspicion, record, step.now())) {
            view.declareDead(record, self, step);
        } else if (over
                && suspicion.isProbeDue(step.now(), settings.probeInterval().toNanos())) {
            prober.probeSoon(record.origin, step.now());
        }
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

    /** Whether everybody is refused, or refuses two itself: nobody has a link over which the member could speak. */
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

    /** Whether all links are gone and everybody is suspected: a confirmation could not even arrive. */
    private boolean isIsolated() {
        return sender.peers().isEmpty() && noMemberCanConfirm();
    }

    private boolean noMemberCanConfirm() {
        int others = table.presentCount() - table.suspectCount() - 1;
        return others <= 0;
    }

    /** Whether the own link to a member works and no probe of it has failed: stronger than hearsay. */
    boolean isDirectlyReachable(MemberRecord record) {
        boolean accused = record.suspicion != null && record.suspicion.isAccusedBy(self);
        return refinements.contains(Refinement.AGREEMENT)
                && sender.isLinked(record.origin)
                && record.status != MemberStatus.DEAD
                && !accused;
    }
}
