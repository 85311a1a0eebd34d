package dev.grapevine.protocol.writes;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Time;

/** Receives the operations that rumors carry. */
@FunctionalInterface
public interface RumorListener {

    /** The outcome of delivering a rumor. */
    enum Reception {
        /** The operation was applied, and this member spreads the rumor too. */
        NEW,
        /** The operation had arrived another way. The rumor is remembered but not spread. */
        KNOWN,
        /** The operation could not be applied. The rumor is neither remembered nor spread. */
        REFUSED
    }

    /**
     * Handles a rumor that was received for the first time, or again after its eviction.
     *
     * @param from the sender
     * @param store the store's name
     * @param operation the operation
     * @param now the current time
     * @param out collects the effects
     * @return the outcome
     */
    Reception heard(Origin from, String store, Operation operation, Time now, Effects out);
}
