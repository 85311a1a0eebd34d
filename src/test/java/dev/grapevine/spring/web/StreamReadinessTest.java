package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

@Timeout(120)
@Tag("ci")
@Tag("real-time")
class StreamReadinessTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int MESSAGES = 20_000;

    private final String cluster = LoopbackCluster.newName();

    private ConfigurableApplicationContext start(String... properties) {
        return new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .properties("spring.application.name=" + cluster, "grapevine.bind=127.0.0.1:0")
                .properties(properties)
                .run();
    }

    @Test
    void theLastOldInstanceMayStopAsSoonAsTheNewApplicationIsReady() {
        try (ConfigurableApplicationContext old = start()) {
            App before = old.getBean(App.class);
            String cursor = before.notices.select("ann").cursor().block(TIMEOUT);
            before.topic
                    .publishAll(Flux.range(1, MESSAGES).map(number -> number < MESSAGES ? "bob" : "ann"))
                    .block(TIMEOUT);
            before.notices
                    .select("ann")
                    .resume(cursor)
                    .any(event -> event.value() != null)
                    .block(TIMEOUT);

            try (ConfigurableApplicationContext next = start(
                    "grapevine.seeds=" + old.getBean(Grapevine.class).self().address())) {
                old.stop();

                App after = next.getBean(App.class);
                assertThat(after.readWhenReady).isGreaterThanOrEqualTo(MESSAGES);
                StepVerifier.create(after.notices.select("ann").resume(cursor))
                        .expectNextMatches(event -> event.kind() == StreamEvent.Kind.HEARTBEAT)
                        .expectNextMatches(event -> "ann".equals(event.value()))
                        .thenCancel()
                        .verify(TIMEOUT);
            }
        }
    }

    /** Reads no message until it has started, so the copy cannot finish ahead of the wait for it. */
    @EnableAutoConfiguration
    static class App {
        private final CompletableFuture<Boolean> started = new CompletableFuture<>();
        private final AtomicInteger read = new AtomicInteger();
        private final Topic<String> topic;
        private final KeyedBrowserStream<String> notices;
        private int readWhenReady;

        App(BrowserStreams streams, Grapevine grapevine) {
            topic = grapevine.topic("notices", Codecs.utf8());
            notices = streams.keyed(topic, notice -> {
                started.join();
                read.incrementAndGet();
                return notice;
            });
        }

        @EventListener(ApplicationStartedEvent.class)
        void onStarted() {
            started.complete(true);
        }

        @EventListener(ApplicationReadyEvent.class)
        void onReady() {
            readWhenReady = read.get();
        }
    }
}
