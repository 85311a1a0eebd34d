package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Prunes permanently departed members from a store's causal context. When the context lists too many origins, one
 * member selects those with the oldest epochs, asks every other member whether it has applied the same operations of
 * them, and prunes them once all agree. The others follow when they see its context.
 *
 * <p>A member that returns while it is still listed resumes as if it had never been away, so many origins are retained.
 *
 * <p>Pruning needs links to all members, and more members present than were lost in the last hour. Custom epochs that
 * are not timestamps in milliseconds are never pruned. A new member whose clock is behind by thousands of starts counts
 * as pruned at first, and recovers like a pruned member that returns. If a partition lasts while more than 4,096
 * writers start elsewhere, the partitioned side contributes only the writes of its present members.
 */
final class OriginPruner {

    /**
     * The limits on listed origins.
     *
     * @param maxOrigins the number of origins in a store above which pruning starts
     * @param retainedOrigins the number of origins that pruning retains
     * @param tombstones the maximum total number of store names and origins in tombstones
     */
    record Limits(int maxOrigins, int retainedOrigins, int tombstones) {
        /**
         * Starts at half of a context's capacity, because it may take a while until all members are present and agree.
         */
        static final Limits DEFAULT = new Limits(8192, 4096, 65_536);

        Limits(int maxOrigins, int retainedOrigins) {
            this(maxOrigins, retainedOrigins, DEFAULT.tombstones);
        }
    }

    private final Limits limits;
    private Set<Origin> chosen = Set.of();
    private long applied;
    private final TreeSet<Origin> agreed = new TreeSet<>();

    OriginPruner(Limits limits) {
        this.limits = limits;
    }

    /** Returns whether a context needs pruning. */
    boolean isDue(DotSet context) {
        return context.origins() > limits.maxOrigins;
    }

    /** Records whether a peer's digest agrees on the selected origins. */
    void heard(Origin peer, DotSet here, DotSet there) {
        if (chosen.isEmpty()) {
            return;
        }
        List<DotRange> lacking = there.minus(here);
        boolean agreesOnChosen =
                here.past(there) == DotSet.Past.SHARED && !concerns(here.minus(there)) && !concerns(lacking);
        if (agreesOnChosen) {
            agreed.add(peer);
            lacking.forEach(
                    range -> here.spare(range.origin())); // an active writer whose operations have not arrived yet
        } else {
            agreed.remove(peer);
        }
    }

    void linkDown(Origin peer) {
        agreed.remove(peer);
    }

    private boolean concerns(List<DotRange> difference) {
        return difference.stream().anyMatch(range -> chosen.contains(range.origin()));
    }

    /**
     * Advances the pruning. Must be called periodically on one member, while all members are linked to it.
     *
     * @param context the local causal context, which is pruned once all peers agree
     * @param present all members
     * @param lost members that failed without leaving, and may return
     * @param peers all members except this one
     * @return a peer to request a digest from, or null
     */
    @Nullable Origin advance(DotSet context, Collection<Origin> present, Set<Origin> lost, List<Origin> peers) {
        if (!isDue(context)) {
            chosen = Set.of();
            return null;
        }
        TreeSet<Origin> there = new TreeSet<>(present);
        boolean isChoiceOutdated = chosen.isEmpty()
                || context.hash(chosen) != applied
                || chosen.stream().anyMatch(origin -> belongsToMember(origin, there));
        if (isChoiceOutdated) {
            choose(context, there, lost);
        }
        for (Origin peer : peers) {
            if (!agreed.contains(peer)) {
                return chosen.isEmpty() ? null : peer;
            }
        }
        there.forEach(context::spare);
        chosen.forEach(context::prune);
        chosen = Set.of();
        return null;
    }

    private void choose(DotSet context, NavigableSet<Origin> present, Set<Origin> lost) {
        List<Origin> gone = new ArrayList<>();
        for (Origin origin : context.named()) {
            boolean hasDeparted = !belongsToMember(origin, present) && !lost.contains(origin);
            if (DotSet.canForget(origin) && hasDeparted) {
                gone.add(origin);
            }
        }
        gone.sort(Comparator.comparingLong(Origin::epoch));
        chosen = new TreeSet<>(gone.subList(0, Math.min(gone.size(), context.origins() - limits.retainedOrigins)));
        applied = context.hash(chosen);
        agreed.clear();
    }

    /** Returns whether an origin belongs to a present member, which may be writing under a later epoch. */
    private static boolean belongsToMember(Origin origin, NavigableSet<Origin> present) {
        Origin member = present.floor(origin);
        return member != null && member.id().equals(origin.id());
    }
}
