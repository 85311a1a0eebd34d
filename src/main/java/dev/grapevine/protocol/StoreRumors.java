package dev.grapevine.protocol;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.peer.PeerView;
import dev.grapevine.protocol.rumor.RumorSettings;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Pace;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import dev.grapevine.protocol.writes.PartnerSelector;
import dev.grapevine.protocol.writes.RumorCore;
import dev.grapevine.protocol.writes.RumorListener;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Spreads store writes beyond the direct links in partial-view mode. A write is sent to every linked peer immediately,
 * and from there by rumor mongering. Anti-entropy repairs what the epidemic misses (Demers et al., 1987, section 1.5).
 * A full mesh needs no rumors.
 *
 * <p>A write becomes a rumor at its writer and at the peers that receive it directly from the writer. Only operations
 * that the store has applied are spread, so forged or invalid ones are never forwarded.
 */
final class StoreRumors {

    private final AntiEntropyCore stores;
    private final RumorCore rumors;

    /**
     * Creates an instance without active rumors.
     *
     * @param settings the rumor mongering settings
     * @param stores applies the received operations
     * @param random the source of randomness
     * @param now the current time
     */
    StoreRumors(RumorSettings settings, AntiEntropyCore stores, PeerView peers, RandomGenerator random, Time now) {
        this.stores = stores;
        this.rumors = new RumorCore(settings, new LinkedPartners(peers, random), this::heard, random, now);
    }

    void pace(Pace pace) {
        rumors.pace(pace);
    }

    /** Starts a rumor for a local write. */
    void written(String store, Operation operation, Effects out) {
        rumors.begin(store, operation, out);
    }

    /** Starts rumors for the operations that the store has accepted directly from their writer. */
    void received(Origin from, Operations frame, Effects out) {
        for (Operation operation : frame.operations()) {
            if (operation.dot().origin().equals(from) && stores.registry().holds(frame.store(), operation.dot())) {
                rumors.begin(frame.store(), operation, out);
            }
        }
    }

    void receive(Origin from, EpidemicFrame frame, Time now, Effects out) {
        rumors.receive(from, frame, now, out);
    }

    private RumorListener.Reception heard(Origin from, String store, Operation operation, Time now, Effects out) {
        if (stores.registry().holds(store, operation.dot())) {
            return RumorListener.Reception.KNOWN;
        }
        stores.receive(from, new Operations(store, List.of(operation)), now, out);
        return stores.registry().holds(store, operation.dot())
                ? RumorListener.Reception.NEW
                : RumorListener.Reception.REFUSED;
    }

    /** Returns the maximum delay until the next tick, in nanoseconds. */
    long untilTick(boolean partial, Time now) {
        return isAtRest(partial) ? Long.MAX_VALUE : rumors.untilTick(now);
    }

    void tick(boolean partial, Time now, Effects out) {
        if (!isAtRest(partial)) {
            rumors.tick(now, out);
        }
    }

    /**
     * Returns whether rounds can be skipped. A node does not pull in a full mesh, or while it has no store: its first
     * write arrives over a link, in a push or through a digest. Rumors that started in partial-view mode run to
     * completion.
     */
    private boolean isAtRest(boolean partial) {
        return (!partial || stores.registry().isEmpty()) && rumors.spread() == 0;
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
