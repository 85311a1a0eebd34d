package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonView;
import dev.grapevine.Grapevine;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.topic.Topic;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.reactive.handler.SimpleUrlHandlerMapping;
import org.springframework.web.reactive.socket.CloseStatus;
import org.springframework.web.reactive.socket.WebSocketHandler;
import org.springframework.web.reactive.socket.WebSocketMessage;
import org.springframework.web.reactive.socket.client.ReactorNettyWebSocketClient;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.util.UriComponentsBuilder;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** The manual's controller and WebSocket handler in a real web server, down to the bytes. */
@Timeout(60)
@Tag("real-time")
class ServerSentEventsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    record Price(String item, long cents) {}

    record Raw(@JsonRawValue String json) {}

    interface Public {}

    interface Staff {}

    record Offer(
            @JsonView(Public.class) @JsonRawValue String label,
            @JsonView(Staff.class) long margin) {
        static final AtomicInteger encodings = new AtomicInteger();

        @JsonView(Public.class)
        @JsonProperty
        int encoding() {
            return encodings.incrementAndGet();
        }
    }

    private final HttpClient http = HttpClient.newHttpClient();

    private static ConfigurableApplicationContext start(String... properties) {
        return ClientModuleTest.start(App.class, WebApplicationType.REACTIVE, properties);
    }

    private static URI uri(ConfigurableApplicationContext app, String scheme, String path) {
        return URI.create(scheme + "://127.0.0.1:" + app.getEnvironment().getProperty("local.server.port") + path);
    }

    private HttpResponse<Stream<String>> get(ConfigurableApplicationContext app, String path, String... headers)
            throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(uri(app, "http", path));
        return http.send(
                (headers.length == 0 ? request : request.headers(headers)).build(),
                HttpResponse.BodyHandlers.ofLines());
    }

    private static List<String> next(Iterator<String> lines) {
        List<String> event = new ArrayList<>();
        for (String line = lines.next(); !line.isEmpty(); line = lines.next()) {
            event.add(line.replaceFirst(": ?", ":")); // as a browser does
        }
        return event;
    }

    private static void publish(ConfigurableApplicationContext app, Price price) {
        app.getBean(App.class).topic.publish(price).block(PATIENCE);
    }

    @Test
    void aClientResumesByHeaderOrQueryAndTheShutdownEndsItsStream() throws Exception {
        try (ConfigurableApplicationContext app = start()) {
            HttpResponse<Stream<String>> response = get(app, "/prices");
            assertThat(response.headers().allValues("X-Accel-Buffering")).containsExactly("no");
            Iterator<String> lines = response.body().iterator();
            List<String> first = next(lines);
            String id = first.get(0).substring("id:".length());
            assertThat(first).hasSize(4).contains("event:heartbeat", "data:null");
            assertThat(Integer.parseInt(first.get(2).substring("retry:".length())))
                    .isBetween(1000, 3000);
            publish(app, new Price("apple", 3));
            String apple = "data:{\"item\":\"apple\",\"cents\":3}";
            assertThat(next(lines)).hasSize(2).endsWith(apple);

            for (HttpResponse<Stream<String>> resumed : List.of(
                    get(app, "/prices?lastEventId=garbage", "Last-Event-ID", id),
                    get(app, "/prices?lastEventId=" + id))) {
                Iterator<String> again = resumed.body().iterator();
                assertThat(next(again)).contains("event:heartbeat");
                assertThat(next(again)).endsWith(apple);
            }
            assertThat(next(get(app, "/prices", "Last-Event-ID", "x".repeat(6000))
                            .body()
                            .iterator()))
                    .contains("event:reset", "data:null");
            assertThat(app.getBean(BrowserStreams.class).counts().clients).hasValue(4);

            app.stop();
            assertThat(next(lines)).contains("event:heartbeat");
            assertThat(lines.hasNext()).isFalse();

            app.start();
            Iterator<String> restarted = get(app, "/prices").body().iterator();
            assertThat(next(restarted)).contains("event:heartbeat");
            publish(app, new Price("apple", 3));
            assertThat(next(restarted)).endsWith(apple);
        }
    }

    @Test
    void aMultilineValueIsFormattedByTheApplicationsMapper() {
        StaticListableBeanFactory beans = new StaticListableBeanFactory();
        JsonMapper mapper =
                JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();
        beans.addBean("mapper", mapper);
        ZonedDateTime date = ZonedDateTime.parse("2027-03-01T00:30+01:00[Europe/Berlin]");
        Flux<StreamEvent<Object>> events =
                Flux.just(new StreamEvent<>(StreamEvent.Kind.MESSAGE, null, Map.of(date, date)));

        StepVerifier.create(new EventFormatter(PATIENCE, BrowserJsonCodec.of(beans)).format(events, null))
                .assertNext(event -> assertThat(String.valueOf(event.data()))
                        .isEqualToIgnoringWhitespace(mapper.writeValueAsString(Map.of(date, date))))
                .verifyComplete();
    }

    @Test
    @Tag("ci")
    void lineBreaksCannotForgeAnEventAndLeadingSpacesSurvive() throws Exception {
        try (ConfigurableApplicationContext app = start("spring.jackson.serialization.indent-output=true")) {
            Iterator<String> items = get(app, "/items").body().iterator();
            Iterator<String> prices = get(app, "/prices").body().iterator();
            assertThat(List.of(next(items), next(prices))).allMatch(event -> event.contains("event:heartbeat"));

            publish(app, new Price(" a b\n\nevent:x\r\rid:y\r\n c", 1));

            assertThat(next(items))
                    .hasSize(8)
                    .endsWith("event:item", "data: a b", "data:", "data:event:x", "data:", "data:id:y", "data: c");
            List<String> json = next(prices);
            assertThat(json.subList(1, json.size())).hasSize(4).allMatch(line -> line.startsWith("data:"));
        }
    }

    @Test
    @Tag("ci")
    void lineBreaksInRawJsonCannotForgeAnEvent() throws Exception {
        try (ConfigurableApplicationContext app = start()) {
            Iterator<String> lines = get(app, "/raw").body().iterator();
            assertThat(next(lines)).contains("event:heartbeat");

            publish(app, new Price("1\r\revent:x\n", 1));

            assertThat(next(lines)).hasSize(5).endsWith("data:{\"json\":1", "data:", "data:event:x", "data:}");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("ci")
    void aValueIsEncodedOnceAndWithTheControllersJsonView(boolean indents) throws Exception {
        try (ConfigurableApplicationContext app = start("spring.jackson.serialization.indent-output=" + indents)) {
            Iterator<String> lines = get(app, "/offers").body().iterator();
            assertThat(next(lines)).contains("event:heartbeat");
            Offer.encodings.set(0);

            publish(app, new Price("[1,\r\n2]", 42));

            List<String> event = next(lines);
            assertThat(event.subList(1, event.size())).allMatch(line -> line.startsWith("data:"));
            assertThat(String.join("", event).replaceAll("data:| ", "")).endsWith("{\"label\":[1,2],\"encoding\":1}");
        }
    }

    @Test
    @Tag("full")
    void aClientThatNeverReadsDelaysNeitherOthersNorTheShutdown() throws Exception {
        try (ConfigurableApplicationContext app = start("spring.lifecycle.timeout-per-shutdown-phase=5m");
                Socket stalled = new Socket(
                        InetAddress.getLoopbackAddress(), uri(app, "http", "").getPort())) {
            stalled.getOutputStream()
                    .write("GET /items HTTP/1.1\r\nHost: shop\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(stalled.getInputStream().read()).isEqualTo('H');
            Iterator<String> reading = get(app, "/items").body().iterator();
            assertThat(next(reading)).contains("event:heartbeat");
            for (int i = 0; i < 200; i++) {
                publish(app, new Price("x".repeat(100_000), i));
                assertThat(next(reading)).contains("event:item");
            }

            assertTimeoutPreemptively(PATIENCE, app::stop);
        }
    }

    @Test
    void aClientBeyondTheLimitIsRefusedWithALongerRetry() throws Exception {
        try (ConfigurableApplicationContext app = start("grapevine.streams.max-clients=1")) {
            assertThat(next(get(app, "/prices").body().iterator())).contains("event:heartbeat");

            Iterator<String> lines = get(app, "/prices").body().iterator();
            List<String> refused = next(lines);

            assertThat(lines.hasNext()).isFalse();
            assertThat(refused).hasSize(2).endsWith(":too many clients");
            assertThat(Integer.parseInt(refused.get(0).substring("retry:".length())))
                    .isBetween(5000, 15_000);
            assertThat(app.getBean(BrowserStreams.class).counts().refused).hasToString("1");
        }
    }

    @Test
    @Tag("ci")
    void aTopicAndAMapShareAConnectionThatEndsWithEitherOfThem() throws Exception {
        try (ConfigurableApplicationContext app = start("grapevine.streams.max-clients=3")) {
            Stream<String> admitted = get(app, "/all").body();
            Iterator<String> lines = admitted.iterator();
            assertThat(Stream.generate(() -> next(lines)).limit(4).flatMap(List::stream))
                    .contains("event:heartbeat")
                    .containsSubsequence(
                            "event:stock-snapshot",
                            "event:stock",
                            "data:{\"key\":\"a\",\"value\":{\"item\":\"apple\",\"cents\":3}}",
                            "event:stock-synced");

            assertThat(get(app, "/all").body()).anyMatch(line -> line.endsWith("too many clients"));
            app.getBean(Grapevine.class).leave().block(PATIENCE);
            assertThat(next(lines)).contains("event:heartbeat");
            assertThat(lines.hasNext()).isFalse();
        }
    }

    @Test
    @Tag("ci")
    void aWebSocketResumesFromACursorAndIsClosedForARestart() throws Exception {
        try (ConfigurableApplicationContext app = start()) {
            String id = next(get(app, "/prices").body().iterator()).get(0).substring("id:".length());
            publish(app, new Price("pear", 4));
            Sinks.Many<String> received = Sinks.many().unicast().onBackpressureBuffer();
            Mono<Void> socket = new ReactorNettyWebSocketClient()
                    .execute(uri(app, "ws", "/prices/socket?cursor=" + id), session -> session.receive()
                            .map(WebSocketMessage::getPayloadAsText)
                            .filter(text -> !text.contains("HEARTBEAT"))
                            .concatWith(session.closeStatus().map(status -> "closed " + status.getCode()))
                            .doOnNext(text -> received.tryEmitNext(text).orThrow())
                            .then());

            StepVerifier.create(received.asFlux())
                    .then(socket::subscribe)
                    .assertNext(
                            text -> assertThat(text)
                                    .matches(
                                            "\\{\"kind\":\"MESSAGE\",\"cursor\":\"[\\w-]+\",\"value\":\\{\"item\":\"pear\",\"cents\":4}}"))
                    .then(() -> app.getBean(Grapevine.class).leave().subscribe())
                    .expectNext("closed 1012")
                    .thenCancel()
                    .verify(PATIENCE);
        }
    }

    @Test
    void aHeartbeatWithoutAUnitIsRejectedByName() {
        GrapevineStreamsProperties usual = GrapevineStreamsProperties.defaults();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new GrapevineStreamsProperties(
                        Duration.ofMillis(15), usual.retry(), usual.retention(), usual.bufferSize(), 1))
                .withMessage(
                        "grapevine.streams.heartbeat must be between 100ms and a quarter of the retention, but was 15ms");
    }

    @RestController
    @EnableAutoConfiguration
    static class App {
        private final Topic<Price> topic;
        private final BrowserStream<MapEntry<String, Price>> stock;
        private final BrowserStream<Price> prices;

        App(BrowserStreams streams, Grapevine grapevine, GrapevineJson json) {
            topic = grapevine.topic("prices", json.codec(Price.class));
            prices = streams.of(topic);
            ReplicatedMap<String, Price> map = grapevine.map("stock", json.codec(Price.class));
            map.put("a", new Price("apple", 3)).block(PATIENCE);
            stock = streams.of(map).named("stock");
        }

        @GetMapping("/prices")
        Flux<ServerSentEvent<Price>> prices(ServerWebExchange exchange) {
            return prices.events(exchange);
        }

        @GetMapping("/items")
        Flux<ServerSentEvent<String>> items(ServerWebExchange exchange) {
            return prices.map(Price::item).named("item").events(exchange);
        }

        @GetMapping("/all")
        Flux<ServerSentEvent<?>> all(ServerWebExchange exchange) {
            return prices.events(exchange, Flux.merge(stock.events(exchange), Flux.never()));
        }

        @JsonView(Public.class)
        @GetMapping("/offers")
        Flux<ServerSentEvent<Offer>> offers(ServerWebExchange exchange) {
            return prices.map(price -> new Offer(price.item(), price.cents())).events(exchange);
        }

        @GetMapping("/raw")
        Flux<ServerSentEvent<Raw>> raw(ServerWebExchange exchange) {
            return prices.map(price -> new Raw(price.item())).events(exchange);
        }

        @Bean
        HandlerMapping priceSocket(JsonMapper json) {
            WebSocketHandler handler = session -> {
                String cursor = UriComponentsBuilder.fromUri(
                                session.getHandshakeInfo().getUri())
                        .build()
                        .getQueryParams()
                        .getFirst("cursor");
                Flux<WebSocketMessage> events =
                        prices.resume(cursor).map(event -> session.textMessage(json.writeValueAsString(event)));
                return session.send(events).then(session.close(CloseStatus.SERVICE_RESTARTED));
            };
            return new SimpleUrlHandlerMapping(Map.of("/prices/socket", handler), -1);
        }
    }
}
