package dev.grapevine.protocol.stores;

import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.PrunedOrigins;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Converts causal contexts for members of version 0.1.0, which do not support pruning. Every pruned origin that still
 * has entries in the store is listed with the maximum counter. Pruning is suspended while such a member is present, so
 * all peers report the same context to it.
 */
final class LegacyContextAdapter {

    private PrunedOrigins forgotten = PrunedOrigins.NOTHING;
    private final TreeSet<Origin> writers = new TreeSet<>();
    private boolean whole = true;

    /**
     * Returns an equivalent context without pruned origins.
     *
     * @param map the store
     * @param context its current or a recent context
     * @return the context; it omits the pruned writers if it would otherwise exceed
     *     {@value AntiEntropyFrame#MAX_ORIGINS} origins
     */
    CausalContext of(DotMap map, CausalContext context) {
        if (context.forgotten().equals(PrunedOrigins.NOTHING)) {
            whole = true;
            return context;
        }
        if (!context.forgotten().equals(forgotten)) {
            forgotten = context.forgotten();
            findWriters(map.entries(), map.context());
        }
        TreeMap<Origin, Long> runs = new TreeMap<>(context.runs().counters());
        whole = runs.size() + writers.size() <= AntiEntropyFrame.MAX_ORIGINS;
        if (whole) {
            writers.forEach(writer -> runs.put(writer, FrameValidator.MAX_COUNTER));
        }
        return new CausalContext(VersionVector.of(runs), context.cloud());
    }

    /** Returns whether the last context listed all writers. Version 0.1.0 rejects entries of unlisted writers. */
    boolean isWhole() {
        return whole;
    }

    private void findWriters(SortedTree<Siblings> entries, DotSet context) {
        writers.clear();
        entries.iterator(null).forEachRemaining(entry -> {
            for (Sibling sibling : entry.getValue().all()) {
                Origin writer = sibling.dot().origin();
                if (context.hasPruned(writer)) {
                    writers.add(writer);
                }
            }
        });
    }
}
