package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.queue.DeadLetterException;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.event.SharedEvent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** When the handlers of whole applications start and end. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class HandlerLifecycleTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private final Deque<ConfigurableApplicationContext> contexts = new ArrayDeque<>();

    @AfterEach
    void close() {
        contexts.forEach(ConfigurableApplicationContext::close);
    }

    @Test
    void handlersStartAfterTheRunnersAndBeforeTheListenersOfTheReadyEvent() {
        Observing observing = start(application(Bakery.class, Observing.class)).getBean(Observing.class);

        assertThat(observing.workers).containsExactly(0, 1);
    }

    @Test
    void handlersAndQueuesWorkAgainAfterARestart() {
        ConfigurableApplicationContext context = start(application(Bakery.class));
        WorkQueue<String> loaves = loaves(context);
        context.getBean(Bakery.class).oven.countDown();

        context.stop();
        context.start();

        StepVerifier.create(loaves.send("rye")).expectComplete().verify(SOON);
        assertThat(context.getBean(Bakery.class).journal).containsExactly("baked rye");
    }

    @Test
    void aRunningJobFinishesAtShutdownAndIsNotRepeated() {
        ConfigurableApplicationContext leaving =
                start(application(Bakery.class).properties("spring.lifecycle.timeout-per-shutdown-phase=1ms"));
        Bakery first = leaving.getBean(Bakery.class);
        ConfigurableApplicationContext sender = start(application().properties(seed(leaving)));
        Listener listener = sender.getBean(Listener.class);
        CompletableFuture<Void> sent = loaves(sender).send("rye").toFuture();
        Mono.fromFuture(first.baking).block(SOON);
        ConfigurableApplicationContext staying = start(application(Bakery.class).properties(seed(sender)));
        Bakery second = staying.getBean(Bakery.class);
        second.oven.countDown();

        CompletableFuture<Void> closed = closeUntilTheNodeStops(leaving);
        StepVerifier.create(loaves(sender).send("spelt")).expectComplete().verify(SOON);
        assertThat(closed).isNotDone();
        first.oven.countDown();

        StepVerifier.create(Mono.when(Mono.fromFuture(sent), Mono.fromFuture(closed), Mono.fromFuture(listener.rye)))
                .expectComplete()
                .verify(SOON);
        assertThat(first.journal).containsExactly("baked rye", "destroyed");
        assertThat(second.journal).containsExactly("baked spelt");
    }

    @Test
    void theLastInstanceWorksOffItsOwnBacklogAtShutdown() {
        ConfigurableApplicationContext context = start(application(Bakery.class));
        Bakery bakery = context.getBean(Bakery.class);
        WorkQueue<String> loaves = loaves(context);
        CompletableFuture<Void> sent =
                Flux.just("rye", "spelt", "wheat").flatMap(loaves::send).then().toFuture();

        CompletableFuture<Void> closed = closeUntilTheNodeStops(context);
        bakery.oven.countDown();

        StepVerifier.create(Mono.when(Mono.fromFuture(sent), Mono.fromFuture(closed)))
                .expectComplete()
                .verify(SOON);
        assertThat(bakery.journal).containsExactly("baked rye", "baked spelt", "baked wheat", "destroyed");
    }

    @Test
    void aJobThatOutlastsTheDrainTimeoutIsGivenUp() {
        ConfigurableApplicationContext context =
                start(application(Bakery.class).properties("grapevine.drain-timeout=50ms"));
        Bakery bakery = context.getBean(Bakery.class);

        StepVerifier.create(loaves(context).send("rye"))
                .then(() -> Mono.fromFuture(bakery.baking).block(SOON))
                .then(() -> assertTimeout(Duration.ofSeconds(10), context::close))
                .expectError(DeadLetterException.class)
                .verify(SOON);
        assertThat(bakery.journal).containsExactly("destroyed");
    }

    @Test
    void aChildContextDrainsItsHandlersAndLeavesTheNodeRunning() {
        ConfigurableApplicationContext parent = start(application());
        ConfigurableApplicationContext child = start(application(Bakery.class).parent(parent));
        Bakery bakery = child.getBean(Bakery.class);
        WorkQueue<String> loaves = loaves(parent);
        CompletableFuture<Void> sent = loaves.send("rye").toFuture();
        Mono.fromFuture(bakery.baking).block(SOON);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(child::close);
        Flux.interval(Duration.ofMillis(5))
                .takeUntil(tick -> loaves.workers().isEmpty())
                .blockLast(SOON);
        bakery.oven.countDown();

        StepVerifier.create(Mono.when(Mono.fromFuture(sent), Mono.fromFuture(closed)))
                .expectComplete()
                .verify(SOON);
        assertThat(bakery.journal).containsExactly("baked rye", "destroyed");
        assertThat(parent.getBean(Grapevine.class).currentState()).isEqualTo(JoinState.ALONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aChildContextsDrainKeepsToTheShutdownTimeout(boolean closesParent) {
        String timeout = "grapevine.shutdown-timeout=1s";
        ConfigurableApplicationContext parent = start(application().properties(timeout));
        ConfigurableApplicationContext child =
                start(application(Bakery.class).properties(timeout).parent(parent));
        loaves(parent).send("rye").onErrorComplete().subscribe();
        Mono.fromFuture(child.getBean(Bakery.class).baking).block(SOON);

        assertThat(CompletableFuture.runAsync((closesParent ? parent : child)::close))
                .succeedsWithin(Duration.ofSeconds(10));
    }

    @Test
    void theNodeOfAClosingParentLeavesBeforeItsChildDrains() {
        ConfigurableApplicationContext parent = start(application());
        Bakery bakery = start(application(Bakery.class).parent(parent)).getBean(Bakery.class);
        Flux<JoinState> states = parent.getBean(Grapevine.class).joinState();
        loaves(parent).enqueue("rye").then(Mono.fromFuture(bakery.baking)).block(SOON);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(parent::close);
        states.any(JoinState.LEFT::equals).block(Duration.ofSeconds(10));
        bakery.oven.countDown();

        assertThat(closed).succeedsWithin(SOON);
        assertThat(bakery.journal).containsExactly("baked rye", "destroyed");
    }

    /** Closes a context on another thread, and returns once its last phase has begun. */
    private static CompletableFuture<Void> closeUntilTheNodeStops(ConfigurableApplicationContext context) {
        GrapevineLifecycle transport = context.getBean("grapevineTransportLifecycle", GrapevineLifecycle.class);
        CompletableFuture<Void> closed = CompletableFuture.runAsync(context::close);
        Flux.interval(Duration.ofMillis(5))
                .takeUntil(tick -> !transport.isRunning())
                .blockLast(SOON);
        return closed;
    }

    private static SpringApplicationBuilder application(Class<?>... beans) {
        return new SpringApplicationBuilder(Listener.class)
                .sources(beans)
                .web(WebApplicationType.NONE)
                .properties("spring.application.name=bakery", "grapevine.bind=127.0.0.1:0");
    }

    private ConfigurableApplicationContext start(SpringApplicationBuilder application) {
        ConfigurableApplicationContext context = application.run();
        contexts.push(context);
        return context;
    }

    private static String seed(ConfigurableApplicationContext context) {
        Member member = context.getBean(Grapevine.class).self();
        return "grapevine.seeds=" + member.address();
    }

    private static WorkQueue<String> loaves(ConfigurableApplicationContext context) {
        return context.getBean(Grapevine.class).queue("loaves", JsonCodec.of(String.class));
    }

    record Baked(String loaf) {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Listener {
        final CompletableFuture<Baked> rye = new CompletableFuture<>();

        @Bean
        SharedEvent<Baked> baked() {
            return new SharedEvent<>("baked", new ParameterizedTypeReference<>() {});
        }

        @EventListener(condition = "#event.loaf() == 'rye'")
        void on(Baked event) {
            rye.complete(event);
        }
    }

    static class Bakery implements DisposableBean {
        final List<String> journal = new CopyOnWriteArrayList<>();
        final CompletableFuture<String> baking = new CompletableFuture<>();
        final CountDownLatch oven = new CountDownLatch(1);
        private final ApplicationEventPublisher events;

        Bakery(ApplicationEventPublisher events) {
            this.events = events;
        }

        @GrapevineWorker(value = "loaves", concurrency = "1")
        void bake(String loaf) throws InterruptedException {
            baking.complete(loaf);
            oven.await();
            journal.add("baked " + loaf);
            events.publishEvent(new Baked(loaf));
        }

        @Override
        public void destroy() {
            journal.add("destroyed");
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Observing {
        final List<Integer> workers = new CopyOnWriteArrayList<>();

        @Bean
        ApplicationRunner runner(ConfigurableApplicationContext context) {
            return arguments -> workers.add(loaves(context).workers().size());
        }

        @Bean
        ApplicationListener<ApplicationReadyEvent> ready(ConfigurableApplicationContext context) {
            return event -> workers.add(loaves(context).workers().size());
        }
    }
}
