package dev.grapevine.protocol;

import dev.grapevine.protocol.health.HealthCore;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What the cores do in one step, in order. Members that join are shown to users when it is time, and before anything that comes
 * from them; what concerns neighbours is kept for the topics.
 */
final class StepEffects {

    private final JoinBatch joins;
    private final PeerMonitor conduct;
    private final HealthCore health;

    /** What a core says to whom there is no link may go by way of others. */
    private final UnaryOperator<Effect> route;

    /** Neighbours that came and went in this step, of whom topics have not been told yet. */
    private final ArrayDeque<Effect> neighbours = new ArrayDeque<>();

    /** Takes what users are to see of the cluster now. */
    private final Effects shown = this::show;

    private List<Effect> effects = new ArrayList<>();
    private Time now = new Time(0, 0);

    StepEffects(JoinBatch joins, PeerMonitor conduct, HealthCore health, UnaryOperator<Effect> route) {
        this.route = route;
        this.joins = joins;
        this.conduct = conduct;
        this.health = health;
    }

    void begin(Time time) {
        effects = new ArrayList<>();
        now = time;
    }

    /** All so far; the caller owns the list once the step is over. */
    List<Effect> effects() {
        return effects;
    }

    /** Something that no core has to know. */
    void tell(Effect effect) {
        effects.add(effect);
    }

    /** A neighbour that came or went, or null if there is none any more. */
    @Nullable Effect nextNeighbour() {
        return neighbours.poll();
    }

    /** A core does something. */
    void add(Effect emitted) {
        Effect effect = route.apply(emitted);
        if (effect instanceof Effect.JoinChanged joined) {
            joins.changed(joined, shown);
            return;
        }
        if (effect instanceof Effect.NeighbourUp || effect instanceof Effect.NeighbourDown) {
            neighbours.add(effect);
            return;
        }
        conduct.seen(effect, now);
        if (effect instanceof Effect.Deliver deliver) {
            joins.heard(deliver.origin(), shown);
        } else if (effect instanceof Effect.Gap gap) {
            joins.heard(gap.origin(), shown);
        } else if (effect instanceof Effect.Replayed replayed) {
            joins.heard(replayed.messages().origin(), shown);
        } else if (effect instanceof Effect.ReplayGap replayed) {
            joins.heard(replayed.gap().origin(), shown);
        }
        effects.add(effect);
    }

    /** What users see of the cluster, when they see it. */
    void show(Effect effect) {
        effects.add(effect);
        if (effect instanceof Effect.JoinChanged joined) {
            health.joinChanged(joined);
        }
    }
}
