package dev.grapevine.spring.event;

import dev.grapevine.internal.LogSanitizer;
import org.springframework.core.ParameterizedTypeReference;

/**
 * Declares a shared event type as a bean. Use it instead of {@link Shared} for generic types and library types.
 *
 * <pre>{@code
 * @Bean
 * SharedEvent<Changed<Price>> priceChanged() {
 *     return new SharedEvent<>("price-changed", new ParameterizedTypeReference<>() {});
 * }
 * }</pre>
 *
 * <p>If several shared types have the same class, that class must implement Spring's {@code ResolvableTypeProvider}, so
 * that each event exposes its full type.
 * @param name see {@link Shared#value()}
 * @param type the full type of the events
 * @param <T> the type of the events
 */
public record SharedEvent<T>(String name, ParameterizedTypeReference<T> type) {

    private static final int MAX_NAME_LENGTH = 128;

    /**
     * Validates the name.
     *
     * @throws IllegalArgumentException if it is blank, too long, or contains control characters
     */
    public SharedEvent {
        if (name.isBlank() || name.length() > MAX_NAME_LENGTH || !name.equals(LogSanitizer.sanitize(name))) {
            throw new IllegalArgumentException("The name of a shared type must have 1 to " + MAX_NAME_LENGTH
                    + " printable characters, but that of " + type.getType().getTypeName() + " is '"
                    + LogSanitizer.sanitize(name)
                    + "'");
        }
    }
}
