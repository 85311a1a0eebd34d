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
 * <p>The annotation is not inherited by subclasses. Annotated types are found by scanning the auto-configuration
 * packages, by default the package of the {@code @SpringBootApplication} class and its subpackages. Declare a
 * {@link SharedEvent} bean for a type in another package and for a generic type.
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
