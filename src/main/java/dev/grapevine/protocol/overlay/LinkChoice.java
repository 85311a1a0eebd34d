package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.MemberId;

/**
 * Chooses which of two connections between the same members to keep. Both sides reach the same result without
 * communicating: if each dialled one, the connection dialled by the smaller id wins.
 *
 * @hidden
 */
public final class LinkChoice {

    private LinkChoice() {}

    /**
     * Returns whether a new connection replaces the existing link.
     *
     * @param linkDialled whether this node dialled the existing link
     * @param dialled whether this node dialled the new connection
     * @param self the local member
     * @param peer the remote member of both connections
     * @return true if the new connection becomes the link
     */
    public static boolean replaces(boolean linkDialled, boolean dialled, MemberId self, MemberId peer) {
        if (linkDialled == dialled) {
            // A peer that dials again has lost its link. If this node dialled twice, it only used an alias of the same
            // peer.
            return !dialled;
        }
        return dialled == self.compareTo(peer) < 0;
    }
}
