package dev.grapevine.samples.live;

import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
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

    /** A backend that answers 503, as one does that is cut off from the shared sessions; or -1. */
    volatile int unavailable = -1;

    /** Whether only requests for the page itself succeed. */
    volatile boolean failsAssets;

    /** Whether the answer to the next successful action is replaced by a 503. */
    final AtomicBoolean losesAnswer = new AtomicBoolean();

    /** A policy that is added to every response, unless it is empty. */
    volatile String policy = "";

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
        int backend = requests.getAndIncrement() % ports.size();
        if (backend == unavailable || (failsAssets && request.uri().contains("/assets/"))) {
            return response.status(HttpResponseStatus.SERVICE_UNAVAILABLE).send();
        }
        return HttpClient.newConnection()
                .host(HOST)
                .port(ports.get(backend))
                .headers(headers -> headers.set(request.requestHeaders()))
                .request(request.method())
                .uri(request.uri().substring(PREFIX.length()))
                .send(request.receive().retain())
                .response((head, body) -> {
                    if (request.method().equals(HttpMethod.POST)
                            && head.status().code() == 200
                            && losesAnswer.getAndSet(false)) {
                        return response.status(HttpResponseStatus.SERVICE_UNAVAILABLE)
                                .send();
                    }
                    response.status(head.status()).headers(head.responseHeaders());
                    if (!policy.isEmpty()) {
                        response.addHeader("Content-Security-Policy", policy);
                    }
                    return response.send(body.retain());
                })
                .then()
                .onErrorResume(
                        error -> response.status(HttpResponseStatus.BAD_GATEWAY).send());
    }

    @Override
    public void close() {
        server.disposeNow();
    }
}
