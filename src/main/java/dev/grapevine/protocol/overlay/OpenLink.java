package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import org.jspecify.annotations.Nullable;

/** The overlay's state of an open link. */
final class OpenLink {

    final Member peer;
    final int version;
    final long since;

    /** The time of its last use. */
    long usedAt;

    /** When either side last stated that its calls need it, or null. */
    @Nullable Long keptAt;

    /** Whether either side has released it, so it is about to close. */
    boolean released;

    long releasedAt;

    /** Whether a call has needed it since the release, so its peer is dialled as soon as it has closed. */
    boolean isDemanded;

    /** Whether the peer has left the cluster and has yet to stop. */
    boolean isDeparting;

    OpenLink(Member peer, int version, long now) {
        this.peer = peer;
        this.version = version;
        this.since = now;
        this.usedAt = now;
    }

    Origin origin() {
        return peer.origin();
    }

    Address address() {
        return peer.address();
    }
}
