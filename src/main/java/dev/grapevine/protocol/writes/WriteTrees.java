package dev.grapevine.protocol.writes;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate;
import dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate.Kind;
import dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate.Position;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.peer.MemberView;
import dev.grapevine.protocol.rumor.RumorSettings;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Forwards each writer's numbered batches along a broadcast tree (Plumtree: Leitao, Pereira, Rodrigues 2007). The writer
 * sends them to all its peers, and is their parent.
 *
 * <p>Unlike the trees of topics, these start without edges, because a flood would cost a rare writer a copy per link.
 * A member announces a batch once on each link, and a neighbour without a parent grafts the first announcer. A member
 * that loses its parent detaches from its neighbours, so that they announce again and its children do the same.
 *
 * <p>The neighbours are reminded of each batch in turn, and replace a parent that has gone silent. A few missing batches
 * are requested once. Nothing is ordered or retransmitted beyond that, because anti-entropy repairs what the trees miss.
 */
@NullMarked
public final class WriteTrees {

    /** A longer hole suggests an overflowing outbox, to which requests would only add. */
    private static final int MAX_REQUESTED = 4;

    /** How long a batch is kept for a neighbour that grafts. */
    private static final long RETENTION_NANOS = 5_000_000_000L;

    /** Larger batches take the bulk lane, so that a bulk load does not displace the messages that this member forwards. */
    private static final int BULK_BYTES = 4096;

    /** The limit on trees beyond those of the present members, for writers that are joining or have left. */
    private static final int SPARE_TREES = 256;

    private static final class Tree {
        final Origin writer;
        final List<Origin> children = new ArrayList<>();

        /** The neighbours that have had an announcement, and have not detached since. */
        final List<Origin> notified = new ArrayList<>();

        final TreeMap<Long, Operations> batches = new TreeMap<>();

        @Nullable Origin parent;

        long last;
        long lastEvicted;
        int remindersLeft;

        Tree(Origin writer) {
            this.writer = writer;
        }

        /** A tree at rest announces its next batch on all links, so a neighbour that loses its parent need not say so. */
        boolean isAtRest() {
            return batches.isEmpty();
        }

        Position position() {
            return new Position(writer, last);
        }
    }

    private record Retained(Tree tree, Operations batch, long bytes, long at) {}

    /** A neighbour that is ahead, and replaces the parent unless a batch arrives first. */
    private record Candidate(Origin peer, long due) {}

    private final MemberView members;
    private final List<Origin> neighbours;
    private final IntSupplier overload;
    private final long interval;
    private final long maxBytes;
    private final Map<Origin, Tree> trees = new LinkedHashMap<>();
    private final Set<Tree> changed = new LinkedHashSet<>();
    private final Map<Tree, Candidate> candidates = new LinkedHashMap<>();
    private final ArrayDeque<Retained> retained = new ArrayDeque<>();
    private long retainedBytes;
    private long nextRound;
    private int turn;

    /**
     * Creates an instance without trees.
     *
     * @param neighbours a live view of the neighbours that take part
     */
    public WriteTrees(RumorSettings settings, MemberView members, List<Origin> neighbours, IntSupplier overload) {
        this.members = members;
        this.neighbours = neighbours;
        this.overload = overload;
        this.interval = settings.interval().toNanos() / 2; // a change of parent takes two rounds
        this.maxBytes = settings.maxBytes();
    }

    /** Returns whether a member's own writes take its tree. One that tunes or budgets its rumors relies on them. */
    public static boolean areUsed(RumorSettings settings, long gossipBudget) {
        return settings.equals(RumorSettings.defaults()) && gossipBudget == 0;
    }

    /** Forwards another member's valid batch. */
    public void receive(Origin from, Origin writer, Operations batch, long now, Effects out) {
        Tree tree = open(writer);
        if (tree == null) {
            return;
        }
        if (from.equals(writer)) {
            tree.parent = writer;
        }
        if (tree.isAtRest()) {
            tree.notified.clear();
        }
        if (batch.sequence() <= tree.lastEvicted || tree.batches.putIfAbsent(batch.sequence(), batch) != null) {
            // A former parent is kept until now, since it may still supply the batches before the change.
            if (!from.equals(tree.parent)) {
                send(from, Kind.DETACH, List.of(tree.position()), out);
            }
            return;
        }
        requestMissing(tree, from, batch.sequence(), out);
        tree.last = Math.max(tree.last, batch.sequence());
        candidates.remove(tree);
        tree.children.stream().filter(child -> !child.equals(from)).forEach(child -> push(child, batch, out));
        for (Origin peer : neighbours) {
            if (isDownstream(tree, peer) && !tree.children.contains(peer) && !tree.notified.contains(peer)) {
                tree.notified.add(peer);
                send(peer, Kind.ANNOUNCE, List.of(tree.position()), out);
            }
        }
        tree.remindersLeft = neighbours.size();
        planRound(now);
        changed.add(tree);
        long bytes = (long) batch.size() + RumorSettings.OVERHEAD_BYTES;
        retained.add(new Retained(tree, batch, bytes, now));
        retainedBytes += bytes;
        evict(now);
    }

    private void requestMissing(Tree tree, Origin from, long arrived, Effects out) {
        if (tree.last > 0 && arrived > tree.last + 1 && arrived - tree.last - 1 <= MAX_REQUESTED) {
            List<Position> missing = LongStream.range(tree.last + 1, arrived)
                    .mapToObj(sequence -> new Position(tree.writer, sequence))
                    .toList();
            // The writer keeps no batches.
            Stream.concat(Stream.of(from), neighbours.stream())
                    .filter(peer -> !peer.equals(tree.writer) && !tree.children.contains(peer))
                    .findFirst()
                    .ifPresent(peer -> send(peer, Kind.REQUEST, missing, out));
        }
    }

    private static boolean isDownstream(Tree tree, Origin peer) {
        return !peer.equals(tree.parent) && !peer.equals(tree.writer);
    }

    private @Nullable Tree open(Origin writer) {
        boolean hasRoom =
                members.isPresent(writer) || trees.size() < members.present().size() + SPARE_TREES;
        return hasRoom ? trees.computeIfAbsent(writer, Tree::new) : trees.get(writer);
    }

    public void receive(Origin from, TreeUpdate update, long now, Effects out) {
        switch (update.kind()) {
            case ANNOUNCE -> announced(from, update.positions(), now, out);
            case GRAFT -> update.positions().forEach(position -> grafted(from, position, out));
            case DETACH -> detached(from, update.positions(), out);
            case REQUEST -> update.positions().forEach(position -> requested(from, position, out));
        }
    }

    private void announced(Origin from, List<Position> positions, long now, Effects out) {
        List<Position> grafts = new ArrayList<>();
        for (Position position : positions) {
            Tree tree = open(position.writer());
            if (tree == null || position.sequence() <= tree.last) {
                continue;
            }
            // The writer's copy takes one hop, so it is overtaken only if it was lost. A longer lag is a backlog.
            boolean isLost = tree.writer.equals(tree.parent) && position.sequence() == tree.last + 1;
            if (tree.parent == null || isLost) {
                tree.parent = from;
                // What precedes the first announcement comes with the initial sync.
                grafts.add(tree.last == 0 ? new Position(tree.writer, position.sequence() - 1) : tree.position());
            } else {
                planRound(now);
                candidates.putIfAbsent(tree, new Candidate(from, afterRound(now)));
            }
        }
        send(from, Kind.GRAFT, grafts, out);
    }

    private void grafted(Origin child, Position position, Effects out) {
        Tree tree = trees.get(position.writer());
        if (tree != null) {
            tree.children.remove(child);
            tree.children.add(child);
            tree.batches.tailMap(position.sequence(), false).values().forEach(batch -> push(child, batch, out));
        }
    }

    private void requested(Origin from, Position position, Effects out) {
        Tree tree = trees.get(position.writer());
        Operations batch = tree == null ? null : tree.batches.get(position.sequence());
        if (batch != null) {
            push(from, batch, out);
        }
    }

    private void detached(Origin from, List<Position> positions, Effects out) {
        List<Tree> orphaned = new ArrayList<>();
        List<Position> ahead = new ArrayList<>();
        for (Position position : positions) {
            Tree tree = trees.get(position.writer());
            if (tree != null) {
                detach(tree, from, orphaned);
                if (tree.last > position.sequence() && !tree.isAtRest()) {
                    ahead.add(tree.position());
                }
            }
        }
        send(from, Kind.ANNOUNCE, ahead, out);
        reopen(orphaned, out);
    }

    public void linkDown(Origin peer, Effects out) {
        List<Tree> orphaned = new ArrayList<>();
        trees.values().forEach(tree -> detach(tree, peer, orphaned));
        candidates.values().removeIf(candidate -> candidate.peer.equals(peer));
        reopen(orphaned, out);
    }

    private static void detach(Tree tree, Origin peer, List<Tree> orphaned) {
        tree.children.remove(peer);
        tree.notified.remove(peer);
        if (peer.equals(tree.parent)) {
            tree.parent = null;
            orphaned.add(tree);
        }
    }

    /** Dissolves the subtrees too, because all neighbours of a member near the writer may be its descendants. */
    private void reopen(List<Tree> orphaned, Effects out) {
        Set<Origin> peers = new LinkedHashSet<>(neighbours);
        orphaned.forEach(tree -> peers.addAll(tree.children));
        for (Origin peer : peers) {
            List<Position> positions = orphaned.stream()
                    .filter(tree -> !tree.isAtRest() || tree.children.contains(peer))
                    .map(Tree::position)
                    .toList();
            send(peer, Kind.DETACH, positions, out);
        }
        orphaned.forEach(tree -> tree.children.clear());
    }

    private boolean isIdle() {
        return changed.isEmpty() && candidates.isEmpty();
    }

    private void planRound(long now) {
        if (isIdle()) {
            nextRound = afterRound(now);
        }
    }

    /** Under overload, the reminders would delay the batches that are still on their way. */
    private long afterRound(long now) {
        return now + interval * (overload.getAsInt() + 1);
    }

    /** Returns the nanoseconds until the next round. Evictions need no tick of their own. */
    public long untilTick(long now) {
        return isIdle() ? Long.MAX_VALUE : nextRound - now;
    }

    public void tick(long now, Effects out) {
        evict(now);
        if (trees.size() > members.present().size()) {
            trees.values().removeIf(tree -> tree.isAtRest() && !members.isPresent(tree.writer));
        }
        if (untilTick(now) > 0) {
            return;
        }
        nextRound = afterRound(now);
        candidates.forEach((tree, candidate) -> {
            if (now - candidate.due >= 0) {
                tree.parent = candidate.peer;
                send(candidate.peer, Kind.GRAFT, List.of(tree.position()), out);
            }
        });
        candidates.values().removeIf(candidate -> now - candidate.due >= 0);
        if (!neighbours.isEmpty()) {
            turn = (turn + 1) % neighbours.size();
            Origin peer = neighbours.get(turn);
            List<Position> positions = changed.stream()
                    .filter(tree -> isDownstream(tree, peer))
                    .map(Tree::position)
                    .toList();
            send(peer, Kind.ANNOUNCE, positions, out);
        }
        changed.removeIf(tree -> --tree.remindersLeft <= 0);
    }

    private void evict(long now) {
        while (!retained.isEmpty() && (retainedBytes > maxBytes || now - retained.element().at >= RETENTION_NANOS)) {
            Retained oldest = retained.remove();
            retainedBytes -= oldest.bytes;
            oldest.tree.batches.remove(oldest.batch.sequence());
            oldest.tree.lastEvicted = Math.max(oldest.tree.lastEvicted, oldest.batch.sequence());
        }
    }

    private static void push(Origin child, Operations batch, Effects out) {
        out.add(new Effect.Send(child, batch.size() > BULK_BYTES ? Lane.BULK : Lane.DATA, batch));
    }

    private static void send(Origin to, Kind kind, List<Position> positions, Effects out) {
        for (int from = 0; from < positions.size(); from += TreeUpdate.MAX_POSITIONS) {
            List<Position> part = positions.subList(from, Math.min(positions.size(), from + TreeUpdate.MAX_POSITIONS));
            out.add(new Effect.Send(to, Lane.DATA, new TreeUpdate(kind, List.copyOf(part))));
        }
    }
}
