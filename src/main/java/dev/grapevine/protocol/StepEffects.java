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
 * Collects the effects of one step, in order. Join events are batched, but always precede the member's messages.
 * Neighbour changes are queued separately for the topics.
 */
final class StepEffects {

    private final JoinBatch joins;
    private final PeerMonitor conduct;
    private final HealthCore health;

    /** Redirects frames for unlinked members through a relay. */
    private final UnaryOperator<Effect> route;

    /** The neighbour changes of this step that the topics have not received yet. */
    private final ArrayDeque<Effect> neighbours = new ArrayDeque<>();

    /** Receives the membership events that are released to subscribers. */
    final Effects shown = this::show;

    private List<Effect> effects = new ArrayList<>();
    private Time now;

    StepEffects(JoinBatch joins, PeerMonitor conduct, HealthCore health, UnaryOperator<Effect> route, Time start) {
        this.now = start;
        this.route = route;
        this.joins = joins;
        this.conduct = conduct;
        this.health = health;
    }

    Time now() {
        return now;
    }

    void begin(Time time) {
        effects = new ArrayList<>();
        now = time;
    }

    /** Returns the effects so far. The caller owns the list once the step has ended. */
    List<Effect> effects() {
        return effects;
    }

    /** Returns the next neighbour change, or null if there is none. */
    @Nullable Effect nextNeighbour() {
        return neighbours.poll();
    }

    /** Routes, scores and records an effect of a core. */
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

    /** Records a membership event at the time that it is released to subscribers. */
    private void show(Effect effect) {
        effects.add(effect);
        if (effect instanceof Effect.JoinChanged joined) {
            health.joinChanged(joined);
        }
    }
}
