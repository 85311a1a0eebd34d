package dev.grapevine.protocol.stores;

import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Forgotten;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Contexts for members of the first release, which know nothing of forgetting: whoever wrote what the store still holds is
 * named, with all that it could ever write. Nothing more is forgotten while such a member is there, so all peers tell it the
 * same.
 */
final class LegacyContextAdapter {

    private Forgotten forgotten = Forgotten.NOTHING;
    private final TreeSet<Origin> writers = new TreeSet<>();
    private boolean whole = true;

    /**
     * A context without forgotten origins.
     *
     * @param map the store
     * @param context what it has applied, now or a moment ago
     * @return the context, without those writers if it would name more than {@value AntiEntropyFrame#MAX_ORIGINS} origins
     */
    CausalContext of(DotMap map, CausalContext context) {
        if (context.forgotten().equals(Forgotten.NOTHING)) {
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

    /** Whether the last context named all writers. A member of the first release refuses entries of others. */
    boolean isWhole() {
        return whole;
    }

    private void findWriters(SortedTree<Siblings> entries, DotSet context) {
        writers.clear();
        entries.iterator(null).forEachRemaining(entry -> {
            for (Sibling sibling : entry.getValue().all()) {
                Origin writer = sibling.dot().origin();
                if (context.hasForgotten(writer)) {
                    writers.add(writer);
                }
            }
        });
    }
}
