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
 * What comparisons of one store with the linked peers have shown: how many operations either side lacked, and for how long it has
 * lacked the oldest of them. Where much is written something is always on its way, so what had come by the next comparison does
 * not count as the same difference.
 */
final class ComparisonTracker {

    private final String store;
    private final Map<Origin, Seen> seen = new HashMap<>();

    /** What either side had when one lacked something, and when that was. */
    private record Difference(DotSet here, DotSet there, long since) {}

    private record Seen(@Nullable Difference difference, long equalAt) {}

    ComparisonTracker(String store) {
        this.store = store;
    }

    /**
     * A peer has told what it has applied.
     *
     * @param here what was applied here
     * @param there what it told
     * @param lacking what is missing here
     * @param surplus what is missing there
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
