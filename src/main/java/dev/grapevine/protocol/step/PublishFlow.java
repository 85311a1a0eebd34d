package dev.grapevine.protocol.step;

/**
 * A class of publish calls that share the same credit and keep their order.
 *
 * @param stream the stream's name
 * @param bulk whether the calls are {@code publishAll}, which default subscribers may pause too
 * @param feedback whether they come from a subscriber that applies backpressure to the same topic, and may be waiting for them
 */
public record PublishFlow(String stream, boolean bulk, boolean feedback) {}
