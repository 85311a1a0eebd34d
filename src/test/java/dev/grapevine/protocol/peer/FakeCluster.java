package dev.grapevine.protocol.peer;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Phase;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A healthy full mesh around a core that is tested alone. The test writes the peer table. */
@NullMarked
public class FakeCluster implements ClusterView, MemberView {

    public final Lifecycle lifecycle = new Lifecycle();
    public final Map<Origin, Member> present = new LinkedHashMap<>();
    public final PeerTable table = new PeerTable(this);
    public int overload;
    private final Predicate<Origin> presence;

    public FakeCluster() {
        this.presence = present::containsKey;
    }

    public FakeCluster(Predicate<Origin> presence) {
        this.presence = presence;
    }

    public void link(Origin peer) {
        link(new Member(peer, "member", new Address("127.0.0.1", 7000), "", Map.of()));
    }

    public void link(Member peer) {
        table.link(peer);
        table.setHealth(peer.origin(), LinkState.HEALTHY);
    }

    @Override
    public Map<Origin, Member> present() {
        return present;
    }

    @Override
    public boolean isPresent(Origin member) {
        return presence.test(member);
    }

    @Override
    public @Nullable MemberStatus status(Origin member) {
        return isPresent(member) ? MemberStatus.ALIVE : null;
    }

    @Override
    public @Nullable Member departed(Origin member) {
        return null;
    }

    @Override
    public int overload() {
        return overload;
    }

    @Override
    public PeerView peers() {
        return table;
    }

    @Override
    public boolean hasReached(Phase phase) {
        return lifecycle.hasReached(phase);
    }

    @Override
    public int maxLinks() {
        return Integer.MAX_VALUE;
    }

    @Override
    public boolean isResponsive(Origin peer) {
        return true;
    }

    @Override
    public boolean isPartial() {
        return false;
    }

    @Override
    public boolean isSeeking() {
        return false;
    }

    @Override
    public boolean isSeekingNewPeers() {
        return false;
    }

    @Override
    public boolean isInInitialSync() {
        return false;
    }

    @Override
    public boolean lacksReadyPeer() {
        return false;
    }

    @Override
    public boolean mayLackMembers() {
        return false;
    }

    @Override
    public boolean hasUnstoredData() {
        return false;
    }

    @Override
    public boolean isDoubtful(Origin peer) {
        return false;
    }

    @Override
    public boolean isSkipped(Origin peer) {
        return false;
    }

    @Override
    public boolean mayCatchUp(Origin peer) {
        return false;
    }

    @Override
    public boolean isSilent(Origin peer) {
        return false;
    }
}
