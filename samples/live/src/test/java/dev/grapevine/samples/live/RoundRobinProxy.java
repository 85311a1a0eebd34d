package dev.grapevine.samples.live;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;
import reactor.netty.DisposableServer;
import reactor.netty.http.client.HttpClient;
import reactor.netty.http.server.HttpServer;
import reactor.netty.http.server.HttpServerRequest;
import reactor.netty.http.server.HttpServerResponse;

/** Sends each request to the next backend without the path's prefix, and answers 502 for one that is down. */
@NullMarked
final class RoundRobinProxy implements AutoCloseable {

    private static final String HOST = "127.0.0.1";
    private static final String PREFIX = "/ops/shop";

    private final AtomicInteger requests = new AtomicInteger();
    private final List<Integer> ports;
    private final DisposableServer server;

    RoundRobinProxy(List<Integer> ports) {
        this.ports = ports;
        this.server =
                HttpServer.create().host(HOST).port(0).handle(this::forward).bindNow();
    }

    String url() {
        return "http://ops.test:" + server.port() + PREFIX;
    }

    private Mono<Void> forward(HttpServerRequest request, HttpServerResponse response) {
        if (!request.uri().startsWith(PREFIX)) {
            return response.sendNotFound();
        }
        return HttpClient.newConnection()
                .host(HOST)
                .port(ports.get(requests.getAndIncrement() % ports.size()))
                .headers(headers -> headers.set(request.requestHeaders()))
                .request(request.method())
                .uri(request.uri().substring(PREFIX.length()))
                .send(request.receive().retain())
                .response((head, body) -> response.status(head.status())
                        .headers(head.responseHeaders())
                        .send(body.retain()))
                .then()
                .onErrorResume(
                        error -> response.status(HttpResponseStatus.BAD_GATEWAY).send());
    }

    @Override
    public void close() {
        server.disposeNow();
    }
}
