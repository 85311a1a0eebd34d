package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MembershipFrame.SyncDigest;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the view digests of linked peers during the initial sync, to decide whether their members are known locally.
 */
final class InitialViewTracker {

    private static final long RETRY_NANOS = 1_000_000_000L;

    private final MemberTable table;
    private final GossipSender sender;
    private final Map<Origin, Peer> peers = new TreeMap<>();

    private static final class Peer {
        private @Nullable SyncDigest digest;
        private boolean exchanged;
        private long nextQuery;
    }

    InitialViewTracker(MemberTable table, GossipSender sender) {
        this.table = table;
        this.sender = sender;
    }

    void linkUp(Origin origin, long now) {
        Peer peer = new Peer();
        peer.nextQuery = now + RETRY_NANOS;
        peers.put(origin, peer);
    }

    void linkDown(Origin origin) {
        peers.remove(origin);
    }

    /** A matching digest gets no reply, whereas every release answers that of an empty view with its own. */
    void query(Origin origin, Step step) {
        sender.send(origin, new SyncDigest(0, 0, sender.rumorsFor(origin)), step);
    }

    void received(Origin from, SyncDigest digest, long now) {
        Peer peer = peers.get(from);
        if (peer == null) {
            return;
        }
        if (peer.digest == null) {
            peer.nextQuery = now;
        }
        if (digest.members() > 0) { // otherwise it is the peer's own query
            peer.exchanged = peer.digest != null;
            peer.digest = digest;
        }
    }

    /** Returns whether every other member is linked, and has reported its view, which includes this member. */
    boolean isReportedByAll() {
        int others = table.presentCount() - 1;
        if (peers.size() < others) {
            return false;
        }
        for (Map.Entry<Origin, Peer> peer : peers.entrySet()) {
            SyncDigest digest = peer.getValue().digest;
            others -= digest != null && digest.reported() && table.isPresent(peer.getKey()) ? 1 : 0;
        }
        return others == 0;
    }

    /**
     * Returns whether the local view covers the peer's, and queries the peer again if not. Views may never be equal
     * while members join, so the size suffices from the second digest on, which follows the records that the first one
     * made the peers exchange.
     */
    boolean covers(Origin origin, Step step) {
        Peer peer = peers.get(origin);
        if (peer == null) {
            return true; // linked, but not admitted as a member
        }
        SyncDigest digest = peer.digest;
        boolean knowsItsMembers = digest != null
                && table.presentCount() >= digest.members()
                && (peer.exchanged || table.digest().root() == digest.hash());
        if (knowsItsMembers) {
            return true;
        }
        if (step.now() - peer.nextQuery >= 0) {
            peer.nextQuery = step.now() + RETRY_NANOS;
            query(origin, step);
        }
        return false;
    }
}
