package dev.grapevine.protocol.membership;

import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.step.RejectReason;
import org.jspecify.annotations.Nullable;

/** What a frame asks for or answers, beside the news on its back: each kind goes to whom it concerns. */
final class Answers {

    private final LocalMember self;
    private final MemberTable table;
    private final GossipSender sender;
    private final Prober prober;
    private final ProbeRelay relays;
    private final MetadataSync metadata;
    private final TableSync sync;

    Answers(
            LocalMember self,
            MemberTable table,
            GossipSender sender,
            Prober prober,
            ProbeRelay relays,
            MetadataSync metadata,
            TableSync sync) {
        this.self = self;
        this.table = table;
        this.sender = sender;
        this.prober = prober;
        this.relays = relays;
        this.metadata = metadata;
        this.sync = sync;
    }

    /** Dispatches a frame, whose piggybacked rumors have already been applied, by its type. */
    void answer(Origin from, MembershipFrame frame, @Nullable LeaveAnnouncer leaving, Step step) {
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
            step.reject(RejectReason.FORGED_ORIGIN, from, "ping for somebody else: " + ping.target());
        }
    }

    private void confirmLeave(Origin from, Step step) {
        MemberRecord record = table.peek(from);
        if (record != null && record.status == MemberStatus.LEFT) {
            sender.send(from, new MembershipFrame.LeaveAck(sender.rumorsFor(from)), step);
        } else {
            step.reject(RejectReason.INVALID_RUMOR, from, "leaves without saying so of itself");
        }
    }
}
