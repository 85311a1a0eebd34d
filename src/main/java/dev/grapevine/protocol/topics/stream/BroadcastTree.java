package dev.grapevine.protocol.topics.stream;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Graft;
import dev.grapevine.protocol.frame.DisseminationFrame.Prune;
import dev.grapevine.protocol.frame.DisseminationFrame.Pushed;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the broadcast trees of partial-view mode (Plumtree: Leitao, Pereira, Rodrigues, "Epidemic broadcast trees",
 * SRDS 2007, section 3). New messages are pushed over all eager links except the one they arrived on. A duplicate
 * prunes its link, a missing message grafts the link to the neighbour that advertised it, and the parent is swapped for
 * a neighbour with a shorter path (section 3.8, which counts hops).
 *
 * <p>The length of a path ({@link PathMetrics}) is the one-way latency of its links, as probes measured it, plus
 * {@link Limits#HOP_MICROS} for each forwarding member. Hops therefore dominate within a site, and latency between
 * sites. A swap grafts the neighbour first and prunes the parent only once the neighbour has pushed. Nothing is lost in
 * between, and a neighbour that claims a short path but pushes nothing never becomes a parent.
 *
 * <p>A member that loses its parent immediately grafts another: the nearest neighbour that was closer to the publisher,
 * and so cannot be a descendant (the feasibility condition of DUAL: Garcia-Luna-Aceves, IEEE/ACM Transactions on
 * Networking 1993), or else the nearest of all. If none was closer it also grafts its children. A member grafted by its
 * own parent has lost its path too and does the same. Like the query of DUAL's diffusing computation, this descends the
 * tree until it reaches members that know another path, and reattaches the branch at many points within a few round
 * trips. Without it the branch would wait for the first digest to reach one of its members, and depend on that member
 * alone.
 *
 * <p>Unlike in the paper, each publisher has its own tree. It is thus a shortest-path tree, and concurrent publishers
 * cannot prune each other's links. Critical streams flood all links and do not affect the tree.
 *
 * <p>Each direction of a link is eager or lazy independently, so messages that cross cannot disconnect a member. Links
 * are not swapped for shorter ones (X-BOT, Leitao et al. 2012), because some of ten links are short anyway.
 */
public final class BroadcastTree {

    private final Neighbours neighbours;

    public BroadcastTree(Neighbours neighbours) {
        this.neighbours = neighbours;
    }

    /** Pushes a run over the eager links, or all links if the stream is critical, except the one in the given slot. */
    public void push(KnownStream stream, Pushed run, int except, Effects out) {
        Lane lane = stream.lane();
        for (Neighbour neighbour : neighbours.all()) {
            if (neighbour.slot() != except && isPushed(stream, neighbour)) {
                out.add(new Effect.Send(neighbour.origin(), lane, run));
            }
        }
    }

    public boolean isPushed(KnownStream stream, Origin peer) {
        Neighbour neighbour = neighbours.get(peer);
        return neighbour != null && isPushed(stream, neighbour);
    }

    /** Returns whether new messages of a stream are pushed to a neighbour. */
    boolean isPushed(KnownStream stream, Neighbour neighbour) {
        return stream.isCritical() || !stream.edges().isLazy(neighbour.slot());
    }

    /** Forwards a run with new messages. If nothing newer is known, its sender becomes the parent. */
    public void fresh(KnownStream stream, Neighbour sender, Pushed run, boolean isNewest, Effects out) {
        PathMetrics way = run.way().on(sender.micros());
        boolean becomesParent =
                isNewest && !stream.isCritical() && !stream.edges().wasPruned(sender.slot());
        if (becomesParent) {
            stream.edges().parent(sender.slot(), way);
        }
        push(stream, run.withWay(way), sender.slot(), out);
    }

    /**
     * Handles a duplicate run by pruning the redundant link: the sender's, or the parent's if the sender's path is
     * shorter. Duplicates from a neighbour that was asked for a repair are ignored. So are all while there is no parent,
     * as when the publisher sends over a link outside the overlay, because no link would be left.
     */
    public void duplicate(KnownStream stream, Neighbour sender, Pushed run, long now, Effects out) {
        TreeEdges edges = stream.edges();
        int slot = sender.slot();
        boolean isExpectedDuplicate = edges.parent() == slot || edges.wasAsked(slot, now) || stream.isCritical();
        if (isExpectedDuplicate) {
            return;
        }
        edges.distance(slot, length(run.way()));
        PathMetrics way = run.way().on(sender.micros());
        Neighbour parent = neighbours.at(edges.parent());
        if (parent == null) {
            return;
        } else if (!edges.wasPruned(slot) && length(way) < length(edges.way())) {
            edges.parent(slot, way);
            prune(stream, parent, out);
        } else {
            prune(stream, sender, out);
        }
    }

    private static void prune(KnownStream stream, Neighbour neighbour, Effects out) {
        stream.edges().pruned(neighbour.slot());
        out.add(new Effect.Send(neighbour.origin(), Lane.CONTROL, new Prune(stream.origin())));
    }

    /** Asks a neighbour that has missing messages to push from now on. */
    public void graft(KnownStream stream, Neighbour from, Effects out) {
        if (!stream.isCritical()) {
            graft(stream.origin(), stream.edges(), from, out);
        }
    }

    private static void graft(Origin publisher, TreeEdges edges, Neighbour from, Effects out) {
        edges.grafted(from.slot());
        out.add(new Effect.Send(from.origin(), Lane.CONTROL, new Graft(publisher)));
    }

    /** Records a neighbour's advertised distance from the publisher, and grafts it if its path is clearly shorter. */
    public void offered(KnownStream stream, Neighbour by, PathMetrics neighbourWay, long now, Effects out) {
        TreeEdges edges = stream.edges();
        edges.distance(by.slot(), length(neighbourWay));
        boolean isOpen = edges.parent() >= 0 && edges.parent() != by.slot() && !stream.isCritical();
        if (isOpen && isClearlyShorter(neighbourWay.on(by.micros()), edges.way()) && edges.swap(now)) {
            graft(stream, by, out);
        }
    }

    /**
     * Grafts another neighbour after the parent is gone or has lost its own path, within the request budget. If no
     * neighbour was closer to the publisher than this member, the children are grafted too.
     */
    public void orphaned(Origin publisher, TreeEdges edges, RequestBudget allowance, Effects out) {
        int lost = edges.orphaned();
        Neighbour best = nearest(edges);
        if (best != null && allowance.take()) {
            graft(publisher, edges, best, out);
        }
        if (best == null || !isNearer(edges, best)) {
            for (Neighbour neighbour : neighbours.all()) {
                if (neighbour.slot() != lost && isChild(edges, neighbour) && allowance.take()) {
                    graft(publisher, edges, neighbour, out);
                }
            }
        }
    }

    /** Returns whether a neighbour seems to be a child: its link is eager, and it has advertised no path of its own. */
    private static boolean isChild(TreeEdges edges, Neighbour neighbour) {
        return !edges.isLazy(neighbour.slot()) && edges.distance(neighbour.slot()) == Long.MAX_VALUE;
    }

    private @Nullable Neighbour nearest(TreeEdges edges) {
        Neighbour best = null;
        long least = Long.MAX_VALUE;
        for (Neighbour neighbour : neighbours.all()) {
            long distance = edges.distance(neighbour.slot());
            if (distance == Long.MAX_VALUE) {
                continue;
            }
            long length = distance + neighbour.micros() + (isNearer(edges, neighbour) ? 0 : PathMetrics.MAX_MICROS);
            if (length < least) {
                least = length;
                best = neighbour;
            }
        }
        return best;
    }

    /** Returns whether a neighbour was closer to the publisher than this member, and so cannot be a descendant. */
    private static boolean isNearer(TreeEdges edges, Neighbour neighbour) {
        return edges.distance(neighbour.slot()) < length(edges.way());
    }

    /** Requires a margin, so that jitter in the measurements causes no swaps. */
    private static boolean isClearlyShorter(PathMetrics way, PathMetrics present) {
        long gain = length(present) - length(way);
        return gain >= Math.max(Limits.SWAP_MICROS, length(present) / Limits.SWAP_SHARE);
    }

    private static long length(PathMetrics way) {
        return way.micros() + (long) way.hops() * Limits.HOP_MICROS;
    }
}
