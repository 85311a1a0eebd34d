package dev.grapevine.topic;

import org.jspecify.annotations.Nullable;

/**
 * A message for which every attempt of a {@linkplain Topic#handle handler} failed, or a gap.
 *
 * @param delivery the gap, or the message, which the application can store as a dead letter
 * @param error the handler's last error, which is a {@link java.util.concurrent.TimeoutException} if it timed out; null
 *     for a gap
 * @param <T> the value type
 */
public record Unhandled<T>(Delivery<T> delivery, @Nullable Throwable error) {}
