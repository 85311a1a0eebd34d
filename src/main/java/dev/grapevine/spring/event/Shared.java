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
 *
 * <p>Startup fails if Jackson 3 is missing, if two types have the same name, or if a type is abstract or extends
 * {@code ApplicationEvent}. If an event cannot be written as JSON and read back, {@code publishEvent} fails before the
 * commit.
 *
 * <p>A remote {@code TransactionalEventListener} runs as after a commit, with one exception. Once an instance has begun
 * a reactive transaction, a plain {@code publishEvent} outside a blocking transaction may belong to one. The listener
 * then runs only with {@code fallbackExecution}. A rollback to a savepoint withdraws the later events from the other
 * instances, but Spring still calls their local transactional listeners at the commit.
 *
 * <p>Events that are published during startup wait until the instance has connected to its peers, up to 64 MiB. At
 * shutdown, the node's drain waits for the listeners of received events. Events that remain when the node stops, or
 * when a listener closes the context, are logged and counted as {@code lost}. A listener that calls {@code System.exit}
 * delays the drain by 10 s.
 *
 * <p>An event that a listener publishes or returns is a new event. If its type is shared, every instance sends it.
 * Incoming events wait for the initial sync.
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
