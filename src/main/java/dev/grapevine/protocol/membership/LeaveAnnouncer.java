package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.step.Effect;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/** Announces a graceful leave to every linked or relayed peer, and retransmits until all acknowledge or the timeout expires. */
final class LeaveAnnouncer {

    private final MembershipSettings settings;

    private final MembershipFrame.Leave announcement;
    private final TreeSet<Origin> unconfirmed;
    private final long until;
    private long nextReminder;
    private boolean ended;

    LeaveAnnouncer(MemberRumor.Left left, MembershipSettings settings, Collection<Origin> peers, Step step) {
        this.settings = settings;
        this.announcement = new MembershipFrame.Leave(List.of(left));
        this.unconfirmed = new TreeSet<>(peers);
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

    /** Notifies a peer. One that is reached only after the leave began is not waited for. */
    void announceTo(Origin peer, Step step) {
        step.emit(new Effect.Send(peer, Lane.CONTROL, announcement));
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
            announceTo(peer, step);
        }
    }

    private void endWhenConfirmed(Step step) {
        if (!ended && unconfirmed.isEmpty()) {
            ended = true;
            step.emit(new Effect.LeaveConfirmed());
        }
    }
}
