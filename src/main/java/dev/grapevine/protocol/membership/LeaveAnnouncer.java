package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.step.Effect;
import java.util.List;
import java.util.TreeSet;

/** Announces a graceful leave to every linked peer, and retransmits until all acknowledge or the timeout expires. */
final class LeaveAnnouncer {

    private final MembershipSettings settings;
    private final GossipSender sender;
    private final MembershipFrame.Leave announcement;
    private final TreeSet<Origin> unconfirmed;
    private final long until;
    private long nextReminder;
    private boolean ended;

    LeaveAnnouncer(MemberRumor.Left left, MembershipSettings settings, GossipSender sender, Step step) {
        this.settings = settings;
        this.sender = sender;
        this.announcement = new MembershipFrame.Leave(List.of(left));
        this.unconfirmed = new TreeSet<>(sender.linked());
        this.until = step.now() + settings.leaveTimeout().toNanos();
        remind(step);
        endWhenConfirmed(step);
    }

    void onAck(Origin from, Step step) {
        unconfirmed.remove(from);
        endWhenConfirmed(step);
    }

    void linkDown(Origin peer, Step step) {
        unconfirmed.remove(peer);
        endWhenConfirmed(step);
    }

    /** Notifies a peer whose link opened after the leave began, without waiting for its acknowledgement. */
    void linkUp(Origin peer, Step step) {
        sender.send(peer, announcement, step);
    }

    /** Returns whether the leave was acknowledged or has timed out. */
    boolean isOver() {
        return ended;
    }

    void tick(Step step) {
        if (ended) {
            return;
        }
        if (step.now() - until >= 0) {
            unconfirmed.clear();
            endWhenConfirmed(step);
        } else if (step.now() - nextReminder >= 0) {
            remind(step);
        }
    }

    private void remind(Step step) {
        nextReminder = step.now() + settings.gossipInterval().toNanos();
        for (Origin peer : unconfirmed) {
            sender.send(peer, announcement, step);
        }
    }

    private void endWhenConfirmed(Step step) {
        if (!ended && unconfirmed.isEmpty()) {
            ended = true;
            step.emit(new Effect.LeaveConfirmed());
        }
    }
}
