package dev.grapevine.spring.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.micrometer.MessagingContext;
import dev.grapevine.micrometer.PublishConvention;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.spring.tracing.TracedShop.Changed;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Message;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationPredicate;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import reactor.core.publisher.Mono;

class ConfigurationTracerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void withoutATracerBridgeNothingIsSentOrObserved() {
        try (var context = TracedShop.run(TracedShop.application(TracedShop.BRAVE + "," + TracedShop.OPEN_TELEMETRY))) {
            assertThat(context.getBean(Tracer.class)).isSameAs(Tracer.NOOP);

            assertThat(sentHeaders(context, "orders")).isEqualTo(Headers.EMPTY);
            assertThat(context.getBean(MeterRegistry.class)
                            .find("grapevine.publish")
                            .meters())
                    .isEmpty();
        }
    }

    @Test
    void onePropertyTurnsTracingOff() {
        try (var context = TracedShop.run(
                TracedShop.application(TracedShop.OPEN_TELEMETRY), "--grapevine.tracing.enabled=false")) {
            assertThat(context.getBean(GrapevineTracing.class)).isSameAs(GrapevineTracing.NONE);
            assertThat(sentHeaders(context, "orders")).isEqualTo(Headers.EMPTY);
        }
    }

    @Test
    void beansExcludeATopicAndReplaceAConventionAlsoAfterARestart() {
        try (var context = TracedShop.run(TracedShop.application(TracedShop.OPEN_TELEMETRY, Customized.class))) {
            context.stop();
            context.start();

            assertThat(sentHeaders(context, "ticks")).isEqualTo(Headers.EMPTY);
            assertThat(sentHeaders(context, "orders").asMap()).containsOnlyKeys("traceparent");
            assertThat(context.getBean(MeterRegistry.class)
                            .get("shop.sent")
                            .timer()
                            .count())
                    .isEqualTo(1);
        }
    }

    static class Customized {

        /** Depends on the node, which must not form a cycle with the registry. */
        @Bean
        ObservationPredicate noTicks(Grapevine node) {
            String hot = node.topic("ticks", Codecs.utf8()).name();
            return (name, context) -> !(context instanceof MessagingContext messaging
                    && messaging.destination().name().equals(hot));
        }

        @Bean
        PublishConvention renamed() {
            return new PublishConvention() {
                @Override
                public String getName() {
                    return "shop.sent";
                }
            };
        }
    }

    @Test
    void anEventThatWaitsForTheStartKeepsItsTrace() {
        try (var context = TracedShop.run(TracedShop.application(TracedShop.OPEN_TELEMETRY, Early.class))) {
            Early early = context.getBean(Early.class);

            assertThat(Mono.fromFuture(early.sent).block(TIMEOUT).get("traceparent"))
                    .startsWith("00-" + early.trace + "-");
        }
    }

    /** Publishes an event before the node is bound. */
    static class Early implements SmartLifecycle {

        final CompletableFuture<Headers> sent = new CompletableFuture<>();
        private final ApplicationContext context;
        String trace;

        Early(ApplicationContext context) {
            this.context = context;
        }

        @Override
        public void start() {
            context.getBean(Grapevine.class)
                    .topic("spring.events", Codecs.bytes())
                    .envelopes()
                    .messages()
                    .subscribe(message -> sent.complete(message.value().headers()));
            trace = Observation.createNotStarted("start", context.getBean(ObservationRegistry.class))
                    .observe(() -> {
                        context.publishEvent(new Changed("early"));
                        return context.getBean(Tracer.class)
                                .currentSpan()
                                .context()
                                .traceId();
                    });
        }

        @Override
        public int getPhase() {
            return Integer.MIN_VALUE;
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return trace != null;
        }
    }

    private static Headers sentHeaders(ApplicationContext context, String name) {
        var topic = context.getBean(Grapevine.class).topic(name, Codecs.utf8());
        CompletableFuture<Message<Envelope<String>>> received =
                topic.envelopes().messages().next().toFuture();
        topic.publish("value").block(TIMEOUT);
        return Mono.fromFuture(received).block(TIMEOUT).value().headers();
    }
}
