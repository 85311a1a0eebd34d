package dev.grapevine.protocol.step;

/**
 * A group of publish calls that share credit and are kept in order.
 *
 * @param stream the stream name
 * @param bulk whether the calls are {@code publishAll}, which default subscribers may also pause
 * @param feedback whether the calls come from a subscriber that applies backpressure to the same topic and may be
 *     waiting for them
 * @hidden
 */
public record PublishFlow(String stream, boolean bulk, boolean feedback) {}
