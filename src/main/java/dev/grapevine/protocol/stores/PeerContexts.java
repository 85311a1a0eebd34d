package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The latest causal context that each linked peer reported for one store, with the time of receipt. Contexts only grow,
 * so each remains a valid lower bound.
 *
 * <p>Bounded to the {@value #MAX_PEERS} peers that reported most recently. Equal contexts share one instance.
 */
final class PeerContexts {

    /** Maximum number of peers tracked. The oldest is evicted. */
    static final int MAX_PEERS = 16;

    /**
     * A peer's report.
     *
     * @param context the operations that it had applied
     * @param at the time of receipt, in nanoseconds
     */
    record Report(CausalContext context, long at) {}

    /** Least recent report first. */
    private final Map<Origin, Report> heard = new LinkedHashMap<>();

    /**
     * Records a peer's report.
     *
     * @param peer the peer
     * @param context the reported context
     * @param operations the same context as a set
     * @param now the current time
     * @return false if the report is stale, because an earlier one contained more, and was ignored
     */
    boolean heard(Origin peer, CausalContext context, DotSet operations, Time now) {
        Report before = heard.get(peer);
        boolean isOvertaken =
                before != null && !before.context.equals(context) && !operations.containsAll(DotSet.of(before.context));
        if (isOvertaken) {
            return false;
        }
        CausalContext shared = context;
        for (Report other : heard.values()) {
            shared = other.context.equals(context) ? other.context : shared;
        }
        heard.remove(peer);
        heard.put(peer, new Report(shared, now.nanos()));
        if (heard.size() > MAX_PEERS) {
            heard.remove(heard.keySet().iterator().next());
        }
        return true;
    }

    @Nullable Report of(Origin peer) {
        return heard.get(peer);
    }

    void remove(Origin peer) {
        heard.remove(peer);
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
        for (Map.Entry<Origin, Report> peer : heard.entrySet()) {
            DotSet there = DotSet.of(peer.getValue().context);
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
