package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Applies admissions, suspicions, deaths and leaves to the member table and emits the resulting events. Callers decide
 * whether a change is allowed.
 */
final class ViewUpdater {

    private final MembershipSettings settings;
    private final MemberTable table;
    private final GossipSender sender;
    private final Prober prober;

    /** Admitted members whose event is waiting for their metadata, with the deadline of that wait. */
    private final TreeMap<Origin, Long> unannounced = new TreeMap<>();

    private long turnover;

    ViewUpdater(MembershipSettings settings, MemberTable table, GossipSender sender, Prober prober) {
        this.settings = settings;
        this.table = table;
        this.sender = sender;
        this.prober = prober;
    }

    /** Returns the total number of admissions and removals. */
    long turnover() {
        return turnover;
    }

    /**
     * Returns the record that supersedes an origin, or null: a later epoch of its id, or a later member at its address.
     * An ended epoch that is known only from gossip does not count, because forging one would lock the member out.
     */
    @Nullable MemberRecord supersederOf(Origin origin, @Nullable Member member) {
        MemberRecord later = table.laterEpoch(origin);
        if (later != null) {
            return later;
        }
        MemberRecord holder = member == null ? null : table.presentAt(member.address());
        return holder != null && isLater(holder.origin, origin) ? holder : null;
    }

    /**
     * Returns whether the first of two conflicting origins is the later one. The id breaks ties between equal epochs.
     */
    private static boolean isLater(Origin one, Origin other) {
        return one.epoch() != other.epoch() ? one.epoch() > other.epoch() : one.compareTo(other) > 0;
    }

    /**
     * Adds an absent member to the view, or returns false if the table is full. The event includes the metadata, so it
     * is briefly delayed if that has not arrived yet.
     */
    boolean admit(MemberRumor.Alive claim, Origin from, Step step) {
        Member member = claim.member();
        removePredecessors(member, step);
        MemberRecord record = table.get(member.origin());
        if (record == null) {
            record = new MemberRecord(member.origin(), member, MemberStatus.ALIVE, claim.incarnation());
            if (!table.add(record, step.now())) {
                step.reject(
                        RejectReason.TOO_MANY_MEMBERS, from, "member table is full (maxMembers); cannot add " + member);
                return false;
            }
        } else {
            record.incarnation = claim.incarnation();
            record.declaredDeadBy = null;
            record.returned(step.now());
            table.update(record, MemberStatus.ALIVE, record.withHeldMetadata(member), step.now());
        }
        record.metadata = claim.metadata();
        turnover++;
        prober.admit(member.origin());
        sender.refresh(member.origin());
        sender.notifyDeparting(claim, step);
        unannounced.put(record.origin, step.now() + settings.probeTimeout().toNanos());
        if (record.hasMetadata()) {
            announce(record, step);
        }
        return true;
    }

    /** Applies a peer's handshake, which takes precedence over what gossip said about it. */
    void meet(MemberRecord record, Member peer, Step step) {
        record.met = true;
        Member described = record.withHeldMetadata(peer.withMetadata(Map.of()));
        if (described.equals(record.member)) {
            return;
        }
        if (record.isPresent()) {
            removePredecessors(described, step);
        }
        table.update(record, record.status, described, step.now());
        if (record.isPresent()) {
            announce(record, step);
        }
    }

    /** Applies fetched metadata. */
    void relabel(MemberRecord record, Map<String, String> metadata, Step step) {
        table.update(record, record.status, record.relabelled(metadata), step.now());
        announce(record, step);
    }

    /** Returns whether the event of an admitted member is waiting for its metadata. */
    boolean isAnnouncing() {
        return !unannounced.isEmpty();
    }

    /** Emits the events of admitted members whose metadata did not arrive in time. */
    void announceWaiting(Step step) {
        for (Map.Entry<Origin, Long> waiting : new ArrayList<>(unannounced.entrySet())) {
            MemberRecord record = table.get(waiting.getKey());
            if (record != null && step.now() - waiting.getValue() >= 0) {
                announce(record, step);
            }
        }
    }

    /** Emits the member's current status. */
    private void announce(MemberRecord record, Step step) {
        unannounced.remove(record.origin);
        if (record.member != null) {
            boolean seemsAlive = record.isPresent() && !record.isSuspicionReported;
            step.emit(new Effect.MemberChanged(record.member, seemsAlive ? MemberStatus.ALIVE : record.status));
        }
    }

    /** Applies a higher incarnation of a present member, which refutes every accusation against it. */
    void renew(MemberRecord record, MemberRumor.Alive claim, Step step) {
        removePredecessors(claim.member(), step);
        Member member = record.withHeldMetadata(claim.member());
        boolean visible = record.isSuspicionReported || !member.equals(record.member);
        record.isSuspicionReported = false;
        record.incarnation = claim.incarnation();
        record.metadata = claim.metadata();
        record.suspicion = null;
        table.update(record, MemberStatus.ALIVE, member, step.now());
        sender.refresh(record.origin);
        if (visible) {
            announce(record, step);
        }
    }

    void suspect(MemberRecord record, long incarnation, Step step) {
        record.incarnation = incarnation;
        record.suspicion = new Suspicion(step.now());
        table.update(record, MemberStatus.SUSPECT, record.member, step.now());
    }

    void reportSuspicion(MemberRecord record, Step step) {
        if (!record.isSuspicionReported) {
            record.isSuspicionReported = true;
            announce(record, step);
        }
    }

    /** Declares a member dead on local authority, and gossips the verdict immediately. */
    void declareDead(MemberRecord record, Origin self, Step step) {
        step.note(ProtocolEvent.DEATH_DECLARED);
        markDead(record, record.deadIncarnation(), self, step);
        sender.spreadUrgently(new MemberRumor.Dead(record.origin, record.incarnation, self));
    }

    void markDead(MemberRecord record, long incarnation, Origin accuser, Step step) {
        record.incarnation = incarnation;
        record.declaredDeadBy = accuser;
        remove(record, MemberStatus.DEAD, step);
        sender.notifyDeparting(new MemberRumor.Dead(record.origin, incarnation, accuser), step);
        if (sender.isLinked(record.origin)) {
            step.emit(new Effect.Close(record.origin));
        }
    }

    /** Applies a leave. The member closes the link itself, because it may still be completing work over it. */
    void depart(MemberRecord record, long incarnation, Step step) {
        record.incarnation = incarnation;
        remove(record, MemberStatus.LEFT, step);
    }

    /** Adds a tombstone for an origin that was never in the view, or returns false if the table is full. */
    boolean addTombstone(MemberRumor claim, Origin from, Step step) {
        Origin origin = claim.subject();
        MemberRecord tomb = new MemberRecord(origin, null, RumorPrecedence.status(claim), claim.incarnation());
        tomb.declaredDeadBy = claim instanceof MemberRumor.Dead dead ? dead.accuser() : null;
        if (!table.add(tomb, step.now())) {
            step.reject(
                    RejectReason.TOO_MANY_MEMBERS, from, "member table is full; cannot add a tombstone for " + origin);
            return false;
        }
        return true;
    }

    List<MemberRecord> suspects() {
        return table.suspects();
    }

    void expireTombstones(Step step) {
        table.expire(step.now(), settings.deadRetention().toNanos());
    }

    private void remove(MemberRecord record, MemberStatus status, Step step) {
        if (record.isPresent()) {
            prober.forget(record.origin); // absent members are not in the probe ring
        }
        record.suspicion = null;
        record.isSuspicionReported = false;
        turnover++;
        table.update(record, status, record.member, step.now());
        sender.refresh(record.origin);
        announce(record, step);
    }

    /**
     * Returns the present members that this one would displace: an earlier epoch of its id, and the holder of its
     * address.
     */
    List<MemberRecord> predecessorsOf(Member member) {
        List<MemberRecord> predecessors = new ArrayList<>();
        MemberRecord sameId = table.presentOf(member.origin());
        MemberRecord sameAddress = table.presentAt(member.address());
        if (sameId != null && !sameId.origin.equals(member.origin())) {
            predecessors.add(sameId);
        }
        if (sameAddress != null && sameAddress != sameId && !sameAddress.origin.equals(member.origin())) {
            predecessors.add(sameAddress);
        }
        return predecessors;
    }

    private void removePredecessors(Member member, Step step) {
        predecessorsOf(member).forEach(earlier -> markDead(earlier, earlier.incarnation, member.origin(), step));
    }
}
