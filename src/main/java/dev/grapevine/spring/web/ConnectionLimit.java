package dev.grapevine.spring.web;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.context.ApplicationContext;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Flux;

/**
 * Keeps a tenth of Tomcat's connections free of browser streams. At its limit, Tomcat accepts no connection, so it
 * would answer neither a further page nor a health probe.
 */
final class ConnectionLimit {

    static final String PROPERTY = "server.tomcat.max-connections";

    /** By name, since Tomcat is optional. The connector also has a limit that a customizer has set. */
    private static final String MAX_CONNECTIONS = "webServer.tomcat.connector.protocolHandler.maxConnections";

    private final Supplier<Integer> limit;
    private final AtomicInteger connections = new AtomicInteger();

    /** The server is not asked before the first stream, since it starts last. */
    ConnectionLimit(ApplicationContext application) {
        this.limit = SingletonSupplier.of(() -> limitOf(new BeanWrapperImpl(application)));
    }

    private static int limitOf(BeanWrapper application) {
        return application.isReadableProperty(MAX_CONNECTIONS)
                        && application.getPropertyValue(MAX_CONNECTIONS) instanceof Integer max
                        && max > 0
                ? max - max / 10
                : Integer.MAX_VALUE;
    }

    /** Lets the streams of a response find its {@link Slot} in the Reactor context. */
    <T> Flux<T> apply(Flux<T> events, Runnable closeAfterResponse) {
        return Flux.using(
                () -> new Slot(closeAfterResponse),
                slot -> events.contextWrite(context -> context.put(Slot.class, slot)),
                Slot::release);
    }

    /** One connection, which counts from its first browser stream on. */
    final class Slot {
        private final Runnable closeAfterResponse;
        private boolean isHeld;
        private boolean isReleased;

        private Slot(Runnable closeAfterResponse) {
            this.closeAfterResponse = closeAfterResponse;
        }

        int limit() {
            return limit.get();
        }

        /** Returns whether the connection may have streams. */
        synchronized boolean acquire() {
            if (!isHeld && !isReleased) {
                int max = limit();
                isHeld = connections.getAndUpdate(open -> Math.min(open + 1, max)) < max;
            }
            return isHeld;
        }

        /** A refused client would otherwise keep its idle connection until it retries. */
        void refuse() {
            closeAfterResponse.run();
        }

        private synchronized void release() {
            if (isHeld && !isReleased) {
                connections.decrementAndGet();
            }
            isReleased = true;
        }
    }
}
