package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonView;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Browser streams under Spring MVC. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BrowserStreamsTomcatTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Together more than the socket buffers of a client hold. */
    private static final int MESSAGES = 60;

    private static final String LARGE = "x".repeat(100_000);

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Socket> stalled = new ArrayList<>();
    private ConfigurableApplicationContext app;

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : stalled) {
            socket.close();
        }
        app.close();
    }

    @Test
    void moreStalledClientsThanThreadsDelayNoOtherAndALateReaderMissesNothing() throws Exception {
        start();
        for (int i = 0; i < 12; i++) { // the executor has 8 threads
            stall(i % 2 == 0 ? "/news" : "/both");
        }
        Iterator<String> late = data(get("/news"));
        Iterator<String> reading = data(get("/news"));
        for (int i = 0; i < MESSAGES; i++) {
            publish(i + LARGE);
            assertThat(assertTimeoutPreemptively(PATIENCE, reading::next)).isEqualTo(i + LARGE);
        }
        for (int i = 0; i < MESSAGES; i++) {
            assertThat(late.next()).isEqualTo(i + LARGE);
        }

        for (Socket socket : stalled) {
            socket.close();
        }
        awaitClients(2);
    }

    @Test
    @Tag("full")
    void aStalledClientIsDisconnectedAfterTheConnectionTimeout() throws Exception {
        start("server.tomcat.connection-timeout=2s");
        Socket socket = stall("/news");
        for (int i = 0; i < MESSAGES; i++) {
            publish(LARGE);
        }

        awaitClients(0);
        assertThat(socket.getInputStream().readAllBytes().length).isLessThan(MESSAGES * LARGE.length());
    }

    @Test
    @Tag("full")
    void aStalledClientDoesNotDelayTheShutdown() throws Exception {
        start("spring.lifecycle.timeout-per-shutdown-phase=5m");
        stall("/news");
        Iterator<String> reading = data(get("/news"));
        for (int i = 0; i < MESSAGES; i++) {
            publish(LARGE);
            assertThat(reading.next()).isEqualTo(LARGE);
        }

        assertTimeoutPreemptively(PATIENCE, app::close);
        assertThat(reading.hasNext()).isFalse();
    }

    @Test
    void mergedStreamsResumeAndShortResponsesArriveWhole() throws Exception {
        start("grapevine.streams.max-clients=4");
        HttpResponse<Stream<String>> first = get("/both");
        String id = first.body().iterator().next().replaceFirst("id: ?", "");
        publish("a");

        Iterator<String> resumed = data(get("/both", "Last-Event-ID", id));

        assertThat(first.headers().allValues("X-Accel-Buffering")).containsExactly("no");
        assertThat(first.headers().allValues("X-Page")).containsExactly("both");
        assertThat(List.of(resumed.next(), resumed.next())).containsExactlyInAnyOrder("a", "A");
        assertThat(get("/news").body()).anyMatch(line -> line.endsWith("too many clients"));
        assertThat(data(get("/own"))).toIterable().containsExactly("1", "2");
        assertThat(get("/failing").statusCode()).isEqualTo(500);
    }

    @Test
    void aPlainMergeResetsTheStreamThatItsIdDoesNotCover() throws Exception {
        start();
        String id = get("/plain")
                .body()
                .filter(line -> line.startsWith("id:"))
                .skip(1)
                .findFirst()
                .orElseThrow()
                .replaceFirst("id: ?", "");

        assertThat(get("/plain", "Last-Event-ID", id)
                        .body()
                        .filter(line -> line.startsWith("event:"))
                        .limit(3))
                .anyMatch(line -> line.endsWith("reset"));
    }

    @Test
    void streamsLeaveATenthOfTheConnectionsToOtherRequests() throws Exception {
        start("server.tomcat.max-connections=20", "grapevine.streams.heartbeat=200ms");
        for (int i = 0; i < 18; i++) {
            stall("/both");
        }
        awaitClients(36);

        HttpResponse<Stream<String>> refused = get("/news");
        assertThat(refused.headers().allValues("Connection")).containsExactly("close");
        assertThat(refused.body()).anyMatch(line -> line.endsWith("too many clients"));
        assertThat(app.getBean(BrowserStreams.class).counts().refused.sum()).isEqualTo(1);
        assertThat(data(get("/own"))).toIterable().containsExactly("1", "2");

        stalled.get(0).close();
        awaitClients(34);
        assertThat(nextData(get("/news").body().iterator())).isEqualTo("null");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theControllersJsonViewHidesFields(boolean indents) throws Exception {
        start("spring.jackson.serialization.indent-output=" + indents);
        for (String path : List.of("/offers", "/offers/publisher", "/offers/merged", "/offers/later")) {
            try (Stream<String> body = get(path).body()) {
                Iterator<String> lines = body.iterator();
                assertThat(nextData(lines)).isEqualTo("null");
                publish("[\"thé\",\r\n2]");

                assertThat(nextData(lines)).as(path).isEqualTo("{\"label\":[\"thé\",2]}");
            }
        }
        Iterator<String> own = get("/offers/own").body().iterator();
        assertThat(nextData(own)).isEqualTo("{\"label\":1}");
    }

    /** Returns the data of the next event, without white space. */
    private static String nextData(Iterator<String> lines) {
        StringBuilder data = new StringBuilder();
        for (String line = lines.next(); !line.isEmpty(); line = lines.next()) {
            data.append(line.startsWith("data:") ? line.replaceAll("^data:| ", "") : "");
        }
        return data.toString();
    }

    private void start(String... properties) {
        app = ClientModuleTest.start(App.class, WebApplicationType.SERVLET, properties);
    }

    private int port() {
        return app.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    private Socket stall(String path) throws IOException {
        Socket socket = new Socket();
        stalled.add(socket);
        socket.setReceiveBufferSize(4096);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port()));
        socket.getOutputStream()
                .write(("GET " + path + " HTTP/1.1\r\nHost: shop\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
        assertThat(socket.getInputStream().read()).isEqualTo('H');
        return socket;
    }

    private HttpResponse<Stream<String>> get(String path, String... headers) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port() + path));
        return http.send(
                (headers.length == 0 ? request : request.headers(headers)).build(),
                HttpResponse.BodyHandlers.ofLines());
    }

    private static Iterator<String> data(HttpResponse<Stream<String>> response) {
        return response.body()
                .filter(line -> line.startsWith("data:") && !line.endsWith("null"))
                .map(line -> line.substring("data:".length()).strip())
                .iterator();
    }

    private void publish(String value) {
        app.getBean(App.class).topic.publish(value).block(PATIENCE);
    }

    private void awaitClients(int count) {
        StreamCounts counts = app.getBean(BrowserStreams.class).counts();
        Flux.interval(Duration.ofMillis(20))
                .filter(tick -> counts.clients.get() == count)
                .blockFirst(PATIENCE);
    }

    interface Public {}

    interface Staff {}

    record Offer(
            @JsonView(Public.class) @JsonRawValue String label,
            @JsonView(Staff.class) long margin) {}

    @RestController
    @EnableAutoConfiguration
    static class App {
        private final Topic<String> topic;
        private final BrowserStream<String> news;
        private final MergedStream both;
        private final BrowserStream<Offer> offers;
        private final MergedStream mergedOffers;

        App(BrowserStreams streams, Grapevine grapevine) {
            topic = grapevine.topic("news", Codecs.utf8());
            news = streams.of(topic);
            both = streams.merge(news, news.map(text -> text.replace('a', 'A')).named("loud"));
            offers = news.map(label -> new Offer(label, 42));
            mergedOffers = streams.merge(offers.named("offers"));
        }

        @GetMapping("/news")
        Flux<ServerSentEvent<String>> news(
                @RequestHeader(name = "Last-Event-ID", required = false) @Nullable String id) {
            return news.events(id);
        }

        @GetMapping("/both")
        ResponseEntity<Flux<ServerSentEvent<?>>> both(
                @RequestHeader(name = "Last-Event-ID", required = false) @Nullable String id) {
            return ResponseEntity.ok().header("X-Page", "both").body(both.events(id));
        }

        @GetMapping("/plain")
        Flux<ServerSentEvent<String>> plain(
                @RequestHeader(name = "Last-Event-ID", required = false) @Nullable String id) {
            return Flux.merge(news.events(id), news.named("copy").events(id));
        }

        @JsonView(Public.class)
        @GetMapping("/offers")
        Flux<ServerSentEvent<Offer>> offers() {
            return offers.events("");
        }

        @JsonView(Public.class)
        @GetMapping("/offers/publisher")
        Publisher<ServerSentEvent<Offer>> publishedOffers() {
            return offers();
        }

        @JsonView(Public.class)
        @GetMapping("/offers/merged")
        ResponseEntity<Flux<ServerSentEvent<?>>> mergedOffers() {
            return ResponseEntity.ok(mergedOffers.events(""));
        }

        @JsonView(Public.class)
        @GetMapping("/offers/later")
        Mono<ResponseEntity<Flux<ServerSentEvent<Offer>>>> laterOffers() {
            return Mono.just(ResponseEntity.ok(offers()));
        }

        @JsonView(Public.class)
        @GetMapping("/offers/own")
        Flux<ServerSentEvent<Offer>> ownOffers() {
            return offers().startWith(
                            ServerSentEvent.builder(new Offer("1", 42)).build());
        }

        @GetMapping("/own")
        Flux<ServerSentEvent<Integer>> own() {
            return Flux.just(1, 2).map(number -> ServerSentEvent.builder(number).build());
        }

        @GetMapping("/failing")
        Flux<ServerSentEvent<Integer>> failing() {
            return Flux.error(new IllegalStateException("expected"));
        }
    }
}
