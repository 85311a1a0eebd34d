package dev.grapevine.observe;

/**
 * The topic, service or queue to which something is sent.
 *
 * @param kind what the name denotes
 * @param name the name
 */
public record Destination(Kind kind, String name) {

    /** The kinds of destination, each with names of its own. */
    public enum Kind {
        /** A topic, which receives messages. */
        TOPIC,
        /** A service, which receives requests. */
        SERVICE,
        /** A work queue, which receives jobs. */
        QUEUE
    }
}
