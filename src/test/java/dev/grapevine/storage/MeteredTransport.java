package dev.grapevine.storage;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.Transport;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Decorates a transport, its endpoint and its links to add up the sizes of the frames that a node receives. */
public final class MeteredTransport {

    private MeteredTransport() {}

    public static Transport of(Transport transport, LongAdder received) {
        return (Transport) meter(transport, received);
    }

    private static Object meter(Object value, LongAdder received) {
        if (value instanceof Mono<?> mono) {
            return mono.map(element -> meter(element, received));
        }
        if (value instanceof Flux<?> flux) {
            return flux.map(element -> meter(element, received));
        }
        if (value instanceof List<?> batch) {
            batch.forEach(element -> received.add(element instanceof Frame frame ? frame.size() : 0));
        }
        for (Class<?> type : List.of(Transport.class, Endpoint.class, Link.class)) {
            if (type.isInstance(value)) {
                return Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> meter(method.invoke(value, arguments), received));
            }
        }
        return value;
    }
}
