package dev.grapevine.protocol;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.peer.PeerView;
import dev.grapevine.protocol.rumor.RumorSettings;
import dev.grapevine.protocol.rumor.Strategy;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Pace;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import dev.grapevine.protocol.stores.FrameValidator;
import dev.grapevine.protocol.writes.PartnerSelector;
import dev.grapevine.protocol.writes.RumorCore;
import dev.grapevine.protocol.writes.RumorListener;
import dev.grapevine.protocol.writes.WriteTrees;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Spreads store writes beyond the direct links in partial-view mode. A write is sent to every linked peer immediately,
 * and from there along a {@linkplain WriteTrees tree}, or as a rumor if its writer is configured so. Anti-entropy
 * repairs what either misses (Demers et al., 1987, section 1.5). A full mesh needs neither.
 *
 * <p>A write becomes a rumor at its writer and at the peers that receive it directly from the writer. Only operations
 * that the store has applied become rumors.
 */
final class WriteSpreader {

    /** How long a member that uses trees keeps pulling after it has learned of a write by rumor. */
    private static final long PULL_NANOS = 60_000_000_000L;

    private final Origin self;
    private final AntiEntropyCore stores;
    private final ClusterView cluster;
    private final RumorCore rumors;
    private final WriteTrees trees;
    private final boolean usesTrees;
    private final List<Origin> treeNeighbours = new ArrayList<>();
    private long lastSequence;
    private long pullsUntil;

    WriteSpreader(
            Origin self,
            NodeSettings settings,
            AntiEntropyCore stores,
            ClusterView cluster,
            RandomGenerator random,
            Time now) {
        this.self = self;
        this.stores = stores;
        this.cluster = cluster;
        RumorSettings gossip = settings.rumors();
        this.usesTrees = WriteTrees.areUsed(gossip, settings.tuning().bytesPerSecond());
        this.rumors = new RumorCore(
                gossip.strategy().equals(Strategy.TREES) ? gossip.withStrategy(Strategy.RUMOR_MONGERING) : gossip,
                new LinkedPartners(cluster.peers(), random),
                this::heard,
                random,
                now);
        this.trees = new WriteTrees(gossip, cluster.peers(), treeNeighbours, cluster::overload);
        this.pullsUntil = now.nanos();
    }

    void pace(Pace pace) {
        rumors.pace(pace);
    }

    void neighbourUp(Origin peer) {
        if (!treeNeighbours.contains(peer) && cluster.peers().isLinked(peer)) {
            treeNeighbours.add(peer);
        }
    }

    void neighbourDown(Origin peer) {
        treeNeighbours.remove(peer);
    }

    void linkDown(Origin peer, Effects out) {
        treeNeighbours.remove(peer);
        trees.linkDown(peer, out);
    }

    /** Numbers a batch of local writes if its receivers are to forward it along this member's tree. */
    Operations number(Operations batch) {
        return usesTrees && cluster.isPartial()
                ? new Operations(batch.store(), batch.operations(), ++lastSequence)
                : batch;
    }

    /** Starts a rumor for a local write, unless the tree reaches all peers. */
    void written(String store, Operation operation, Effects out) {
        if (!usesTrees) {
            rumors.begin(store, operation, out);
        }
    }

    /** Passes on the operations that the store has received along a tree, or directly from their writer. */
    void received(Origin from, Operations frame, Time now, Effects out) {
        if (frame.sequence() > 0) {
            forward(from, frame, now, out);
            return;
        }
        for (Operation operation : frame.operations()) {
            if (operation.dot().origin().equals(from) && stores.registry().holds(frame.store(), operation.dot())) {
                rumors.begin(frame.store(), operation, out);
            }
        }
    }

    private void forward(Origin from, Operations batch, Time now, Effects out) {
        if (batch.operations().isEmpty() || FrameValidator.problem(batch) != null) {
            return;
        }
        Origin writer = batch.operations().get(0).dot().origin();
        if (!writer.equals(self)) {
            trees.receive(from, writer, batch, now.nanos(), out);
        }
    }

    void receive(Origin from, EpidemicFrame frame, Time now, Effects out) {
        if (frame instanceof EpidemicFrame.TreeUpdate update) {
            trees.receive(from, update, now.nanos(), out);
        } else {
            rumors.receive(from, frame, now, out);
        }
    }

    private RumorListener.Reception heard(Origin from, String store, Operation operation, Time now, Effects out) {
        if (stores.registry().holds(store, operation.dot())) {
            return RumorListener.Reception.KNOWN;
        }
        pullsUntil = now.nanos() + PULL_NANOS;
        stores.receive(from, new Operations(store, List.of(operation)), now, out);
        return stores.registry().holds(store, operation.dot())
                ? RumorListener.Reception.NEW
                : RumorListener.Reception.REFUSED;
    }

    /** Returns the maximum delay until the next tick, in nanoseconds. */
    long untilTick(Time now) {
        return Math.min(trees.untilTick(now.nanos()), isAtRest(now) ? Long.MAX_VALUE : rumors.untilTick(now));
    }

    void tick(Time now, Effects out) {
        trees.tick(now.nanos(), out);
        if (!isAtRest(now)) {
            rumors.tick(now, out);
        }
    }

    /**
     * Returns whether rounds can be skipped. A node pulls only where rumors are in use, and not in a full mesh, or while
     * it has no store: its first write arrives over a link, in a push or through a digest. Rumors that started in
     * partial-view mode run to completion.
     */
    private boolean isAtRest(Time now) {
        boolean pulls = cluster.isPartial() && (!usesTrees || now.nanos() - pullsUntil < 0);
        return (!pulls || stores.registry().isEmpty()) && rumors.spread() == 0;
    }

    private record LinkedPartners(PeerView view, RandomGenerator random) implements PartnerSelector {

        @Override
        public int members() {
            return view.present().size();
        }

        @Override
        public List<Origin> draw(int count) {
            List<Origin> peers = view.linked();
            List<Origin> drawn = new ArrayList<>(Math.min(count, peers.size()));
            // Selection sampling: take each with probability needed / remaining, so all subsets are equally likely.
            for (int i = 0; i < peers.size() && drawn.size() < count; i++) {
                if (random.nextInt(peers.size() - i) < count - drawn.size()) {
                    drawn.add(peers.get(i));
                }
            }
            return drawn;
        }
    }
}
