package dev.grapevine.samples.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.HttpMethod;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.netty.Connection;
import reactor.netty.DisposableServer;
import reactor.netty.http.server.HttpServer;
import reactor.netty.http.server.HttpServerRequest;
import reactor.netty.http.server.HttpServerResponse;

/** A server on loopback that allows every origin, and whose responses the test writes piece by piece. */
final class ScriptedServer implements AutoCloseable {

    private static final int TIMEOUT_SECONDS = 60;

    private final BlockingQueue<Exchange> requests = new LinkedBlockingQueue<>();
    private final DisposableServer server =
            HttpServer.create().host("127.0.0.1").port(0).handle(this::handle).bindNow();

    String url() {
        return "http://127.0.0.1:" + server.port() + "/events";
    }

    /** Waits for the next request. */
    Exchange accept() throws InterruptedException {
        Exchange exchange = requests.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertThat(exchange).as("the next request").isNotNull();
        return exchange;
    }

    private Mono<Void> handle(HttpServerRequest request, HttpServerResponse response) {
        // A browser repeats a request by itself if it fails on a reused connection.
        response.keepAlive(false)
                .header("Access-Control-Allow-Origin", request.requestHeaders().get("Origin", "*"))
                .header("Access-Control-Allow-Credentials", "true")
                .header("Access-Control-Allow-Headers", "Last-Event-ID, Authorization");
        if (request.method().equals(HttpMethod.OPTIONS)) {
            return response.send();
        }
        Exchange exchange = new Exchange(request, response);
        requests.add(exchange);
        return exchange.reply.asMono().flatMap(reply -> reply);
    }

    @Override
    public void close() {
        server.disposeNow();
    }

    static final class Exchange {
        private final HttpServerRequest request;
        private final HttpServerResponse response;
        private final Sinks.One<Mono<Void>> reply = Sinks.one();
        private final Sinks.Many<byte[]> body = Sinks.many().unicast().onBackpressureBuffer();
        private final CountDownLatch disconnected = new CountDownLatch(1);
        private Connection connection;

        private Exchange(HttpServerRequest request, HttpServerResponse response) {
            this.request = request;
            this.response = response;
            request.withConnection(open -> connection = open);
            connection.channel().closeFuture().addListener(closed -> disconnected.countDown());
        }

        String header(String name) {
            return request.requestHeaders().get(name);
        }

        void respond(int status, Map<String, String> headers) {
            headers.forEach(response::header);
            reply.tryEmitValue(response.status(status).send()).orThrow();
        }

        /** Starts an event stream. */
        Exchange stream(String text) {
            send(text);
            response.header("Content-Type", "text/event-stream;charset=UTF-8");
            reply.tryEmitValue(response.sendByteArray(body.asFlux()).then()).orThrow();
            return this;
        }

        void send(String text) {
            send(text.getBytes(UTF_8));
        }

        void send(byte[] bytes) {
            body.tryEmitNext(bytes).orThrow();
        }

        void end() {
            body.tryEmitComplete().orThrow();
        }

        /** Closes the connection without ending the response. */
        void abort() {
            connection.channel().close();
        }

        void awaitDisconnect() throws InterruptedException {
            assertThat(disconnected.await(TIMEOUT_SECONDS, TimeUnit.SECONDS))
                    .as("the client has disconnected")
                    .isTrue();
        }
    }
}
