package dev.grapevine.topic;

/**
 * The delivery order of a topic.
 *
 * @deprecated use {@code Grapevine.topic} or {@code Grapevine.causalTopic}, which avoid a name clash with application
 *     classes
 */
@Deprecated(since = "0.2.0")
public enum Order {
    /** FIFO order: the messages of each publisher and priority are delivered in the order of publication. */
    PUBLISHER,
    /** Causal order: in addition, no message is delivered before the messages that its publisher had received. */
    CAUSAL
}
