package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Origin;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * The latest causal context that each linked peer reported for one store. Contexts only grow,
 * so each remains a valid lower bound.
 *
 * <p>Bounded to the {@value #MAX_PEERS} peers that reported most recently. Equal contexts share one instance.
 */
final class PeerContexts {

    /** Maximum number of peers tracked. The oldest is evicted. */
    static final int MAX_PEERS = 16;

    /** Least recent report first. */
    private final Map<Origin, CausalContext> heard = new LinkedHashMap<>(4, 0.75f, true);

    /**
     * Records a peer's report.
     *
     * @param operations the same context as a set
     * @return false if the report is stale, because an earlier one contained more, and was ignored
     */
    @SuppressWarnings("ReferenceEquality") // an idle store reports the same instance in every round
    boolean heard(Origin peer, CausalContext context, DotSet operations) {
        CausalContext before = heard.get(peer);
        if (before == context) {
            return true;
        }
        if (before != null && !before.equals(context) && !operations.containsAll(DotSet.of(before))) {
            return false;
        }
        heard.replaceAll((other, reported) -> reported.equals(context) ? context : reported);
        BoundedMaps.put(heard, peer, context, MAX_PEERS);
        return true;
    }

    /** Removes and returns a peer's report, which is empty if there is none. */
    CausalContext remove(Origin peer) {
        return Objects.requireNonNullElse(heard.remove(peer), CausalContext.EMPTY);
    }

    /**
     * Returns how many operations of a set no matching peer is known to have applied.
     *
     * @param operations the set
     * @param kind selects the peers that count
     */
    long missing(DotSet operations, Predicate<Origin> kind) {
        return operations.minus(known(operations, kind)).stream()
                .mapToLong(DotRange::size)
                .sum();
    }

    /** Returns whether the peers together are known to have applied all operations of a set that is not empty. */
    boolean haveAll(DotSet operations) {
        return covers(known(operations, peer -> true), operations);
    }

    private DotSet known(DotSet operations, Predicate<Origin> kind) {
        DotSet known = new DotSet();
        for (Map.Entry<Origin, CausalContext> peer : heard.entrySet()) {
            DotSet there = DotSet.of(peer.getValue());
            // A peer that pruned an absent member counts its operations as applied, even those that it never received.
            if (kind.test(peer.getKey())
                    && !covers(known, operations)
                    && operations.past(there) != DotSet.Past.BEHIND) {
                known.addAll(there);
            }
        }
        return known;
    }

    private static boolean covers(DotSet known, DotSet operations) {
        return !known.isEmpty() && operations.minus(known).isEmpty();
    }
}
