package dev.grapevine.protocol.step;

/**
 * The sink to which a core adds its effects, in order.
 *
 * @hidden
 */
@FunctionalInterface
public interface Effects {

    void add(Effect effect);

    /** Counts one occurrence of an event. */
    default void note(ProtocolEvent event) {
        add(new Effect.Noted(event, 1));
    }
}
