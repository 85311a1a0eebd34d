package dev.grapevine.topic;

/**
 * An element of a topic subscription: a {@link Message}, or a {@link Gap} in place of missing messages.
 *
 * @param <T> the value type
 */
public sealed interface Delivery<T> permits Message, Gap {}
