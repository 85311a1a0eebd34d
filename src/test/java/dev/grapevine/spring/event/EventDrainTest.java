package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.GrapevineLifecycle;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** An application that closes while received events wait for its listeners. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class EventDrainTest {

    private static final int EVENTS = 50;

    private final Applications applications = new Applications(App.class);
    private final ConfigurableApplicationContext[] both = applications.startAll("staying", "leaving");
    private final ConfigurableApplicationContext leaving = both[1];
    private final App app = leaving.getBean(App.class);

    @AfterEach
    void close() {
        applications.close();
    }

    @Test
    void listenersCompleteTheBacklogInOrderBeforeTheContextHasClosed() {
        fillBacklog();

        leaving.close();

        assertThat(app.handled).isEqualTo(IntStream.range(0, EVENTS).boxed().toList());
        assertThat(app.handledAsync).hasValue(EVENTS);
    }

    @Test
    void aListenerThatClosesTheContextDoesNotWaitForItself() {
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        app.action = () -> {
            leaving.close();
            closed.complete(true);
        };
        fillBacklog();

        app.released.complete(true);

        assertThat(closed).succeedsWithin(EventTopic.LISTENER_TIMEOUT.dividedBy(2));
    }

    private void fillBacklog() {
        StepVerifier.create(Applications.node(leaving)
                        .topic(GrapevineEventsAutoConfiguration.TOPIC, Codecs.bytes())
                        .messages())
                .then(() -> IntStream.range(0, EVENTS).forEach(i -> both[0].publishEvent(new Placed(i))))
                .expectNextCount(EVENTS)
                .thenCancel()
                .verify(Applications.SOON);
    }

    record Placed(int number) {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableAsync
    @Import(AsyncListener.class)
    static class App {
        final List<Integer> handled = new CopyOnWriteArrayList<>();
        final AtomicInteger handledAsync = new AtomicInteger();
        final CompletableFuture<Boolean> released = new CompletableFuture<>();
        volatile Runnable action = () -> {};

        @Bean
        SharedEvent<Placed> placed() {
            return new SharedEvent<>("placed", new ParameterizedTypeReference<Placed>() {});
        }

        /** Holds the backlog until just before the drain. */
        @Bean
        GrapevineLifecycle release() {
            return GrapevineLifecycle.companion(
                    "release", Mono.empty(), Mono.fromRunnable(() -> released.complete(true)));
        }

        @EventListener
        Mono<Void> on(RemoteEvent<Placed> event) {
            released.join();
            action.run();
            return Mono.delay(Duration.ofMillis(5))
                    .doOnNext(tick -> handled.add(event.getPayload().number()))
                    .then();
        }
    }

    static class AsyncListener {
        private final App app;

        AsyncListener(App app) {
            this.app = app;
        }

        @Async
        @EventListener(RemoteEvent.class)
        public void on() {
            app.handledAsync.incrementAndGet();
        }
    }
}
