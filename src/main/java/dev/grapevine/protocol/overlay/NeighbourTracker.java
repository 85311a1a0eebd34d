package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.TreeSet;

/**
 * Tracks the node's neighbours and emits their changes. In a full mesh every linked peer is a neighbour. In
 * partial-view mode the neighbours are the active view, plus the remaining mesh links for one idle timeout.
 */
final class NeighbourTracker {

    private final TreeSet<Origin> reported = new TreeSet<>();

    /** Handles a new link. A peer that was a neighbour over the replaced link is reported again. */
    void linkUp(Origin peer, boolean isNeighbour, Effects out) {
        if (isNeighbour || reported.contains(peer)) {
            reported.add(peer);
            out.add(new Effect.NeighbourUp(peer));
        }
    }

    void up(Origin peer, Effects out) {
        if (reported.add(peer)) {
            out.add(new Effect.NeighbourUp(peer));
        }
    }

    void down(Origin peer, Effects out) {
        if (reported.remove(peer)) {
            out.add(new Effect.NeighbourDown(peer));
        }
    }
}
