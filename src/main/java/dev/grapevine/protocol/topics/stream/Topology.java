package dev.grapevine.protocol.topics.stream;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.ClusterView;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The current dissemination mode, and the routing decisions that depend on it. One instance is shared by all parts of
 * the core.
 *
 * <p>In a <em>full mesh</em>, the initial mode, a publisher sends to every member and repairs its own streams. In
 * <em>partial-view mode</em> messages are forwarded along a broadcast tree, and any neighbour can repair them.
 *
 * <p>In partial-view mode every member receives all messages, regardless of zones and subscribers, and no stream
 * becomes idle. A member retains another {@code retainedBytes} of other members' messages. Messages from before a
 * switch of modes remain with their publisher alone.
 */
public final class Topology {

    private final Neighbours neighbours;
    private final ClusterView cluster;
    private boolean isPartial;
    private boolean wasEverPartial;
    private int peakMembers;

    public Topology(Neighbours neighbours, ClusterView cluster) {
        this.cluster = cluster;
        this.neighbours = neighbours;
    }

    public ClusterView cluster() {
        return cluster;
    }

    public boolean isPresent(Origin member) {
        return cluster.peers().isPresent(member);
    }

    public Neighbours neighbours() {
        return neighbours;
    }

    public boolean isPartial() {
        return isPartial;
    }

    /** Returns whether this member is, or ever was, in partial-view mode. */
    public boolean wasEverPartial() {
        return wasEverPartial;
    }

    /** Sets the mode. Only the core calls this, as one step of the transition that also resets dependent state. */
    public void switchTo(boolean partial) {
        isPartial = partial;
        wasEverPartial |= partial;
    }

    /** Records the number of present members. */
    public void resize(int members) {
        peakMembers = Math.max(peakMembers, members);
    }

    /** Returns how many departed members to remember: a partition may remove all, and a deploy as many again. */
    public int maxDeparted(int atLeast) {
        return Math.max(atLeast, 2 * peakMembers);
    }

    /** Returns whether the cluster is a full mesh and the peer is linked, so that it serves its streams directly. */
    public boolean isMeshPeer(Origin peer) {
        return !isPartial && neighbours.contains(peer);
    }

    /** Returns the peer as a neighbour in the broadcast trees, or null in a full mesh or if it is not linked. */
    public @Nullable Neighbour treeNeighbour(Origin peer) {
        return isPartial ? neighbours.get(peer) : null;
    }

    /**
     * Returns whether a peer may forward another publisher's streams. In partial-view mode every neighbour may. In a
     * full mesh a peer may only if the publisher is not linked, since the peer may have switched modes first.
     */
    public boolean mayForward(Origin peer, Origin publisher) {
        return isPartial ? neighbours.contains(peer) : !neighbours.contains(publisher);
    }

    /** Returns the slots of the neighbours that can repair a remote publisher's streams, as a new set. */
    public BitSet repairSources(Origin publisher) {
        BitSet slots = new BitSet();
        Neighbour direct = neighbours.get(publisher);
        if (isPartial) {
            slots.or(neighbours.slots());
        } else if (direct != null) {
            slots.set(direct.slot());
        }
        return slots;
    }
}
