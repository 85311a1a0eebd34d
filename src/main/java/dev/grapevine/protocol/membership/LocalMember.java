package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.MetadataDigest;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Owns this node's record in the member table and refutes claims about it. Only a member raises its own incarnation.
 */
final class LocalMember {

    final Origin origin;
    private final MemberTable table;
    private final GossipSender sender;
    private final LocalHealth health;
    private final MemberRecord record;
    private boolean joined;

    LocalMember(Member member, MemberTable table, GossipSender sender, LocalHealth health) {
        this.origin = member.origin();
        this.table = table;
        this.sender = sender;
        this.health = health;
        this.record = new MemberRecord(member.origin(), member, MemberStatus.ALIVE, 0);
        this.record.kept = true;
        record.metadata = MetadataDigest.of(0, member.metadata());
        record.member = record.relabelled(member.metadata());
    }

    /** Returns whether this node has joined and has not left. */
    boolean isPresent() {
        return joined && record.isPresent();
    }

    boolean hasJoined() {
        return joined;
    }

    boolean has(Origin other) {
        return origin.equals(other);
    }

    Member member() {
        return Objects.requireNonNull(record.member);
    }

    void join(Step step) {
        joined = true;
        table.add(record, step.now());
        step.emit(new Effect.MemberChanged(member(), MemberStatus.ALIVE));
        sender.spread(claim());
    }

    /** Replaces the metadata and raises the incarnation, so the update overrides every circulating rumor. */
    void relabel(Map<String, String> metadata, Step step) {
        if (metadata.equals(member().metadata()) || (joined && !record.isPresent())) {
            return;
        }
        record.incarnation += joined ? 1 : 0;
        record.metadata = MetadataDigest.of(record.incarnation, metadata);
        Member relabelled = record.relabelled(metadata);
        if (!joined) {
            record.member = relabelled;
            return;
        }
        table.update(record, record.status, relabelled, step.now());
        step.emit(new Effect.MemberChanged(relabelled, record.status));
        sender.spread(claim());
    }

    private MemberRumor.Alive claim() {
        return new MemberRumor.Alive(member(), record.incarnation, record.metadata);
    }

    MemberRumor.Left leave(Step step) {
        MemberRumor.Left left = new MemberRumor.Left(origin, record.incarnation);
        table.update(record, MemberStatus.LEFT, record.member, step.now());
        sender.spread(left);
        step.emit(new Effect.MemberChanged(member(), MemberStatus.LEFT));
        return left;
    }

    /** Handles a claim about the current epoch, and refutes it immediately if it is false (SWIM, section 4.2). */
    void handle(MemberRumor claim, Origin from, Step step) {
        if (!isPresent()) {
            if (joined && claim instanceof MemberRumor.Left) {
                // The sender knows of the leave only second-hand and is waiting for confirmation.
                sender.send(
                        from,
                        new MembershipFrame.Leave(List.of(new MemberRumor.Left(origin, record.incarnation))),
                        step);
            }
            return; // not in the view: nothing to refute
        }
        if (RumorPrecedence.isLeap(claim, record.incarnation)
                || claim.incarnation() >= RumorPrecedence.MAX_INCARNATION) {
            step.reject(RejectReason.INVALID_RUMOR, from, "incarnation is too far ahead: " + claim);
            return;
        }
        boolean alive = claim instanceof MemberRumor.Alive;
        long first = alive ? record.incarnation + 1 : record.incarnation;
        if (claim.incarnation() < first) {
            return; // stale, or already refuted
        }
        if (alive) {
            step.reject(RejectReason.INVALID_RUMOR, from, "incarnation was never used by the local member: " + claim);
        } else if (claim instanceof MemberRumor.Left) {
            step.reject(RejectReason.INVALID_RUMOR, from, "rumor claims that the local member left: " + claim);
        }
        refute(claim.incarnation(), step);
    }

    /**
     * Ignores a claim about an earlier epoch of this id. Rejects a later epoch, which cannot exist while this one runs.
     */
    void handleOtherEpoch(MemberRumor claim, Origin from, Step step) {
        if (claim.subject().epoch() > origin.epoch()) {
            step.reject(RejectReason.INVALID_RUMOR, from, "rumor claims a later epoch of the local member: " + claim);
        }
    }

    private void refute(long claimed, Step step) {
        record.incarnation = claimed + 1;
        table.update(record, record.status, record.member, step.now());
        health.worse(1);
        step.note(ProtocolEvent.REFUTED);
        sender.spreadUrgently(claim());
    }

    /** See {@link LocalHealth}. */
    int healthScore() {
        return health.score();
    }
}
