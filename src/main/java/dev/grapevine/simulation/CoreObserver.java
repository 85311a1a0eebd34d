package dev.grapevine.simulation;

import dev.grapevine.protocol.step.Effect;

/** Receives the effects that a {@link CoreNode} does not apply itself. */
@FunctionalInterface
interface CoreObserver {

    void onEffect(CoreNode node, Effect effect);
}
