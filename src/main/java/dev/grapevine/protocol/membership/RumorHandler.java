package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Validates and applies incoming rumors (SWIM, section 4.2). A stale claim is dropped silently; a claim that a correct
 * member never makes is reported as rejected.
 *
 * <p>Table comparisons cover only present members. A peer that returns therefore receives up to 128 tombstones of
 * members that started and ended in its absence, and reports an open-ended gap for those that it never knew. A member
 * that started while cut off has nothing to refute, so members that first meet after both have run for 5 s exchange
 * tombstones too.
 *
 * <p>After a tombstone has expired, a returning member can reintroduce the dead member once, for about half a minute.
 */
final class RumorHandler {

    /** How long a member may be unreachable before it is suspected here. In a large cluster that takes a minute. */
    private static final long UNNOTICED_NANOS = 300_000_000_000L;

    /** The time that two sides take to exchange their tombstones when they first meet. */
    private static final long MERGE_NANOS = 30_000_000_000L;

    private final LocalMember self;
    private final MemberTable table;
    private final GossipSender sender;
    private final ViewUpdater view;
    private final SuspicionTracker suspicions;
    private final Prober prober;
    private final MetadataSync metadata;
    private @Nullable Long metLateAt;

    /** When this member last heard that it was declared dead. */
    private @Nullable Long returnedAt;

    RumorHandler(
            LocalMember self,
            MemberTable table,
            GossipSender sender,
            ViewUpdater view,
            SuspicionTracker suspicions,
            Prober prober,
            MetadataSync metadata) {
        this.self = self;
        this.table = table;
        this.sender = sender;
        this.view = view;
        this.suspicions = suspicions;
        this.prober = prober;
        this.metadata = metadata;
    }

    void handle(MemberRumor claim, Origin from, Step step) {
        Origin subject = claim.subject();
        if (RumorPrecedence.isInvalid(claim)) {
            step.reject(RejectReason.INVALID_RUMOR, from, "invalid rumor: " + claim);
        } else if (self.has(subject)) {
            returnedAt = claim instanceof MemberRumor.Dead ? Long.valueOf(step.now()) : returnedAt;
            self.handle(claim, from, step);
        } else if (subject.id().equals(self.origin.id())) {
            self.handleOtherEpoch(claim, from, step);
        } else if (claim.incarnation() > RumorPrecedence.MAX_LEAP && isLeap(claim, from)) {
            step.reject(RejectReason.INVALID_RUMOR, from, "incarnation is too far ahead: " + claim);
        } else if (claim instanceof MemberRumor.Alive alive) {
            alive(alive, from, step);
        } else if (claim instanceof MemberRumor.Suspect suspect) {
            suspect(suspect, from, step);
        } else if (claim instanceof MemberRumor.Dead dead) {
            reportIfOutlived(subject, step);
            dead(dead, from, step);
        } else if (claim instanceof MemberRumor.Left left) {
            reportIfOutlived(subject, step);
            left(left, from, step);
        }
    }

    private boolean isLeap(MemberRumor claim, Origin from) {
        MemberRecord known = table.peek(claim.subject());
        return !from.equals(claim.subject()) && RumorPrecedence.isLeap(claim, known == null ? 0 : known.incarnation);
    }

    private void alive(MemberRumor.Alive claim, Origin from, Step step) {
        if (table.isKnown(claim)) {
            return; // by far the most frequent case: a duplicate
        }
        Member member = claim.member();
        MemberRecord known = table.peek(member.origin());
        if (member.address().equals(self.member().address())) {
            // An earlier epoch may have used this node's address, but a later one cannot.
            if (member.origin().epoch() > self.origin.epoch()) {
                step.reject(RejectReason.INVALID_RUMOR, from, "rumor claims the local member's address: " + claim);
            }
            return;
        }
        if (view.supersederOf(member.origin(), member) != null || !isCredible(claim, known, from, step)) {
            return;
        }
        MemberRecord record = table.get(member.origin());
        boolean wasRefusing = record != null && record.suspicion != null && record.suspicion.refusals() > 0;
        if (record != null && record.isPresent()) {
            view.renew(record, claim, step);
        } else if (!view.admit(claim, from, step)) {
            return;
        }
        if (wasRefusing) {
            sender.spreadUrgently(claim); // nodes whose connections were refused wait only briefly
        } else if (record == null && !prober.watchesNeighbours()) {
            sender.spreadJoin(claim);
        } else {
            sender.spread(claim);
        }
        metadata.heard(member.origin(), from, step);
        if (record != null) {
            sendMissedMembers(record, step);
        }
    }

    /** Tells a peer that has returned of the members that may have started and ended meanwhile, youngest first. */
    private void sendMissedMembers(MemberRecord peer, Step step) {
        long since = peer.absentSince;
        boolean hasReturned =
                since != MemberRecord.NOT_ABSENT && peer.status == MemberStatus.ALIVE && sender.isLinked(peer.origin);
        if (!hasReturned) {
            return;
        }
        peer.absentSince = MemberRecord.NOT_ABSENT;
        long cutOffAt = since - UNNOTICED_NANOS;
        // Epochs come from different clocks, so they decide only if the peer's start is unknown.
        long from = peer.startedAt != null && peer.startedAt - cutOffAt > 0 ? peer.startedAt : cutOffAt;
        sendTombstones(peer.origin, from, peer.startedAt == null ? peer.origin.epoch() : Long.MIN_VALUE, step);
    }

    void recordStart(Origin peer, long startedAt) {
        MemberRecord record = table.get(peer);
        if (record != null && record.met && (record.startedAt == null || startedAt - record.startedAt < 0)) {
            record.startedAt = startedAt;
        }
    }

    void initialSyncEnded() {
        for (Origin peer : sender.linked()) {
            MemberRecord record = table.peek(peer);
            if (record != null && record.met) {
                record.isInitialPeer = true;
            }
        }
    }

    void metLate(Origin peer, long startedAt, Step step) {
        metLateAt = step.now();
        sendTombstones(peer, startedAt, Long.MIN_VALUE, step);
    }

    private void sendTombstones(Origin peer, long since, long afterEpoch, Step step) {
        List<MemberRumor> ended = table.tombstonesSince(since).stream()
                .filter(tomb -> tomb.origin.epoch() > afterEpoch)
                .sorted(Comparator.comparingLong(tomb -> -tomb.origin.epoch()))
                .limit(TableSync.MAX_TOMBSTONES)
                .flatMap(tomb -> tomb.claims().stream())
                .toList();
        if (!ended.isEmpty()) {
            sender.send(peer, new MembershipFrame.Sync(ended), step);
        }
    }

    /**
     * Returns whether to accept the claim. It must not change the description of a member that had a direct link, which
     * is fixed for the epoch, revive a member that announced its own leave, or displace one whose link works.
     */
    private boolean isCredible(MemberRumor.Alive claim, @Nullable MemberRecord known, Origin from, Step step) {
        if (known != null && known.leftItself) {
            return false;
        }
        boolean contradictsHandshake = known != null && known.met && isAnotherDescription(claim.member(), known.member);
        if (contradictsHandshake) {
            step.reject(RejectReason.INVALID_RUMOR, from, "rumor contradicts the member's handshake: " + claim);
            return false;
        }
        return !displacesLiveMember(claim.member(), from, step);
    }

    /**
     * Returns whether admitting the member would displace one whose link works, and probes that one: if it has really
     * ended, its link breaks or the probe fails. The exception is a later epoch of the same id that announces itself
     * directly. The local member is never displaced.
     */
    boolean displacesLiveMember(Member member, Origin from, Step step) {
        if (member.address().equals(self.member().address())) {
            return true;
        }
        boolean taken = false;
        for (MemberRecord earlier : view.predecessorsOf(member)) {
            boolean restartedItself =
                    from.equals(member.origin()) && earlier.origin.id().equals(member.id());
            if (!restartedItself && suspicions.isDirectlyReachable(earlier)) {
                taken = true;
                prober.probeSoon(earlier.origin, step.now());
            }
        }
        return taken;
    }

    private static boolean isAnotherDescription(Member claimed, @Nullable Member held) {
        return held != null && !claimed.equals(held.withMetadata(Map.of()));
    }

    private void suspect(MemberRumor.Suspect claim, Origin from, Step step) {
        MemberRecord record = table.get(claim.subject());
        if (self.has(claim.accuser())) {
            return; // an echo of this node's own accusation
        }
        if (record == null) {
            step.reject(RejectReason.INVALID_RUMOR, from, "suspicion of an unknown member: " + claim);
        } else if (!record.isPresent()) {
            return; // stale: it has already been removed from the view
        } else if (!table.isPresent(claim.accuser())) {
            step.reject(RejectReason.INVALID_RUMOR, from, "the accuser is not a member: " + claim);
        } else {
            suspicions.accuse(record, claim, step);
        }
    }

    private void dead(MemberRumor.Dead claim, Origin from, Step step) {
        MemberRecord record = table.get(claim.subject());
        if (record == null) {
            addTombstone(claim, from, step);
        } else if (RumorPrecedence.overrides(claim, record.status, record.incarnation)) {
            if (record.isPresent()) {
                suspicions.condemn(record, claim, step);
            } else {
                // Already dead, but at a higher incarnation than recorded. It has to refute that one.
                record.incarnation = claim.incarnation();
                record.declaredDeadBy = claim.accuser();
            }
        }
    }

    /**
     * Records that an unknown origin has ended, which affects no other epoch of its id. If it started after this member,
     * or ran on a side that this one has just met or returned to, it may have published for it and for others that were cut off.
     */
    private void addTombstone(MemberRumor claim, Origin from, Step step) {
        Origin subject = claim.subject();
        MemberRecord present = table.presentOf(subject);
        boolean isDisproved =
                present != null && present.origin.epoch() < subject.epoch() && suspicions.isDirectlyReachable(present);
        boolean isMerging = isRecent(metLateAt, step) || isRecent(returnedAt, step);
        boolean mayBeMissedMember = (isMerging || subject.epoch() > self.origin.epoch()) && !isDisproved;
        if (mayBeMissedMember) {
            if (view.addTombstone(claim, from, step)) {
                reportMissed(subject, step);
                sender.spread(claim);
            }
        } else if (view.supersederOf(subject, null) == null && present == null) {
            view.addTombstone(claim, from, step);
        }
    }

    /** A member that this side had declared dead before this one started may have run on beyond the partition. */
    private void reportIfOutlived(Origin subject, Step step) {
        if (isRecent(metLateAt, step)) {
            reportMissed(subject, step);
        }
    }

    private void reportMissed(Origin subject, Step step) {
        MemberRecord tomb = table.peek(subject);
        MemberRecord present = table.presentOf(subject);
        boolean precedesJoin = present != null && present.isInitialPeer && present.origin.epoch() > subject.epoch();
        if (tomb != null && tomb.member == null && !tomb.wasMissed && !precedesJoin) {
            tomb.wasMissed = true;
            step.emit(new Effect.MemberMissed(subject));
        }
    }

    private static boolean isRecent(@Nullable Long time, Step step) {
        return time != null && step.now() - time < MERGE_NANOS;
    }

    private void left(MemberRumor.Left claim, Origin from, Step step) {
        MemberRecord record = table.get(claim.subject());
        if (record == null) {
            addTombstone(claim, from, step);
        } else if (from.equals(claim.subject())) {
            // A member's own leave is accepted whatever incarnation others have claimed for it.
            boolean known = record.leftItself;
            record.leftItself = true;
            if (!known) {
                depart(record, claim.incarnation(), step);
            }
        } else if (RumorPrecedence.overrides(claim, record.status, record.incarnation)) {
            if (suspicions.isDirectlyReachable(record)) {
                verifyLeave(record, claim, step);
            } else {
                depart(record, claim.incarnation(), step);
            }
        }
    }

    /** Sends a second-hand leave to its linked subject, which either refutes it or loses its link. */
    private void verifyLeave(MemberRecord record, MemberRumor.Left claim, Step step) {
        if (record.reportLeft(claim.incarnation())) {
            sender.sendRumors(record.origin, step);
        }
    }

    /** Treats the handshake of a new link as the peer's claim about itself. */
    void meet(Member peer, Step step) {
        Origin origin = peer.origin();
        MemberRecord known = table.get(origin);
        metadata.linkUp(origin, peer.metadata(), step);
        if (known == null) {
            handle(new MemberRumor.Alive(peer, 0), origin, step);
        } else {
            suspicions.linkUp(known);
        }
        MemberRecord met = table.get(origin);
        if (met != null) {
            view.meet(met, peer, step);
            sendMissedMembers(met, step);
        }
    }

    /** Accepts a pending second-hand leave once the member's link is lost. */
    void linkDown(MemberRecord record, Step step) {
        if (record.isReportedLeft()) {
            depart(record, record.incarnation, step);
        }
    }

    private void depart(MemberRecord record, long claimed, Step step) {
        long incarnation = Math.max(claimed, record.incarnation);
        view.depart(record, incarnation, step);
        sender.spread(new MemberRumor.Left(record.origin, incarnation));
    }
}
