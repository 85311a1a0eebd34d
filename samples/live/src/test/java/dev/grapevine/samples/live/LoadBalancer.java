package dev.grapevine.samples.live;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.publisher.Mono;
import reactor.netty.Connection;
import reactor.netty.DisposableServer;
import reactor.netty.http.client.HttpClient;
import reactor.netty.http.server.HttpServer;
import reactor.netty.http.server.HttpServerRequest;
import reactor.netty.http.server.HttpServerResponse;

/** A reverse proxy on loopback, whose backend the test chooses. It answers 502 while that backend is down. */
final class LoadBalancer implements AutoCloseable {

    private static final String HOST = "127.0.0.1";

    private final Set<String> failedPaths = ConcurrentHashMap.newKeySet();
    private volatile CompletableFuture<Integer> backend = new CompletableFuture<>();
    private final DisposableServer server =
            HttpServer.create().host(HOST).port(0).handle(this::handle).bindNow();

    String url() {
        return "http://" + HOST + ":" + server.port();
    }

    /** Makes new requests wait for the next backend. */
    void hold() {
        backend = new CompletableFuture<>();
    }

    /** Sends waiting and new requests to a port. Open responses stay where they are. */
    void routeTo(int port) {
        backend.complete(port);
        backend = CompletableFuture.completedFuture(port);
        failedPaths.clear();
    }

    /** Returns the paths that the current backend has failed to serve. */
    Set<String> failedPaths() {
        return Set.copyOf(failedPaths);
    }

    private Mono<Void> handle(HttpServerRequest request, HttpServerResponse response) {
        return Mono.fromFuture(backend, true)
                .flatMap(port -> forward(port, request, response))
                .onErrorResume(error -> {
                    if (response.hasSentHeaders()) {
                        return Mono.fromRunnable(() -> request.withConnection(Connection::dispose));
                    }
                    failedPaths.add(request.fullPath());
                    return response.status(HttpResponseStatus.BAD_GATEWAY).send();
                });
    }

    private static Mono<Void> forward(int port, HttpServerRequest request, HttpServerResponse response) {
        return HttpClient.newConnection()
                .host(HOST)
                .port(port)
                .headers(headers -> headers.set(request.requestHeaders()))
                .get()
                .uri(request.uri())
                .response((head, body) -> response.status(head.status())
                        .headers(head.responseHeaders())
                        .send(body.retain()))
                .then();
    }

    @Override
    public void close() {
        server.disposeNow();
    }
}
