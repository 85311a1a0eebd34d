package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.web.StreamEvent.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscription;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.Disposable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;

@Tag("ci")
class MergedStreamTest {

    private final StreamCluster site = new StreamCluster(3);
    private final List<String> seen = new ArrayList<>();
    private String id = "";

    @BeforeEach
    void bufferTheTopicsEverywhere() {
        for (int node = 0; node < 3; node++) {
            site.open(stream(node, "room"));
            site.open(stream(node, "inbox"));
        }
    }

    @Test
    void aDisconnectAfterAnyEventLosesAndRepeatsNothing() {
        List<String> expected = new ArrayList<>();
        for (int round = 0; round < 12; round++) {
            int node = round % 3;
            read(1 + round / 2, exchange -> stream(node, "room")
                    .events(
                            exchange,
                            Flux.merge(
                                    stream(node, "inbox").events(exchange),
                                    stream(node, "room").named("copy").events(exchange))));
            publish("room", "r" + round);
            publish("inbox", "i" + round);
            expected.addAll(List.of("room r" + round, "inbox i" + round, "copy r" + round));
        }
        read(exchange -> stream(0, "room")
                .named("copy")
                .events(
                        exchange,
                        stream(0, "inbox").events(exchange, stream(0, "room").events(exchange))));

        assertThat(seen).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(id).matches("(\\.[0-9a-f]{6}[\\w-]+){3}");
    }

    @Test
    void theFirstIdCoversRecentMessagesThatWereNotSentYet() {
        publish("inbox", "a", "b");
        Function<ServerWebExchange, Flux<ServerSentEvent<?>>> page = exchange -> site.streams(0)
                .merge(stream(0, "room"), stream(0, "inbox").withRecent(2))
                .events(exchange);
        read(1, page);
        read(page);

        assertThat(seen).containsExactly("inbox a", "inbox b");
    }

    @Test
    void anAddedStreamIsResetEvenIfTheClientDisconnectsFirst() {
        read(exchange -> Flux.from(stream(0, "room").events(exchange)));
        publish("room", "a");
        read(1, this::roomAndInbox);
        assertThat(seen).isEmpty();
        read(this::roomAndInbox);
        publish("inbox", "b");
        read(this::roomAndInbox);

        assertThat(seen).containsExactlyInAnyOrder("room a", "inbox-reset null", "inbox b");
    }

    @Test
    void aStreamResumesAloneFromTheIdOfSeveral() {
        read(this::roomAndInbox);
        publish("inbox", "a");
        read(exchange -> Flux.from(stream(1, "inbox").events(exchange)));

        assertThat(seen).containsExactly("inbox a");
    }

    @Test
    void oneTopicWithMapsKeepsABareCursor() {
        read(exchange -> stream(0, "room").events(exchange, flags().events(exchange)));

        assertThat(Cursor.decode(id, Cursor.scope(site.cluster.node(0).cluster(), "room")))
                .isNotNull();
    }

    @Test
    void aPlainMergeResetsTheStreamThatItsIdDoesNotCover() {
        Function<ServerWebExchange, Flux<ServerSentEvent<?>>> page = exchange -> Flux.merge(
                stream(0, "room").events(exchange),
                stream(0, "room").named("copy").events(exchange));
        read(page);
        publish("room", "a");
        read(page);

        assertThat(seen).containsExactlyInAnyOrder("room-reset null", "copy a");
    }

    @Test
    void aPlainMergeOfOneTopicWithoutAnExchangeResetsItsStreams() {
        Function<ServerWebExchange, Flux<ServerSentEvent<?>>> page = exchange -> Flux.merge(
                stream(0, "room").events(id), stream(0, "room").named("copy").events(id));
        read(page);
        publish("room", "a");
        read(page);

        assertThat(seen).contains("room-reset null", "copy-reset null");
    }

    @Test
    void aPlainMergeThatResumesTwoStreamsFromOneCursorResetsBothAndContinues() {
        String cursor = site.cluster.await(stream(0, "room").cursor(), LONG);
        Flux.merge(resume("first", cursor), resume("second", cursor)).subscribe(seen::add);
        site.cluster.advance(SOON);
        publish("room", "a");

        assertThat(seen).containsExactlyInAnyOrder("first RESET", "second RESET", "first MESSAGE", "second MESSAGE");
    }

    @Test
    void streamsWithTheirOwnCursorOrSubscriberResumeWithoutAReset() {
        String early = site.cluster.await(stream(0, "room").cursor(), LONG);
        publish("room", "a");
        String late = site.cluster.await(stream(0, "room").cursor(), LONG);
        Flux.merge(resume("early", early), resume("late", late)).subscribe(seen::add);
        resume("other", early).subscribe(seen::add);
        resume("repeated", early).take(1).repeat(1).subscribe(seen::add);
        site.cluster.advance(SOON);

        assertThat(seen)
                .containsExactlyInAnyOrder("early MESSAGE", "other MESSAGE", "repeated MESSAGE", "repeated MESSAGE");
    }

    @Test
    void clientsThatOneOperatorSubscribesToTheSamePageResumeWithoutAReset() {
        MergedStream page =
                site.streams(0).merge(stream(0, "room"), stream(0, "room").named("copy"));
        String cursor = site.cluster.await(page.cursor(), LONG);
        publish("room", "a");
        Flux.range(0, 2)
                .flatMap(client -> page.resume(cursor))
                .filter(event -> event.kind() != Kind.HEARTBEAT)
                .subscribe(event -> seen.add(event.stream() + " " + event.value()));
        site.cluster.advance(SOON);

        assertThat(seen).containsExactlyInAnyOrder("room a", "copy a", "room a", "copy a");
    }

    private Flux<String> resume(String label, String cursor) {
        return stream(0, "room")
                .resume(cursor)
                .filter(event -> event.kind() != Kind.HEARTBEAT)
                .map(event -> label + " " + event.kind());
    }

    @Test
    void anotherProtocolStartsAtTheCursorOfARenderedPage() {
        publish("room", "before");
        String cursor = site.cluster.await(
                site.streams(0)
                        .merge(stream(0, "room"), flags(), stream(0, "inbox"))
                        .cursor(),
                LONG);
        publish("room", "a");
        publish("inbox", "b");

        List<MergedStream.Event> events = new ArrayList<>();
        site.streams(1)
                .merge(stream(1, "inbox"), stream(1, "room"))
                .resume(cursor)
                .subscribe(events::add);
        site.cluster.advance(SOON);
        id = cursor;
        read(this::roomAndInbox);
        id = events.get(events.size() - 1).cursor();
        read(exchange ->
                site.streams(2).merge(stream(2, "room"), stream(2, "inbox")).events(id));

        assertThat(events)
                .filteredOn(event -> event.kind() != Kind.HEARTBEAT)
                .extracting(event -> event.stream() + " " + event.value())
                .containsExactlyInAnyOrder("room a", "inbox b");
        assertThat(seen).containsExactlyInAnyOrder("room a", "inbox b");
    }

    @Test
    void theLastHeartbeatOfEveryTopicPrecedesTheEnd() {
        List<ServerSentEvent<?>> events = new ArrayList<>();
        ServerWebExchange exchange = exchange();
        Disposable connection = stream(0, "room")
                .events(exchange, Flux.merge(stream(0, "inbox").events(exchange), Flux.never()))
                .subscribe(events::add);
        site.cluster.advance(SOON);
        events.clear();
        site.stop(0);
        site.cluster.advance(SOON);

        assertThat(events).extracting(ServerSentEvent::event).containsExactly("heartbeat", "heartbeat");
        assertThat(connection.isDisposed()).isTrue();
    }

    @Test
    void aStreamThatOpensAfterTheResponseIsCommittedJoinsTheId() {
        Function<ServerWebExchange, Flux<ServerSentEvent<?>>> page = exchange -> stream(0, "room")
                .events(
                        exchange,
                        Flux.defer(() -> exchange.getResponse().setComplete().thenMany(Flux.defer(() -> stream(
                                                0, "inbox")
                                        .events(exchange))))
                                .delaySubscription(Duration.ofMillis(300), site.cluster.scheduler()));
        read(page);
        publish("inbox", "a");
        read(page);

        assertThat(seen).containsExactly("inbox a");
    }

    @Test
    void aMalformedIdResetsEveryStreamAndIsNotEchoed() {
        for (String malformed : List.of("x\ny", ".", ".abcdef", "....".repeat(2000), "A".repeat(100_000))) {
            seen.clear();
            id = malformed;
            read(1, this::roomAndInbox);
            assertThat(id).matches("[\\w.-]{1,100}");
            read(this::roomAndInbox);
            assertThat(seen).containsExactly("room-reset null", "inbox-reset null");
        }
    }

    @Test
    void anIdOmitsTheCursorsThatDoNotFit() {
        Map<String, String> cursors = new LinkedHashMap<>();
        IntStream.range(0, 3).forEach(n -> cursors.put(".00000" + n, "A".repeat(1500)));
        String joined = ConnectionIds.join(cursors);

        assertThat(joined).hasSizeLessThanOrEqualTo(Cursor.MAX_LENGTH);
        assertThat(ConnectionIds.cursorOf(".000001", joined)).hasSize(1500);
        assertThat(ConnectionIds.cursorOf(".000002", joined)).isEqualTo(Cursor.UNREADABLE);
    }

    private Flux<ServerSentEvent<?>> roomAndInbox(ServerWebExchange exchange) {
        return stream(0, "room").events(exchange, stream(0, "inbox").events(exchange));
    }

    private BrowserStream<String> stream(int node, String topic) {
        return site.streams(node).of(site.topic(node, topic)).named(topic);
    }

    private BrowserStream<MapEntry<String, String>> flags() {
        return site.streams(0)
                .of(site.cluster.node(0).map("flags", Codecs.utf8()))
                .named("flags");
    }

    private void publish(String topic, String... values) {
        site.publish(site.topic(2, topic), values);
    }

    private ServerWebExchange exchange() {
        return MockServerWebExchange.from(MockServerHttpRequest.get("/").header("Last-Event-ID", id));
    }

    private void read(Function<ServerWebExchange, Flux<ServerSentEvent<?>>> controller) {
        read(60, controller);
    }

    /** Requests one event at a time and late, so that events queue up in the merge, and then disconnects. */
    private void read(int events, Function<ServerWebExchange, Flux<ServerSentEvent<?>>> controller) {
        BaseSubscriber<ServerSentEvent<?>> client = new BaseSubscriber<>() {
            @Override
            protected void hookOnSubscribe(Subscription subscription) {}

            @Override
            protected void hookOnNext(ServerSentEvent<?> event) {
                String next = event.id();
                id = next == null ? id : next;
                if (!"heartbeat".equals(event.event())) {
                    seen.add(event.event() + " " + event.data());
                }
            }
        };
        controller.apply(exchange()).subscribe(client);
        for (int i = 0; i < events; i++) {
            site.cluster.advance(Duration.ofMillis(20));
            client.request(1);
        }
        site.cluster.advance(SOON);
        client.dispose();
    }
}
