package dev.grapevine.spring.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.request.RequestService;
import dev.grapevine.spring.tracing.TracedShop.Back;
import dev.grapevine.spring.tracing.TracedShop.Changed;
import dev.grapevine.spring.tracing.TracedShop.Front;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.BaggageInScope;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.exporter.FinishedSpan;
import io.micrometer.tracing.exporter.SpanReporter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/** Follows traces from an HTTP request on one instance to the handlers on another, with the tracer of the subclass. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class TracesCrossInstances {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String STALE = "11111111111111111111111111111111";

    private record Line(String text, String traceId, String spanId) {}

    private final String otherTracer;
    private final Sinks.Many<FinishedSpan> spans = Sinks.many().replay().all();
    private final Sinks.Many<Line> lines = Sinks.many().replay().all();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            var mdc = event.getMDCPropertyMap();
            lines.tryEmitNext(new Line(event.getFormattedMessage(), mdc.get("traceId"), mdc.get("spanId")))
                    .orThrow();
        }
    };

    private ConfigurableApplicationContext front;
    private ConfigurableApplicationContext back;
    private Front calls;
    private int requests;

    TracesCrossInstances(String otherTracer) {
        this.otherTracer = otherTracer;
    }

    @BeforeAll
    void start() {
        back = TracedShop.run(application(Back.class));
        front = TracedShop.run(
                application(Front.class).web(WebApplicationType.REACTIVE),
                "--grapevine.seeds=" + back.getBean(Grapevine.class).self().address());
        calls = front.getBean(Front.class);
        front.getBean(Grapevine.class).ready().block(TIMEOUT);
        calls.prices.request("warm-up").block(TIMEOUT);
        appender.start();
        ((Logger) TracedShop.log).addAppender(appender);
    }

    private SpringApplicationBuilder application(Class<?> role) {
        SpanReporter reporter = span -> {
            synchronized (spans) {
                spans.tryEmitNext(span).orThrow();
            }
        };
        return TracedShop.application(otherTracer, role)
                .initializers(context -> context.getBeanFactory().registerSingleton("reporter", reporter));
    }

    @AfterEach
    void restorePropagation() {
        Hooks.disableAutomaticContextPropagation();
    }

    @AfterAll
    void stop() {
        ((Logger) TracedShop.log).detachAppender(appender);
        front.close();
        back.close();
    }

    @ParameterizedTest
    @CsvSource({
        "publish,    publish orders, PRODUCER, process orders, CONSUMER",
        "publishAll, create orders,  PRODUCER, process orders, CONSUMER",
        "request,    request prices, CLIENT,   process prices, SERVER",
        "stream,     request prices, CLIENT,   process prices, SERVER",
        "requestAll, request prices, CLIENT,   process prices, SERVER",
        "send,       send mails,     PRODUCER, process mails,  CONSUMER",
        "sendAll,    create mails,   PRODUCER, process mails,  CONSUMER",
        "enqueue,    send mails,     PRODUCER, process mails,  CONSUMER",
        "enqueueAll, create mails,   PRODUCER, process mails,  CONSUMER",
        "commit,     send mails,     PRODUCER, process mails,  CONSUMER"
    })
    void aHandlerContinuesTheTraceOfAnHttpRequest(
            String call, String sendName, Span.Kind sendKind, String processName, Span.Kind processKind) {
        for (boolean automatic : List.of(false, true)) {
            if (automatic) {
                Hooks.enableAutomaticContextPropagation();
            }
            String value = call + "-" + automatic;

            String trace = get(call, value);

            assertFollowed(trace, value, sendName, processName, automatic);
            assertThat(span(trace, sendName).getKind()).isEqualTo(sendKind);
            assertThat(span(trace, processName).getKind()).isEqualTo(processKind);
        }
    }

    @ParameterizedTest
    @CsvSource({"detached, orders", "event, spring.events"})
    void withAutomaticPropagationAControllerNeedNotReturnTheCall(String call, String topic) {
        Hooks.enableAutomaticContextPropagation();

        String trace = get(call, call);

        assertFollowed(trace, call, "publish " + topic, "process " + topic, true);
    }

    private void assertFollowed(String trace, String value, String sendName, String processName, boolean automatic) {
        FinishedSpan send = span(trace, sendName);
        FinishedSpan process = span(trace, processName);
        String id = process.getSpanId();
        assertThat(send.getParentId())
                .isEqualTo(span(trace, "http get /{call}/{value}").getSpanId());
        assertThat(process.getParentId()).isEqualTo(send.getSpanId());
        assertThat(List.of(send, process)).allSatisfy(span -> assertThat(span.getTags())
                .containsEntry("messaging.system", "grapevine")
                .containsEntry("grapevine.outcome", "success"));
        assertThat(line("called " + value)).isEqualTo(new Line("called " + value, trace, id));
        assertThat(line("subscribed " + value)).isEqualTo(new Line("subscribed " + value, trace, id));
        assertThat(line("tenant " + value).text()).endsWith(" acme");
        Line hopped = line("context " + value);
        assertThat(hopped.text()).endsWith(" " + id);
        assertThat(hopped.spanId()).isEqualTo(automatic ? id : null);
    }

    @Test
    void eachAttemptOfAJobIsAChildOfItsSend() {
        String trace = get("send", "flaky");

        List<FinishedSpan> attempts = spans.asFlux()
                .filter(named(trace, "process mails"))
                .take(2)
                .collectList()
                .block(TIMEOUT);

        String send = span(trace, "send mails").getSpanId();
        assertThat(attempts).extracting(FinishedSpan::getParentId).containsExactly(send, send);
        assertThat(attempts)
                .extracting(span -> span.getTags().get("grapevine.outcome"))
                .containsExactly("error", "success");
        assertThat(attempts.get(0).getTags()).containsEntry("error.type", IllegalStateException.class.getName());
        assertThat(attempts.get(0).getError()).hasMessageContaining("No mail server");
    }

    @Test
    void theParentIsTheSubscribersObservationAndOtherwiseTheThreads() {
        Observation subscribers = observation("subscriber").start();
        Mono<Void> withContext =
                calls.orders.publish("of-subscriber").contextWrite(Context.of("micrometer.observation", subscribers));

        String threads = observation("thread").observe(() -> {
            withContext.block(TIMEOUT);
            calls.orders.publish("of-thread").block(TIMEOUT);
            return currentTrace();
        });

        assertThat(line("called of-thread").traceId()).isEqualTo(threads);
        assertThat(line("called of-subscriber").traceId())
                .isEqualTo(subscribers.scoped(this::currentTrace))
                .isNotEqualTo(threads);
        subscribers.stop();
    }

    @Test
    void eventsAndJobsThatAreSentAfterTheCommitKeepTheTraceOfTheirCall() {
        TransactionSynchronizationManager.initSynchronization();
        TransactionSynchronizationManager.setActualTransactionActive(true);
        String trace;
        List<TransactionSynchronization> waiting;
        try {
            trace = observation("change").observe(() -> {
                front.publishEvent(new Changed("committed"));
                calls.mails.enqueue("committed-job").block(TIMEOUT);
                return currentTrace();
            });
            waiting = TransactionSynchronizationManager.getSynchronizations();
        } finally {
            TransactionSynchronizationManager.clear();
        }

        observation("unrelated")
                .observe(() -> TransactionSynchronizationUtils.invokeAfterCompletion(
                        waiting, TransactionSynchronization.STATUS_COMMITTED));

        assertThat(line("called committed").traceId()).isEqualTo(trace);
        assertThat(line("called committed-job").traceId()).isEqualTo(trace);
        FinishedSpan publish = span(trace, "publish spring.events");
        assertThat(publish.getParentId()).isEqualTo(span(trace, "change").getSpanId());
        assertThat(span(trace, "process spring.events").getParentId()).isEqualTo(publish.getSpanId());
    }

    @Test
    void baggageThatAnImperativeMethodSetsTravels() {
        observation("imperative").observe(() -> {
            try (BaggageInScope ignored = front.getBean(Tracer.class).createBaggageInScope("tenant", "own")) {
                calls.orders.publish("own-message").block(TIMEOUT);
                calls.orders.publishAll(Mono.just("own-element")).block(TIMEOUT);
                front.publishEvent(new Changed("own-event"));
            }
        });

        assertThat(List.of("own-message", "own-element", "own-event"))
                .allSatisfy(value -> assertThat(line("tenant " + value).text()).endsWith(" own"));
    }

    /** OpenTelemetry would add the baggage of an inherited scope to that of another caller's request. */
    @Test
    void aHandlersThreadInheritsNothingFromWhoeverWokeIt() {
        Hooks.enableAutomaticContextPropagation();
        ObservationRegistry registry = front.getBean(ObservationRegistry.class);
        RequestService<String, String> local =
                front.getBean(Grapevine.class).service("local", Codecs.utf8(), Codecs.utf8());
        local.serve(request -> Mono.justOrEmpty(
                                registry.getCurrentObservation().getContext().getParentObservation())
                        .mapNotNull(parent -> parent.getContextView().getName()))
                .block(TIMEOUT);

        List<String> inherited = observation("caller")
                .observe(() -> local.request("any").repeat(19).collectList().block(TIMEOUT));

        assertThat(inherited).doesNotContain("caller");
    }

    @Test
    void forwardedTraceHeadersDoNotWin() {
        Headers forwarded = Headers.of("traceparent", "00-" + STALE + "-2222222222222222-01")
                .with("b3", STALE + "-2222222222222222-1");

        String trace = observation("forward").observe(() -> {
            calls.orders.publish("forwarded", forwarded).block(TIMEOUT);
            return currentTrace();
        });

        assertThat(line("called forwarded").traceId()).isEqualTo(trace);
    }

    @Test
    void aMessageWithAMalformedTraceparentStartsANewTrace() {
        List<String> malformed =
                List.of("", "-", "00-xyz", "00-" + STALE, "00-" + STALE + "-222222222222222g-01", "00-\n-\t-01");
        Grapevine untraced = Grapevine.builder("traced-shop")
                .bind("127.0.0.1:0")
                .advertise("127.0.0.1")
                .seeds(back.getBean(Grapevine.class).self().address().toString())
                .build();
        try {
            untraced.start().then(untraced.ready()).block(TIMEOUT);
            for (int i = 0; i < malformed.size(); i++) {
                Headers headers = Headers.of("traceparent", malformed.get(i)).with("baggage", "=,;=%,x");

                TracedShop.orders(untraced).publish("malformed-" + i, headers).block(TIMEOUT);

                assertThat(line("called malformed-" + i).traceId()).isNotNull().isNotEqualTo(STALE);
            }
        } finally {
            untraced.stop().block(TIMEOUT);
        }
    }

    @Test
    void anUntracedMessageDoesNotJoinTheTraceThatIsCurrentOnTheThread() {
        GrapevineTracing tracing = back.getBean(GrapevineTracing.class);
        Origin publisher = back.getBean(Grapevine.class).self().origin();
        var message = new Message<>("room", publisher, Priority.NORMAL, 1, new Envelope<>("hello", Headers.EMPTY));

        Observation.createNotStarted("outer", back.getBean(ObservationRegistry.class))
                .observe(() -> {
                    TracedShop.log.info("before untraced");
                    tracing.process(message, () -> Mono.fromRunnable(() -> TracedShop.log.info("in untraced")))
                            .block(TIMEOUT);
                    TracedShop.log.info("after untraced");
                });

        String outer = line("before untraced").traceId();
        assertThat(line("in untraced").traceId()).isNotNull().isNotEqualTo(outer);
        assertThat(line("after untraced").traceId()).isNotNull().isEqualTo(outer);
    }

    @Test
    void observationsAreTimedToo() {
        calls.prices.request("timed").block(TIMEOUT);

        assertThat(front.getBean(MeterRegistry.class)
                        .get("grapevine.publish")
                        .tags("messaging.destination.name", "prices", "grapevine.outcome", "success")
                        .timer()
                        .count())
                .isPositive();
    }

    /** Makes an HTTP request in a new trace with baggage, and returns the trace's id. */
    private String get(String call, String value) {
        String trace = String.format(Locale.ROOT, "abcdef%026x", ++requests);
        WebClient.create("http://127.0.0.1:" + front.getEnvironment().getProperty("local.server.port"))
                .get()
                .uri("/" + call + "/" + value)
                .header("traceparent", "00-" + trace + "-00000000000000aa-01")
                .header("baggage", "tenant=acme")
                .retrieve()
                .toBodilessEntity()
                .block(TIMEOUT);
        return trace;
    }

    private Observation observation(String name) {
        return Observation.createNotStarted(name, front.getBean(ObservationRegistry.class));
    }

    private String currentTrace() {
        return front.getBean(Tracer.class).currentSpan().context().traceId();
    }

    private FinishedSpan span(String trace, String name) {
        return spans.asFlux().filter(named(trace, name)).blockFirst(TIMEOUT);
    }

    private static Predicate<FinishedSpan> named(String trace, String name) {
        return span -> span.getTraceId().equals(trace) && span.getName().equals(name);
    }

    private Line line(String start) {
        return lines.asFlux()
                .filter(line -> (line.text() + " ").startsWith(start + " "))
                .blockFirst(TIMEOUT);
    }
}
