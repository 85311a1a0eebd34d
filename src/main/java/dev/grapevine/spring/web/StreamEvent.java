package dev.grapevine.spring.web;

import org.jspecify.annotations.Nullable;

/**
 * An element of a {@link BrowserStream}, independent of the protocol that carries it.
 *
 * @param kind the meaning of the event
 * @param cursor the position after this event, from which any instance can resume; null for a map. It is URL-safe
 * @param value the value of a {@link Kind#MESSAGE}; otherwise null
 * @param <T> the value type
 */
public record StreamEvent<T>(
        Kind kind, @Nullable String cursor, @Nullable T value) {

    /** The meaning of an event. */
    public enum Kind {
        /** A message of the topic, or an entry of the map. */
        MESSAGE,
        /** Messages may be missing, so the client should reload its state. The stream continues. */
        RESET,
        /** The connection is alive. For a topic, it carries the current cursor. */
        HEARTBEAT,
        /** The existing entries of the map follow. They replace those that the client has. */
        SNAPSHOT,
        /** The snapshot is complete, and changes follow. */
        SYNCED
    }
}
