package dev.grapevine.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.DeadLetterException;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.Unhandled;
import io.micrometer.common.KeyValue;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;

/** Traces a node without Spring. A stand-in for the tracer numbers the sends, and writes the number as the header. */
@Tag("ci")
@Tag("real-time")
class MicrometerTracingTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofMillis(300);

    private final ObservationRegistry registry = ObservationRegistry.create();
    private final MicrometerTracing tracing = new MicrometerTracing(registry);
    private final Sinks.Many<Observation.Context> stopped =
            Sinks.many().replay().all();
    private final AtomicInteger sends = new AtomicInteger();
    private final Grapevine node = Grapevine.builder(LoopbackCluster.newName())
            .bind("127.0.0.1:0")
            .tracing(tracing)
            .build();
    private final Topic<String> orders = node.topic("orders", Codecs.utf8());
    private final RequestService<String, String> prices = node.service("prices", Codecs.utf8(), Codecs.utf8());

    private volatile String baggage;

    @BeforeEach
    void start() {
        registry.observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return true;
            }

            @Override
            public void onStart(Observation.Context context) {
                if (context instanceof PublishContext send) {
                    send.getSetter().set(send.getCarrier(), "traceparent", "span-" + sends.incrementAndGet());
                    send.getSetter().set(send.getCarrier(), "baggage", baggage);
                }
            }

            @Override
            public synchronized void onStop(Observation.Context context) {
                stopped.tryEmitNext(context).orThrow();
            }
        });
        node.start().block(TIMEOUT);
    }

    @AfterEach
    void stop() {
        node.stop().block(TIMEOUT);
    }

    @Test
    void namesAndKeysFollowTheMessagingConventions() {
        orders.handle(message -> Mono.empty()).subscribe();

        orders.publish("tea").block(TIMEOUT);

        PublishContext publish = ended(PublishContext.class, 1).get(0);
        ProcessContext process = ended(ProcessContext.class, 1).get(0);
        assertThat(publish.getName() + ": " + publish.getContextualName())
                .isEqualTo("grapevine.publish: publish orders");
        assertThat(process.getName() + ": " + process.getContextualName())
                .isEqualTo("grapevine.process: process orders");
        assertThat(keys(publish.getLowCardinalityKeyValues()))
                .isEqualTo(Map.of(
                        "messaging.system", "grapevine",
                        "messaging.operation.name", "publish",
                        "messaging.operation.type", "send",
                        "messaging.destination.name", "orders",
                        "grapevine.destination.kind", "topic",
                        "grapevine.outcome", "success"));
        assertThat(keys(process.getHighCardinalityKeyValues()))
                .isEqualTo(Map.of(
                        "grapevine.destination",
                        "orders",
                        "messaging.message.id",
                        node.self().origin() + "/NORMAL/1"));
        assertThat(process.getCarrier()).isEqualTo(Headers.of("traceparent", "span-1"));
    }

    @Test
    void onlyTheFirst64TopicsAreTaggedByName() {
        for (int room = 0; room < 100; room++) {
            node.topic("room." + room, Codecs.utf8()).publish("hello").block(TIMEOUT);
        }
        prices.requestAll("tea").blockLast(TIMEOUT);

        List<PublishContext> sent = ended(PublishContext.class, 101);

        assertThat(sent.subList(0, 100))
                .extracting(PublishContext::getContextualName)
                .isEqualTo(IntStream.range(0, 100)
                        .mapToObj(room -> room < 64 ? "publish room." + room : "publish other")
                        .toList());
        assertThat(keys(sent.get(99).getAllKeyValues()))
                .containsEntry("messaging.destination.name", "other")
                .containsEntry("grapevine.destination", "room.99");
        assertThat(sent.get(100).getContextualName()).isEqualTo("request prices");
    }

    @Test
    void publishStillCompletesOnTheCallersThreadAndKeepsTheOrder() {
        CompletableFuture<List<String>> received =
                orders.messages().map(Message::value).take(200).collectList().toFuture();
        List<String> values = IntStream.range(0, 200).mapToObj(i -> "v" + i).toList();

        orders.publish(values.get(0)).block(TIMEOUT); // a topic's first message always waits for the node
        for (String value : values.subList(1, 50)) { // fewer than the fast path holds
            AtomicBoolean completed = new AtomicBoolean();
            orders.publish(value).subscribe(null, null, () -> completed.set(true));
            assertThat(completed).isTrue();
        }
        orders.publishAll(Flux.fromIterable(values.subList(50, 200))).block(TIMEOUT);

        assertThat(received).succeedsWithin(TIMEOUT).isEqualTo(values);
        assertThat(sends).hasValue(200);
    }

    @Test
    void aHandlerWithBackpressureStillPublishesToItsOwnTopic() {
        Sinks.Empty<Void> published = Sinks.empty();
        Topic<String> paced = orders.with(SubscriberOptions.defaults()
                .withBuffer(4, Overflow.DROP_OLDEST)
                .withBackpressure(Duration.ofMinutes(5)));
        Mono<Void> burst = Flux.range(0, 2_000)
                .concatMap(i -> orders.publish("x".repeat(10_000)))
                .then();
        // After the delay only the operator chain shows that the handler is the publisher.
        paced.handle(message -> message.value().equals("start")
                        ? Mono.delay(Duration.ofMillis(1)).then(burst).doOnSuccess(done -> published.tryEmitEmpty())
                        : Mono.empty())
                .subscribe();

        orders.publish("start").block(TIMEOUT);

        StepVerifier.create(published.asMono()).expectComplete().verify(Duration.ofSeconds(20));
    }

    @Test
    void eachFailedAttemptEndsWithItsErrorAndTheMessageIsUnhandled() {
        Error failure = new StackOverflowError();
        var unhandled = orders.with(SubscriberOptions.defaults()
                        .withBackoff(Duration.ZERO, Duration.ZERO)
                        .withMaxAttempts(2))
                .handle(message -> {
                    throw failure;
                })
                .next()
                .toFuture();

        orders.publish("tea").block(TIMEOUT);

        Message<String> message = new Message<>("orders", node.self().origin(), Priority.NORMAL, 1, "tea");
        assertThat(unhandled).succeedsWithin(TIMEOUT).isEqualTo(new Unhandled<>(message, failure));
        assertThat(ended(ProcessContext.class, 2)).allSatisfy(attempt -> {
            assertThat(attempt.outcome()).isEqualTo("error");
            assertThat(attempt.getError()).isSameAs(failure);
        });
    }

    @Test
    void aGapIsStillUnhandled() {
        var unhandled = orders.with(SubscriberOptions.defaults().withBuffer(1, Overflow.DROP_OLDEST))
                .handle(message -> Mono.delay(Duration.ofMillis(10)))
                .next()
                .map(Unhandled::delivery)
                .toFuture();

        Disposable flood = orders.publishAll(Mono.just("tea").repeat(999)).subscribe();

        assertThat(unhandled).succeedsWithin(TIMEOUT).isInstanceOf(Gap.class);
        flood.dispose();
    }

    @Test
    void aTopicHandlerThatTimesOutIsCancelled() {
        var error = orders.with(SubscriberOptions.defaults()
                        .withTimeout(SHORT)
                        .withBackoff(Duration.ZERO, Duration.ZERO)
                        .withMaxAttempts(1))
                .handle(message -> Mono.never())
                .next()
                .map(Unhandled::error)
                .toFuture();

        orders.publish("tea").block(TIMEOUT);

        assertThat(error).succeedsWithin(TIMEOUT).isInstanceOf(TimeoutException.class);
        assertThat(outcomes(ProcessContext.class, 1)).containsExactly("cancelled");
    }

    @Test
    void aRefusedPublishEndsWithItsError() {
        StepVerifier.create(orders.publish(null))
                .expectError(NullPointerException.class)
                .verify(TIMEOUT);

        assertThat(outcomes(PublishContext.class, 1)).containsExactly("error");
    }

    @Test
    void aRequestEndsAtBothSidesAsItsCallDoes() {
        prices.serve(request -> switch (request.value()) {
                    case "fail" -> Flux.error(new IllegalStateException("No price"));
                    default -> Flux.just("42").concatWith(Mono.never());
                })
                .block(TIMEOUT);

        StepVerifier.create(prices.request("first"))
                .expectNext("42")
                .expectComplete()
                .verify(TIMEOUT);
        StepVerifier.create(prices.request("fail"))
                .expectError(RemoteFailureException.class)
                .verify(TIMEOUT);
        StepVerifier.create(prices.stream("cancel"))
                .expectNext("42")
                .thenCancel()
                .verify(TIMEOUT);
        assertThat(outcomes(ProcessContext.class, 3)).containsExactly("success", "error", "cancelled");
        assertThat(outcomes(PublishContext.class, 3)).containsExactly("success", "error", "cancelled");
    }

    @Test
    void aRequestThatTimesOutFailsAtTheCaller() {
        prices.serve(request -> Mono.never()).block(TIMEOUT);

        StepVerifier.create(
                        prices.with(CallOptions.defaults().withTimeout(SHORT)).request("tea"))
                .expectError(RequestException.class)
                .verify(TIMEOUT);

        assertThat(ended(PublishContext.class, 1).get(0).getError()).isInstanceOf(RequestException.class);
    }

    @Test
    void aJobThatTimesOutIsCancelledAtTheWorkerAndFailsAtTheSender() {
        WorkQueue<String> mails = node.queue(
                "mails",
                Codecs.utf8(),
                QueueOptions.<String>defaults().withMaxAttempts(1).withTimeout(Duration.ofSeconds(1)));
        mails.work(job -> Mono.never()).block(TIMEOUT);

        StepVerifier.create(mails.send("ada"))
                .expectError(DeadLetterException.class)
                .verify(TIMEOUT);

        assertThat(outcomes(PublishContext.class, 1)).containsExactly("error");
        assertThat(outcomes(ProcessContext.class, 1)).containsExactly("cancelled");
    }

    @Test
    void aJobWhoseHeadersAreNullIsStillADeadLetter() {
        WorkQueue<String> mails = node.queue("mails", Codecs.utf8());

        StepVerifier.create(mails.sendAll(Flux.just("ada"), job -> null).map(DeadLetter::value))
                .expectNext("ada")
                .expectComplete()
                .verify(TIMEOUT);
    }

    @Test
    void theRepliesOfAStreamAreProducedWithinItsScope() {
        prices.serve(request -> Flux.range(0, 2_000).map(i -> String.valueOf(registry.getCurrentObservation() != null)))
                .block(TIMEOUT);

        assertThat(prices.stream("all").limitRate(10).collectList().block(TIMEOUT))
                .hasSize(2_000)
                .containsOnly("true");
    }

    @Test
    void theSpanReplacesForwardedTraceHeadersOfNestedEnvelopes() {
        Headers inner = Headers.of("b3", "stale").with("tenant", "inner").with("user", "ada");
        Headers outer =
                Headers.of("traceparent", "stale").with("tracestate", "stale").with("tenant", "outer");

        assertThat(sent(orders.envelopes().publish(new Envelope<>("tea", inner), outer)))
                .isEqualTo(Headers.of(Map.of("traceparent", "span-1", "tenant", "outer", "user", "ada")));
    }

    @Test
    void whatDoesNotFitIsLeftOutBaggageFirst() {
        baggage = "b".repeat(200);
        Headers large = Headers.of("data", "x".repeat(Headers.MAX_BYTES - 100));
        Headers full = Headers.of("data", "x".repeat(Headers.MAX_BYTES - 8));

        assertThat(sent(orders.publish("tea")).asMap()).containsOnlyKeys("traceparent", "baggage");
        assertThat(sent(orders.publish("tea", large))).isEqualTo(large.with("traceparent", "span-2"));
        assertThat(sent(orders.publish("tea", full))).isEqualTo(full);
    }

    @Test
    void aStreamSubscriberContinuesTheTraceFromTheEnvelope() {
        List<Object> seen = new CopyOnWriteArrayList<>();
        var done = orders.envelopes()
                .messages()
                .next()
                .flatMap(message -> tracing.process(
                        message,
                        () -> Mono.deferContextual(context -> Mono.fromRunnable(() -> {
                            seen.add(context.<Observation>get("micrometer.observation")
                                    .getContext());
                            seen.add(registry.getCurrentObservation().getContext());
                        }))))
                .toFuture();

        orders.publish("tea").block(TIMEOUT);

        assertThat(done).succeedsWithin(TIMEOUT);
        ProcessContext process = ended(ProcessContext.class, 1).get(0);
        assertThat(seen).containsExactly(process, process);
        assertThat(process.getCarrier().get("traceparent")).isEqualTo("span-1");
    }

    @Test
    void aPatternsHandlerIsTracedUnderTheTopicOfTheMessage() {
        Sinks.One<Envelope<String>> handled = Sinks.one();
        node.matching("orders.*", Codecs.utf8())
                .envelopes()
                .handle(message -> Mono.fromRunnable(() -> handled.tryEmitValue(message.value())))
                .subscribe();

        node.topic("orders.eu", Codecs.utf8()).publish("tea").block(TIMEOUT);

        assertThat(handled.asMono().block(TIMEOUT))
                .isEqualTo(new Envelope<>("tea", Headers.of("traceparent", "span-1")));
        assertThat(ended(ProcessContext.class, 1).get(0).getContextualName()).isEqualTo("process orders.eu");
    }

    @ParameterizedTest
    @CsvSource({
        "grapevine.hibernate, 0",
        "grapevine.console, 0",
        "grapevine.streams, 0",
        "grapevine.cache.users, 0",
        "vertx.updates, 0",
        "prices, 1"
    })
    void onlyTheApplicationsRequestsAreTraced(String name, int spans) {
        var service = node.service(name, Codecs.utf8(), Codecs.utf8());
        service.serve(request -> Mono.just(String.valueOf(registry.getCurrentObservation() != null)))
                .block(TIMEOUT);

        assertThat(service.request("ada").block(TIMEOUT)).isEqualTo(String.valueOf(spans > 0));
        assertThat(sends).hasValue(spans);
    }

    @Test
    void cacheTopicsAreNotTraced() {
        Topic<String> evictions = node.topic("grapevine.cache.users", Codecs.utf8());
        Sinks.One<Boolean> isObserved = Sinks.one();
        evictions
                .handle(message ->
                        Mono.fromRunnable(() -> isObserved.tryEmitValue(registry.getCurrentObservation() != null)))
                .subscribe();

        evictions.publish("ada").block(TIMEOUT);

        assertThat(isObserved.asMono().block(TIMEOUT)).isFalse();
        assertThat(sends).hasValue(0);
    }

    @Test
    void aFailingObservationHandlerDoesNotAffectTheCall() {
        registry.observationConfig().observationHandler(new ObservationHandler<ProcessContext>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return context instanceof ProcessContext;
            }

            @Override
            public void onStart(ProcessContext context) {
                if (!context.getCarrier().isEmpty()) {
                    throw new IllegalArgumentException("Malformed");
                }
            }

            @Override
            public void onStop(ProcessContext context) {
                throw new IllegalStateException("No exporter");
            }
        });
        prices.serve(request -> Mono.just(String.valueOf(registry.getCurrentObservation() != null)))
                .block(TIMEOUT);

        List<String> warnings = LogLines.of(MicrometerTracing.class.getName(), () -> {
            assertThat(prices.request("tea").block(TIMEOUT)).isEqualTo("true");
            assertThat(prices.request("tea").block(TIMEOUT)).isEqualTo("true");
        });

        assertThat(warnings)
                .satisfiesExactly(
                        line -> assertThat(line).contains("IllegalArgumentException"),
                        line -> assertThat(line).contains("IllegalStateException"));
    }

    private Headers sent(Mono<Void> publish) {
        var received = orders.envelopes().messages().next().toFuture();
        return publish.then(Mono.fromFuture(received)).block(TIMEOUT).value().headers();
    }

    private <C> List<C> ended(Class<C> type, int count) {
        return stopped.asFlux().ofType(type).take(count).collectList().block(TIMEOUT);
    }

    private List<String> outcomes(Class<? extends MessagingContext> type, int count) {
        return ended(type, count).stream().map(MessagingContext::outcome).toList();
    }

    private static Map<String, String> keys(KeyValues keys) {
        return keys.stream().collect(Collectors.toMap(KeyValue::getKey, KeyValue::getValue));
    }
}
