package dev.grapevine.protocol.step;

import org.jspecify.annotations.NullMarked;

/**
 * The current {@link Phase}. It may skip phases, as after a failure, but never returns to one. Internal; thread-safe.
 *
 * @hidden
 */
@NullMarked
public final class Lifecycle {

    private volatile Phase phase = Phase.NEW;

    public Phase phase() {
        return phase;
    }

    public boolean hasReached(Phase other) {
        return phase.compareTo(other) >= 0;
    }

    /** Enters a phase, and returns false if it had already been reached. */
    public synchronized boolean enter(Phase next) {
        if (hasReached(next)) {
            return false;
        }
        phase = next;
        return true;
    }
}
