package dev.grapevine.protocol;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.conduct.PeerScoreCore;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.Time;
import org.jspecify.annotations.Nullable;

/** Sees how peers behave: from the frames they send, and from what the other cores make of these. */
final class PeerMonitor {

    private final PeerScoreCore scores = new PeerScoreCore();

    /** Whose frame is being looked at, or null. */
    private @Nullable Origin sender;

    /** The frame that is being looked at, or null. */
    private @Nullable Frame current;

    void linkUp(Origin peer, Time now) {
        scores.linkUp(peer, now);
    }

    void linkDown(Origin peer) {
        scores.linkDown(peer);
    }

    /** A frame is looked at from now on. */
    void begins(Origin peer, Frame frame, Time now) {
        sender = peer;
        current = frame;
        scores.received(peer, frame, now);
    }

    /** It was looked at; for what its sender is banned from now on, or null. */
    @Nullable String ends(Time now) {
        Origin peer = sender;
        sender = null;
        current = null;
        return peer == null ? null : scores.ban(peer, now);
    }

    /** A core does something, maybe for the frame that is being looked at. */
    void seen(Effect effect, Time now) {
        if (effect instanceof Effect.Deliver deliver) {
            scores.delivered(deliver.payloads().size());
        } else if (effect instanceof Effect.Send send && send.frame() instanceof DisseminationFrame.Pull pull) {
            scores.asked(send.to(), pull, now);
        } else if (effect instanceof Effect.Send send && send.frame() instanceof DisseminationFrame.Chunk) {
            scores.served(send.to());
        } else if (sender == null || current == null) {
            return;
        } else if (effect instanceof Effect.Rejected rejected && sender.equals(rejected.peer())) {
            scores.rejected(sender, current, rejected.reason(), now);
        } else if (effect instanceof Effect.Noted noted && noted.event() == ProtocolEvent.DUPLICATE_MESSAGE) {
            scores.repeated(sender, noted.count(), now);
        }
    }

    boolean isBanned(MemberId member, Time now) {
        return scores.isBanned(member, now);
    }
}
