package dev.grapevine.faultcost;

import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** The clusters of the table, on defaults. Older releases get the settings that their manual gave for the size. */
@NullMarked
enum Topology {
    TWO("2 members", 2, 7),
    THREE("3 members", 3, 7),
    MESH("24 members", 24, 5),
    PARTIAL_VIEW("40 members in partial-view mode", 40, 3);

    final String label;
    final int members;

    /** The larger the cluster, the longer a seed takes. */
    final int seeds;

    Topology(String label, int members, int seeds) {
        this.label = label;
        this.members = members;
        this.seeds = seeds;
    }

    SimulatedCluster start(long seed) {
        SimulatedClusterBuilder builder =
                SimulatedCluster.builder().members(members).seed(seed).encoding(false);
        if (this == PARTIAL_VIEW) {
            builder.settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(24)));
        }
        return (Release.TRACKS_VOTERS || this == TWO ? builder : builder.expectedMembers(members)).start();
    }

    /** The time between two calls of a kind. It is no multiple of the protocols' intervals, so calls meet all phases. */
    Duration round() {
        return Duration.ofMillis(members > 3 ? 470 : 230);
    }

    Replicas leaseRule() {
        return Release.TRACKS_VOTERS || this != TWO ? Replicas.majority() : Replicas.all();
    }
}
