package dev.grapevine.spring.event;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks an event type whose events are delivered to the listeners on every instance.
 *
 * <pre>{@code
 * @Shared("price-changed")
 * record PriceChanged(String item, long cents) {}
 * }</pre>
 *
 * <p>Publish such an event through Spring's {@code ApplicationEventPublisher}. Local listeners receive it immediately.
 * It is sent to the other instances as JSON after the transaction commits, or immediately if there is no transaction.
 *
 * <p>The annotation is not inherited by subclasses. Like entities, annotated types are found by scanning the
 * application's packages. Use {@link SharedEvent} for types in other packages and for generic types.
 */
@Documented
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
public @interface Shared {

    /**
     * The cluster-wide name of the type.
     *
     * <p>It is sent instead of the class name, so the class can be renamed and moved.
     *
     * @return the name, 1 to 128 characters
     */
    String value();
}
