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

/** Feeds the {@link PeerScoreCore} with inbound frames and with the effects that the other cores produce for them. */
final class PeerMonitor {

    private final PeerScoreCore scores = new PeerScoreCore();

    /** The sender of the frame being processed, or null. */
    private @Nullable Origin sender;

    /** The frame being processed, or null. */
    private @Nullable Frame current;

    void linkUp(Origin peer, Time now) {
        scores.linkUp(peer, now);
    }

    void linkDown(Origin peer) {
        scores.linkDown(peer);
    }

    /** Marks the start of processing a frame. */
    void begins(Origin peer, Frame frame, Time now) {
        sender = peer;
        current = frame;
        scores.received(peer, frame, now);
    }

    /** Marks the end of processing a frame. Returns the offence for which its sender is now banned, or null. */
    @Nullable String ends(Time now) {
        Origin peer = sender;
        sender = null;
        current = null;
        return peer == null ? null : scores.ban(peer, now);
    }

    /** Scores an effect, which may result from the frame being processed. */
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
