package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.Time;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides which peers a write waits for, so that it is visible on them. Link health notices a frozen peer only after
 * a second or more, and never notices one whose disk hangs. So a peer that has let a wait run out is skipped too.
 */
final class ResponsivePeers {

    /** How long a peer is skipped after a miss, unless it catches up earlier. */
    static final long SKIP_NANOS = 3_000_000_000L;

    private record Miss(String store, DotSet required, long at) {}

    private final Map<Origin, Miss> misses = new HashMap<>();
    private final ClusterView cluster;

    ResponsivePeers(ClusterView cluster) {
        this.cluster = cluster;
    }

    boolean contains(Origin peer, Time now) {
        Miss miss = misses.get(peer);
        return cluster.isResponsive(peer) && (miss == null || now.nanos() - miss.at >= SKIP_NANOS);
    }

    /** Records that a peer has not applied some operations in time. */
    void missed(Origin peer, String store, DotSet required, Time now) {
        misses.values().removeIf(miss -> now.nanos() - miss.at >= SKIP_NANOS); // some never had a link
        misses.put(peer, new Miss(store, required, now.nanos()));
    }

    /** Records the operations that a peer has reported without delay. */
    void answeredPromptly(Origin peer, Applied answer) {
        Miss miss = misses.get(peer);
        if (miss != null
                && miss.store.equals(answer.store())
                && DotSet.of(answer.context()).containsAll(miss.required)) {
            misses.remove(peer);
        }
    }

    void linkDown(Origin peer) {
        misses.remove(peer);
    }
}
