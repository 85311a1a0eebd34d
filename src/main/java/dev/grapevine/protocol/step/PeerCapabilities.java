package dev.grapevine.protocol.step;

import dev.grapevine.membership.Origin;
import java.util.HashMap;
import java.util.Map;

/**
 * The capabilities of each peer that has a link or a relayed route, shared by all cores of a node.
 *
 * <p>They follow from the protocol version in the peer's hello. Releases 0.1.0 and 0.2.0 both advertise version 1, so
 * the capabilities of such a peer are unknown until one of its frames identifies the release.
 */
public final class PeerCapabilities {

    private static final int RELEASE_0_1 = 0;
    private static final int RELEASE_0_2 = 1;

    private final Map<Origin, Integer> versions = new HashMap<>();

    /** Creates an empty table. */
    public PeerCapabilities() {}

    /** Records the newest protocol version that a peer advertises. */
    public void negotiate(Origin peer, int version) {
        if (version > RELEASE_0_2) {
            versions.put(peer, version);
        }
    }

    /**
     * Identifies the release of a version 1 peer from one of its frames. A negotiated version takes precedence.
     *
     * @param isFirstRelease whether the frame has the form that only 0.1.0 sends, rather than one that 0.1.0 never
     *     sends
     */
    public void infer(Origin peer, boolean isFirstRelease) {
        if (versions.getOrDefault(peer, RELEASE_0_1) <= RELEASE_0_2) {
            versions.put(peer, isFirstRelease ? RELEASE_0_1 : RELEASE_0_2);
        }
    }

    /** Whether the peer is known to have the capability. */
    public boolean supports(Origin peer, Capability capability) {
        return capability.isIn(versions.getOrDefault(peer, RELEASE_0_1));
    }

    /** Whether the peer is known not to have the capability. */
    public boolean lacks(Origin peer, Capability capability) {
        return versions.containsKey(peer) && !supports(peer, capability);
    }

    /** The newest protocol version that both sides speak. */
    public int commonVersion(Origin peer) {
        return Math.max(RELEASE_0_2, Math.min(Capability.LATEST_VERSION, versions.getOrDefault(peer, RELEASE_0_2)));
    }

    /** Removes a peer whose link or route has closed. */
    public void remove(Origin peer) {
        versions.remove(peer);
    }
}
