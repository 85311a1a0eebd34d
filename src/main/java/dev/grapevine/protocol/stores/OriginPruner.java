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
 * How a store forgets members that went for good. When it names too many origins, one member chooses those that started
 * longest ago, asks every other whether it has applied the same of them, and forgets them once all have. The others see that
 * in its context and follow.
 *
 * <p>Whoever comes back while it is named is known as if it had never been away, so many are kept.
 */
final class OriginPruner {

    /**
     * How many origins a store names.
     *
     * @param most at more, some are forgotten
     * @param fewest so many are kept
     * @param emptied how many names of stores that hold nothing, and of origins in these, are kept together
     */
    record Limits(int most, int fewest, int emptied) {
        /** Half of what a context can name, since it may take a while until all members are there and agree. */
        static final Limits DEFAULT = new Limits(8192, 4096, 65_536);

        Limits(int most, int fewest) {
            this(most, fewest, DEFAULT.emptied);
        }
    }

    private final Limits limits;
    private Set<Origin> chosen = Set.of();
    private long applied;
    private final TreeSet<Origin> agreed = new TreeSet<>();

    OriginPruner(Limits limits) {
        this.limits = limits;
    }

    /** Whether some should be forgotten. */
    boolean isDue(DotSet context) {
        return context.origins() > limits.most;
    }

    /** A peer told what it has applied. */
    void heard(Origin peer, DotSet here, DotSet there) {
        if (chosen.isEmpty()) {
            return;
        }
        List<DotRange> lacking = there.minus(here);
        if (here.past(there) == DotSet.Past.SHARED && !concerns(here.minus(there)) && !concerns(lacking)) {
            agreed.add(peer);
            lacking.forEach(range -> here.spare(range.origin())); // it writes, though nothing of it has arrived yet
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
     * Goes on. To be called from time to time at one member while all members are linked to it.
     *
     * @param context the operations applied here, which forgets what can be forgotten
     * @param present all members
     * @param lost members that went without leaving, and may come back
     * @param peers all members but this one
     * @return a peer that is to be asked what it has applied, or null
     */
    @Nullable Origin look(DotSet context, Collection<Origin> present, Set<Origin> lost, List<Origin> peers) {
        if (!isDue(context)) {
            chosen = Set.of();
            return null;
        }
        TreeSet<Origin> there = new TreeSet<>(present);
        if (chosen.isEmpty()
                || context.hash(chosen) != applied
                || chosen.stream().anyMatch(origin -> isOfOne(origin, there))) {
            choose(context, there, lost);
        }
        for (Origin peer : peers) {
            if (!agreed.contains(peer)) {
                return chosen.isEmpty() ? null : peer;
            }
        }
        there.forEach(context::spare);
        chosen.forEach(context::forget);
        chosen = Set.of();
        return null;
    }

    private void choose(DotSet context, NavigableSet<Origin> present, Set<Origin> lost) {
        List<Origin> gone = new ArrayList<>();
        for (Origin origin : context.named()) {
            if (DotSet.canForget(origin) && !isOfOne(origin, present) && !lost.contains(origin)) {
                gone.add(origin);
            }
        }
        gone.sort(Comparator.comparingLong(Origin::epoch));
        chosen = new TreeSet<>(gone.subList(0, Math.min(gone.size(), context.origins() - limits.fewest)));
        applied = context.hash(chosen);
        agreed.clear();
    }

    /** A member may have taken a later epoch for what it writes. */
    private static boolean isOfOne(Origin origin, NavigableSet<Origin> present) {
        Origin member = present.floor(origin);
        return member != null && member.id().equals(origin.id());
    }
}
