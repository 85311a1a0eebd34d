package dev.grapevine.protocol;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.membership.SwimCore;
import dev.grapevine.protocol.overlay.OverlayCore;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PeerCapabilities;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import dev.grapevine.protocol.topics.DisseminationCore;
import java.util.Set;
import java.util.function.Function;

/** Gives each frame that a peer sends to the core that it is for, until the peer has misbehaved. */
final class PeerFrames {

    private final Set<Origin> linked;
    private final PeerMonitor conduct;
    private final StepEffects step;
    private final Function<Time, Effects> fromSwim;
    private final SwimCore swim;
    private final OverlayCore overlay;
    private final DisseminationCore topics;
    private final AntiEntropyCore stores;
    private final StoreRumors rumors;
    private final RelayRouter detours;
    private final TailLossDetector silences;
    private final PeerCapabilities capabilities;

    /**
     * Nothing has come.
     *
     * @param linked the peers with a link
     * @param fromSwim takes what membership does at a time
     */
    PeerFrames(
            Set<Origin> linked,
            PeerMonitor conduct,
            StepEffects step,
            Function<Time, Effects> fromSwim,
            SwimCore swim,
            OverlayCore overlay,
            DisseminationCore topics,
            AntiEntropyCore stores,
            StoreRumors rumors,
            RelayRouter detours,
            TailLossDetector silences,
            PeerCapabilities capabilities) {
        this.linked = linked;
        this.conduct = conduct;
        this.step = step;
        this.fromSwim = fromSwim;
        this.swim = swim;
        this.overlay = overlay;
        this.topics = topics;
        this.stores = stores;
        this.rumors = rumors;
        this.detours = detours;
        this.silences = silences;
        this.capabilities = capabilities;
    }

    void receive(Input.Received received, Time now, Effects out) {
        Origin peer = received.peer();
        if (!linked.contains(peer) || conduct.isBanned(peer.id(), now)) {
            return; // what was still under way when its link was replaced or closed; every protocol repairs a loss
        }
        for (Frame frame : received.frames()) {
            conduct.begins(peer, frame, now);
            receive(peer, frame, now, out);
            String offence = conduct.ends(now);
            if (offence != null) {
                step.tell(new Effect.Rejected(RejectReason.MISBEHAVED, peer, offence));
                step.tell(new Effect.Close(peer));
                return; // what else it sent until it is gone is not looked at
            }
        }
    }

    private void receive(Origin peer, Frame frame, Time now, Effects out) {
        if (frame instanceof DisseminationFrame publication) {
            topics.receive(peer, publication, now, out);
            silences.heard(peer, publication);
        } else if (frame instanceof MembershipFrame membership) {
            swim.receive(peer, membership, now, fromSwim.apply(now));
        } else if (frame instanceof AntiEntropyFrame.Applied answer) {
            stores.receive(peer, answer, swim.present().keySet(), now, out);
        } else if (frame instanceof AntiEntropyFrame store) {
            stores.receive(peer, store, now, out);
            stores.lookForConfirmations(swim.present().keySet(), now, out);
            if (store instanceof Operations operations && overlay.isPartial()) {
                rumors.received(peer, operations, out);
            }
        } else if (frame instanceof StoreList list) {
            stores.receive(peer, list);
            capabilities.infer(peer, false);
            detours.updateZone(peer);
        } else if (frame instanceof Relayed relayed) {
            detours.receive(peer, relayed, swim.present(), now, out);
        } else if (frame instanceof EpidemicFrame rumor) {
            rumors.receive(peer, rumor, now, out);
        } else if (frame instanceof OverlayFrame link) {
            overlay.receive(peer, link, now, out);
        }
    }
}
