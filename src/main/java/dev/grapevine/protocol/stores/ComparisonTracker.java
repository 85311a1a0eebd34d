package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Time;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the replication lag of one store per linked peer: how many operations each side was missing at the last
 * comparison, and since when. Under heavy writes some operations are always in flight, so a difference that was
 * resolved by the next comparison does not count as the same one.
 */
final class ComparisonTracker {

    private final String store;
    private final Map<Origin, Seen> seen = new HashMap<>();

    /** The contexts of both sides when a difference was first seen, and the time of that comparison. */
    private record Difference(DotSet here, DotSet there, long since) {}

    private record Seen(@Nullable Difference difference, long equalAt) {}

    ComparisonTracker(String store) {
        this.store = store;
    }

    /**
     * Records a comparison with a peer's digest.
     *
     * @param here the operations applied locally
     * @param there the operations that the peer reported
     * @param lacking the operations missing locally
     * @param surplus the operations missing on the peer
     */
    void compared(
            Origin peer,
            DotSet here,
            DotSet there,
            List<DotRange> lacking,
            List<DotRange> surplus,
            Time now,
            Effects out) {
        Seen before = seen.getOrDefault(peer, new Seen(null, 0));
        boolean equal = lacking.isEmpty() && surplus.isEmpty();
        Difference old = before.difference;
        boolean lasts = old != null && !(here.containsAll(old.there) && there.containsAll(old.here));
        Difference difference =
                equal ? null : lasts ? old : new Difference(DotSet.of(here.toContext()), there, now.wallMillis());
        Seen latest = new Seen(difference, equal ? now.wallMillis() : before.equalAt);
        seen.put(peer, latest);
        out.add(new Effect.Compared(
                store,
                peer,
                size(lacking),
                size(surplus),
                now.wallMillis(),
                difference == null ? 0 : difference.since,
                latest.equalAt));
    }

    private static long size(List<DotRange> ranges) {
        long size = 0;
        for (DotRange range : ranges) {
            size += range.size();
        }
        return size;
    }

    void linkDown(Origin peer) {
        seen.remove(peer);
    }
}
