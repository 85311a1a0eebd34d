package dev.grapevine.simulation;

import dev.grapevine.protocol.NodeSettings;
import org.jspecify.annotations.NullMarked;

/** Runs a scenario that was written for a few members in either mode of the overlay, or between them. */
@NullMarked
enum OverlayMode {
    MESH,
    /** Most members have no link to each other. Only the smaller side of a partition forms a full mesh. */
    PARTIAL,
    /** The cluster is at the threshold or one above it, so that deploys and faults switch the mode. */
    CROSSING;

    int members(int inMesh) {
        return this == MESH ? inMesh : inMesh + 5;
    }

    /** Must follow the builder's members, seed and settings. */
    SimulatedClusterBuilder apply(SimulatedClusterBuilder builder) {
        return builder.settings(apply(builder.settings, builder.members, builder.seed));
    }

    NodeSettings apply(NodeSettings settings, int members, long seed) {
        int maxPeers = this == PARTIAL ? 4 : members - 1 - (int) (seed % 2);
        return this == MESH
                ? settings
                : settings.withOverlay(
                        overlay -> overlay.withMaxPeers(maxPeers).withViews(views -> views.withViews(4, 12)));
    }
}
