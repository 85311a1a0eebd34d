package dev.grapevine.protocol.overlay;

import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.JoinState;
import org.jspecify.annotations.Nullable;

/** Derives the node's {@link JoinState} and emits its changes. */
final class JoinTracker {

    private @Nullable JoinState reported;
    private boolean knewOthers;

    void update(int others, boolean anyLost, boolean superseded, boolean hasSeeds, boolean seedFailed, Effects out) {
        knewOthers |= others > 0;
        if (others > 0) {
            emit(JoinState.JOINED, out);
        } else if (superseded) {
            emit(JoinState.SUPERSEDED, out);
        } else if (knewOthers) {
            emit(new Effect.JoinChanged(JoinState.ISOLATED, !anyLost), out);
        } else {
            emit(hasSeeds ? seeking(seedFailed) : JoinState.ALONE, out);
        }
    }

    /** Stays in {@code SEEKING} when a retry resets the failure count. */
    private JoinState seeking(boolean seedFailed) {
        return seedFailed || reported == JoinState.SEEKING ? JoinState.SEEKING : JoinState.JOINING;
    }

    void left(Effects out) {
        emit(JoinState.LEFT, out);
    }

    private void emit(JoinState state, Effects out) {
        emit(new Effect.JoinChanged(state), out);
    }

    private void emit(Effect.JoinChanged change, Effects out) {
        if (change.state() != reported) {
            reported = change.state();
            out.add(change);
        }
    }
}
