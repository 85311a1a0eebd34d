package dev.grapevine.runtime.node;

import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One step of the core: the input, the time at which it was processed, and the resulting effects in order. */
record Step(Input input, Time time, List<Effect> effects) {

    /** Returns the membership or store effects in order, or null if there are none. */
    <E extends Effect> @Nullable List<E> effectsOf(Class<E> family) {
        List<E> found = null;
        for (int i = 0; i < effects.size(); i++) {
            Effect effect = effects.get(i);
            boolean isOfMessage = effect instanceof Effect.Send || effect instanceof Effect.Deliver; // a cheaper test
            if (!isOfMessage && family.isInstance(effect)) {
                found = found == null ? new ArrayList<>() : found;
                found.add(family.cast(effect));
            }
        }
        return found;
    }

    /** Returns the error for an effect that its family's handler does not know. */
    static IllegalStateException unhandled(Effect effect) {
        return new IllegalStateException(
                "No handler for effect " + effect.getClass().getSimpleName());
    }
}
