package dev.grapevine.protocol;

import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.peer.PeerView;
import dev.grapevine.protocol.step.Phase;
import java.util.OptionalInt;

/** Answers each question about the cluster from the core that owns the fact. Holds no state. */
final class NodeClusterView implements ClusterView {

    private final Cores cores;

    NodeClusterView(Cores cores) {
        this.cores = cores;
    }

    @Override
    public PeerView peers() {
        return cores.peers;
    }

    @Override
    public boolean hasReached(Phase phase) {
        return cores.lifecycle.hasReached(phase);
    }

    @Override
    public boolean isPartial() {
        return cores.overlay.isPartial();
    }

    @Override
    public int maxLinks() {
        return cores.overlay.maxLinks();
    }

    @Override
    public boolean isSeeking() {
        return cores.overlay.isSeeking() && !isPartial();
    }

    @Override
    public boolean isSeekingNewPeers() {
        return cores.overlay.isSeekingNewPeers() && !isPartial();
    }

    @Override
    public boolean isInInitialSync() {
        return cores.readiness.isInInitialSync();
    }

    @Override
    public boolean lacksReadyPeer() {
        return cores.readiness.lacksReadyPeer();
    }

    @Override
    public boolean mayLackMembers() {
        return cores.readiness.mayLackMembers();
    }

    @Override
    public boolean hasUnstoredData() {
        return cores.storeCoordinator.hasUnstoredData();
    }

    @Override
    public int overload() {
        return cores.overload.level();
    }

    @Override
    public boolean isDoubtful(Origin peer) {
        return cores.links.isDoubtful(peer);
    }

    @Override
    public boolean isResponsive(Origin peer) {
        return cores.links.isPrompt(peer) || isDialledOnDemand(peer);
    }

    @Override
    public boolean isSkipped(Origin peer) {
        return cores.links.isSkipped(peer);
    }

    @Override
    public boolean mayCatchUp(Origin peer) {
        return cores.links.mayCatchUp(peer);
    }

    @Override
    public boolean isSilent(Origin member) {
        return cores.tailLoss.isSilent(member, cores.step.now().nanos());
    }

    /** See {@link NodeCore#badLinks}. */
    OptionalInt badLinks() {
        int others = peers().present().size() - 1;
        if (others > maxLinks()) {
            boolean canLinkMajority = (others + 1) / 2 <= maxLinks();
            return canLinkMajority ? OptionalInt.of(others / 2) : OptionalInt.empty();
        }
        int count = 0;
        for (Origin member : peers().present().keySet()) {
            boolean isGood = member.equals(cores.self)
                    || peers().health(member) == LinkState.HEALTHY
                    || isDialledOnDemand(member);
            count += isGood ? 0 : 1;
        }
        return OptionalInt.of(count);
    }

    private boolean isDialledOnDemand(Origin member) {
        return isPartial()
                && !member.equals(cores.self)
                && !peers().isLinked(member)
                && !cores.relays.hasRoute(member)
                && peers().status(member) == MemberStatus.ALIVE;
    }
}
