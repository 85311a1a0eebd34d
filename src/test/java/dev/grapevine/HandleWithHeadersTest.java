package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.header.Headers;
import dev.grapevine.observe.Destination;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.TraceSpan;
import dev.grapevine.spring.restart.RestartableGrapevine;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.UndecodableHandler;
import dev.grapevine.topic.Unhandled;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;

@NullMarked
@Tag("ci")
@Tag("real-time")
class HandleWithHeadersTest {

    private static final Headers TENANT = Headers.of("tenant", "acme");
    private static final SubscriberOptions TWICE = SubscriberOptions.defaults()
            .withStart(Start.RETAINED)
            .withBackoff(Duration.ZERO, Duration.ZERO)
            .withMaxAttempts(2);

    /** The implementations of a topic. */
    enum Kind {
        PLAIN,
        TRACED,
        SPRING_BEAN
    }

    private final List<Headers> traced = new CopyOnWriteArrayList<>();
    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final GrapevineTracing tracing = new GrapevineTracing() {
        @Override
        public TraceSpan startProcess(Destination destination, Headers headers, Supplier<String> id) {
            traced.add(headers);
            return TraceSpan.NONE;
        }
    };

    private Grapevine start(Kind kind) {
        Grapevine node = Grapevine.builder(LoopbackCluster.newName())
                .bind("127.0.0.1:0")
                .drainTimeout(Duration.ZERO) // one handler waits until the node's streams complete
                .tracing(kind == Kind.TRACED ? tracing : GrapevineTracing.NONE)
                .build();
        node.start().block(PATIENCE);
        return kind == Kind.SPRING_BEAN
                ? new RestartableGrapevine(() -> node, GrapevineTracing.NONE, leases -> leases)
                : node;
    }

    private Mono<Void> fail(Message<String> message, Headers headers) {
        handled.add(message.topic() + " " + message.value() + " " + headers.asMap());
        return Mono.error(new IllegalStateException("cannot handle " + message.value()));
    }

    @ParameterizedTest
    @EnumSource
    void aTopicPassesTheHeadersToEveryAttempt(Kind kind) {
        try (Grapevine node = start(kind)) {
            assertEachIsAttemptedTwice(
                    node, node.topic("orders.eu", Codecs.utf8()).with(TWICE).handleWithHeaders(this::fail), kind);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aPatternPassesTheHeadersToEveryAttempt(Kind kind) {
        try (Grapevine node = start(kind)) {
            assertEachIsAttemptedTwice(
                    node, node.matching("orders.*", Codecs.utf8()).with(TWICE).handleWithHeaders(this::fail), kind);
        }
    }

    private void assertEachIsAttemptedTwice(Grapevine node, Flux<Unhandled<Envelope<String>>> handling, Kind kind) {
        Topic<String> topic = node.topic("orders.eu", Codecs.utf8());
        topic.publish("a", TENANT).then(topic.publish("b")).block(PATIENCE);

        List<Unhandled<Envelope<String>>> givenUp =
                handling.take(2).collectList().block(PATIENCE);

        assertThat(givenUp)
                .map(unhandled -> ((Message<Envelope<String>>) unhandled.delivery()).value())
                .containsExactly(new Envelope<>("a", TENANT), new Envelope<>("b", Headers.EMPTY));
        assertThat(givenUp).first().satisfies(first -> assertThat(first.error()).hasMessage("cannot handle a"));
        assertThat(handled)
                .containsExactly(
                        "orders.eu a {tenant=acme}", "orders.eu a {tenant=acme}", "orders.eu b {}", "orders.eu b {}");
        assertThat(traced)
                .isEqualTo(kind == Kind.TRACED ? List.of(TENANT, TENANT, Headers.EMPTY, Headers.EMPTY) : List.of());
    }

    @ParameterizedTest
    @EnumSource
    void aStopWaitsForTheRunningHandler(Kind kind) {
        CountDownLatch running = new CountDownLatch(1);
        try (Grapevine node = start(kind)) {
            Topic<String> topic = node.topic("t", Codecs.utf8());
            // The handler holds no thread, and ends well after the node has completed its streams.
            topic.handleWithHeaders((message, headers) -> node.views()
                            .doOnSubscribe(subscription -> running.countDown())
                            .then(Mono.delay(Duration.ofMillis(200)))
                            .doOnNext(tick -> handled.add(message.value())))
                    .subscribe();
            topic.publish("a", TENANT).block(PATIENCE);
            assertThat(Await.opened(running)).isTrue();
        }

        assertThat(handled).containsExactly("a");
    }

    @ParameterizedTest
    @EnumSource
    void anUndecodableMessageKeepsItsHeaders(Kind kind) {
        List<Envelope<Bytes>> kept = new CopyOnWriteArrayList<>();
        UndecodableHandler hook = UndecodableHandler.withHeaders((message, error) -> kept.add(message.value()));
        try (Grapevine node = start(kind)) {
            Topic<String> topic = node.topic("t", Codecs.utf8());
            topic.publish("not a number", TENANT).block(PATIENCE);

            topic.withCodec(JsonCodec.of(Integer.class))
                    .with(TWICE.withUndecodable(hook))
                    .handle(message -> Mono.empty())
                    .blockFirst(PATIENCE);
        }

        assertThat(kept).containsExactly(new Envelope<>(Codecs.utf8().encode("not a number"), TENANT));
    }

    @Test
    void aGapIsEmittedWithoutAnError() {
        Sinks.Empty<Void> overflowed = Sinks.empty();
        GrapevineObserver observer = new GrapevineObserver() {
            @Override
            public void subscriberMissed(String topic, long count) {
                var unused = overflowed.tryEmitEmpty();
            }
        };
        try (Grapevine node =
                Grapevine.builder("gaps").bind("127.0.0.1:0").observer(observer).build()) {
            node.start().block(PATIENCE);
            Topic<String> topic = node.topic("t", Codecs.utf8());

            StepVerifier.create(topic.with(SubscriberOptions.defaults().withBuffer(1, Overflow.DROP_OLDEST))
                            .handleWithHeaders((message, headers) -> overflowed.asMono()))
                    .then(() ->
                            topic.publishAll(Flux.just("a", "b", "c", "d", "e")).block(PATIENCE))
                    .expectNextMatches(unhandled -> unhandled.delivery() instanceof Gap<?> && unhandled.error() == null)
                    .thenCancel()
                    .verify(PATIENCE);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aNullHandlerIsRejectedByTheCall(Kind kind) {
        try (Grapevine node = start(kind)) {
            assertThatNullPointerException()
                    .isThrownBy(() -> node.topic("t", Codecs.utf8()).handleWithHeaders(null));
        }
    }
}
