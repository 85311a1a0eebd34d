package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The access to membership and links that {@link HyParView} needs. */
interface ViewContext {

    /** Returns the address of a member, or null if it is not present. */
    @Nullable Address addressOf(Origin member);

    /** Returns a uniformly random present member, or null if there is none. */
    @Nullable Origin drawPresent();

    /** Returns whether the link to a member is open and not released. */
    boolean isOpen(Origin member);

    /** Returns whether a peer is linked, and speaks a protocol version. */
    boolean speaks(Origin peer, int version);

    /** Returns the peers whose link is open and not released. */
    List<Origin> open();

    /** Returns the advertised address of a linked peer. */
    Address addressOfPeer(Origin peer);

    /**
     * Dials an unlinked member. The dial ends in a link or in a report that the member is unreachable.
     *
     * @return false if it cannot be dialled now
     */
    boolean dial(Origin member, Address address, long now);
}
