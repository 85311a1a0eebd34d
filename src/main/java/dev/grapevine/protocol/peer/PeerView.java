package dev.grapevine.protocol.peer;

import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.List;

/** The read-only side of the {@link PeerTable}: each peer's status, path and health. */
public interface PeerView extends MemberView {

    /** Returns whether a peer has a connection of its own, which may be stalled. */
    boolean isLinked(Origin peer);

    /** Returns whether a peer's link has at least this protocol version. */
    boolean speaks(Origin peer, int version);

    /** Returns whether a peer's traffic goes through a relay. */
    boolean isRelayed(Origin peer);

    /** Returns whether a peer is linked or relayed. */
    boolean isReachable(Origin peer);

    /** Returns whether a peer is reachable, and its link is not about to close. */
    boolean isUsable(Origin peer);

    /** Returns the health of the path to a peer; stalled if there is none. */
    LinkState health(Origin peer);

    /** Returns a reachable peer as it described itself when its path opened. */
    Member member(Origin peer);

    /** Returns a live view of the linked peers, sorted by origin. */
    List<Origin> linked();

    /** Returns a live view of the reachable peers, sorted by origin. */
    List<Origin> reachable();

    /** Returns a copy of the usable peers, in the order in which they became reachable. */
    List<Member> usable();
}
