package dev.grapevine.protocol.peer;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Phase;

/** All that a core may read of the others. The answers are current, also in the middle of a step. */
public interface ClusterView {

    PeerView peers();

    boolean hasReached(Phase phase);

    /** Returns whether the node is in partial-view mode, where links are dialled on demand. */
    boolean isPartial();

    /** Returns how many members this one can have links to. */
    int maxLinks();

    /** Returns whether a first contact is pending in a full mesh. With partial views, a seed may never be linked. */
    boolean isSeeking();

    /** Like {@link #isSeeking}, without the dials that replace a lost link. */
    boolean isSeekingNewPeers();

    /** Returns whether this member has joined, and is not ready yet. */
    boolean isInInitialSync();

    /** Returns whether the initial sync has no ready peer to sync from. */
    boolean lacksReadyPeer();

    /** Returns whether this member has yet to join, to try its seeds, or to learn the members that they know. */
    boolean mayLackMembers();

    /** Returns whether this member holds replicated data, and has no working storage. */
    boolean hasUnstoredData();

    /** Returns how far this member blames itself for slow answers, from 0 to 8. Repairs slow down accordingly. */
    int overload();

    /** Returns whether a peer's link is unhealthy or has shown the first signs of it. */
    boolean isDoubtful(Origin peer);

    /** Returns whether a peer answers promptly, or lacks a link only because none has been needed. */
    boolean isResponsive(Origin peer);

    /** Returns whether a peer's link is so slow that publishers do not wait for it. */
    boolean isSkipped(Origin peer);

    /** Returns whether a peer's link is unhealthy, but worth waiting for if that delays nobody else. */
    boolean mayCatchUp(Origin peer);

    /** Returns whether a member has been suspected for so long that it is paused or partitioned rather than killed. */
    boolean isSilent(Origin member);
}
