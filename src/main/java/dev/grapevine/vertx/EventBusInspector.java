package dev.grapevine.vertx;

import dev.grapevine.membership.Address;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBusOptions;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns if the event bus is open to other hosts. It has its own connections, which the node's credentials do not cover. */
final class EventBusInspector {

    private static final Logger log = LoggerFactory.getLogger(GrapevineClusterManager.class);

    private EventBusInspector() {}

    /** Checks the event bus, which listens on the default host unless its options name one. */
    static void warnIfOpen(Vertx vertx, String defaultHost) {
        EventBusOptions options = options(vertx);
        String host = Objects.requireNonNullElse(options.getHost(), defaultHost);
        if (!options.isSsl() && !Address.parse(host, 0).isLoopback()) {
            log.warn(
                    "Vert.x's event bus listens on {} without TLS, so any host that reaches it can send messages."
                            + " Grapevine's secret and TLS do not cover it: call setSsl(true) and"
                            + " setClientAuth(REQUIRED) on the EventBusOptions",
                    host);
        }
    }

    /** Vert.x has no API that shows the options to a cluster manager. If they cannot be read, the defaults warn. */
    private static EventBusOptions options(Vertx vertx) {
        try {
            Field field = vertx.eventBus().getClass().getDeclaredField("options");
            field.setAccessible(true);
            return (EventBusOptions) field.get(vertx.eventBus());
        } catch (ReflectiveOperationException | InaccessibleObjectException unreadable) {
            return new EventBusOptions();
        }
    }
}
