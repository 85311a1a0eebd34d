package dev.grapevine.protocol.stores;

import dev.grapevine.protocol.peer.ClusterView;

/** Collects how many peers the stores need links to. In partial-view mode, the overlay dials that many. */
public final class LinkDemand {

    /** After this wait, some of the linked peers are probably slow or have no vote. */
    private static final long PATIENCE_NANOS = 500_000_000L;

    private final ClusterView cluster;
    private int peers;

    LinkDemand(ClusterView cluster) {
        this.cluster = cluster;
    }

    public boolean isPossible(int links) {
        return links <= cluster.maxLinks();
    }

    /** Demands links with some to spare, and half as many again with each further {@link #PATIENCE_NANOS}. */
    public void add(int links, long waited) {
        if (links > 0 && isPossible(links)) {
            long spare = 1 + links / 16 + waited / PATIENCE_NANOS * links / 2;
            peers = (int) Math.min(Integer.MAX_VALUE, Math.max(peers, links + spare));
        }
    }

    /** Returns the largest demand since the last call. */
    public int take() {
        int demand = peers;
        peers = 0;
        return demand;
    }
}
