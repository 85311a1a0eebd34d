package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.event.EventCounts.Outcome;
import dev.grapevine.test.GrapevineCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.event.TransactionalEventListenerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Listeners that return a publisher or a future, in virtual time. */
@SpringBootTest
@GrapevineCluster(members = 2, simulated = true)
@Tag("real-time")
class ReactiveListenersTest {

    record Job(String listener, int millis, boolean fails) {}

    record Done(int millis) {}

    @Autowired
    SimulatedCluster cluster;

    @Autowired
    ConfigurableApplicationContext context;

    @Autowired
    App app;

    @BeforeEach
    void reset() {
        app.cluster = cluster;
        app.done.clear();
    }

    private void receive(String listener, int millis, boolean fails) {
        String json = "{\"listener\":\"%s\",\"millis\":%d,\"fails\":%b}".formatted(listener, millis, fails);
        cluster.node(1)
                .topic(GrapevineEventsAutoConfiguration.TOPIC, Codecs.bytes())
                .publish(new EventFrame("job", Bytes.utf8(json)).encode())
                .subscribe();
    }

    @ParameterizedTest
    @ValueSource(strings = {"mono", "flux", "future", "transactional"})
    void theNextEventWaitsAndFailuresAreCounted(String listener) {
        long failed = Applications.count(context, Outcome.LISTENER_FAILED);
        long received = Applications.count(context, Outcome.RECEIVED);

        receive(listener, 600, false);
        receive(listener, 50, true);
        receive(listener, 10, false);
        cluster.advance(Duration.ofSeconds(2));

        assertThat(app.done).containsExactly(600, 10);
        assertThat(Applications.count(context, Outcome.LISTENER_FAILED)).isEqualTo(failed + 1);
        assertThat(Applications.count(context, Outcome.RECEIVED)).isEqualTo(received + 2);
    }

    @Test
    void aListenerThatDoesNotCompleteHoldsUpTheNextEventForTenSeconds() {
        receive("mono", 20_000, false);
        receive("mono", 10, false);

        cluster.advance(Duration.ofSeconds(9));
        assertThat(app.done).isEmpty();
        cluster.advance(Duration.ofSeconds(12));

        assertThat(app.done).containsExactly(10, 20_000);
        assertThat(Applications.count(context, Outcome.LISTENER_STUCK)).isEqualTo(1);
    }

    @Test
    void localEventsAreNotAwaited() {
        context.publishEvent(new Job("mono", 600, false));
        context.publishEvent(new Job("mono", 10, false));
        cluster.advance(Duration.ofSeconds(1));
        assertThat(app.done).containsExactly(10, 600);
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(TransactionalEventListenerFactory.class)
    static class App {
        final List<Integer> done = new ArrayList<>();
        SimulatedCluster cluster;

        @Bean
        SharedEvent<Job> job() {
            return new SharedEvent<>("job", new ParameterizedTypeReference<Job>() {});
        }

        private Mono<Done> work(Job job) {
            return Mono.delay(Duration.ofMillis(job.millis()), cluster.scheduler())
                    .then(job.fails() ? Mono.error(new IllegalStateException()) : Mono.just(new Done(job.millis())));
        }

        @EventListener(condition = "#job.listener == 'mono'")
        Mono<Done> mono(Job job) {
            return work(job);
        }

        @EventListener(condition = "#job.listener == 'flux'")
        Flux<Done> flux(Job job) {
            return work(job).flux();
        }

        @EventListener(condition = "#job.listener == 'future'")
        CompletableFuture<Done> future(Job job) {
            return work(job).toFuture();
        }

        @TransactionalEventListener(condition = "#job.listener == 'transactional'")
        Mono<Done> transactional(Job job) {
            return work(job);
        }

        /** Spring publishes what a listener emits. */
        @EventListener
        void on(Done event) {
            done.add(event.millis());
        }
    }
}
