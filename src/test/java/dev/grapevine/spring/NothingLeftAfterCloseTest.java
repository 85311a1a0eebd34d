package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Schedule;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.spring.event.SharedEvent;
import dev.grapevine.spring.web.BrowserStreams;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A closed node or context leaves no thread and no JVM-wide hook. */
@NullMarked
@Tag("real-time")
@Tag("full")
class NothingLeftAfterCloseTest {

    private static final Duration SOON = Duration.ofSeconds(30);

    /** Less than the time after which an idle thread ends anyway. */
    private static final Duration EXIT = Duration.ofSeconds(4);

    private final Set<Thread> before = Thread.getAllStackTraces().keySet();

    @Test
    void nodesThatUsedEveryFeatureLeaveNothing(@TempDir Path directory) throws Exception {
        try (Grapevine first = Grapevine.builder("closed")
                        .bind("127.0.0.1:0")
                        .build()
                        .start()
                        .block(SOON);
                Grapevine second = Grapevine.builder("closed")
                        .bind("127.0.0.1:0")
                        .seeds(first.self().address().toString())
                        .storage(directory)
                        .build()) {
            second.start().then(second.ready()).block(SOON);
            useData(second);
            useCalls(second);
        }

        assertNothingIsLeft();
    }

    @Test
    void contextsLeaveNothing() throws Exception {
        try (var first = start("");
                var second =
                        start(first.getBean(Grapevine.class).self().address().toString())) {
            Grapevine node = second.getBean(Grapevine.class);
            useData(node);
            useCalls(node);
            second.getBean(BrowserStreams.class)
                    .of(node.topic("news", Codecs.utf8()))
                    .events("")
                    .blockFirst(SOON);
            second.getBean(CacheManager.class).resetCaches();
            second.publishEvent(new Note("last"));
            assertThat(first.getBean(App.class).received).succeedsWithin(SOON);
        }

        assertNothingIsLeft();
    }

    private static void useData(Grapevine node) {
        var topic = node.topic("topic", Codecs.utf8());
        var map = node.map("map", Codecs.utf8());
        Mono.when(
                        topic.messages().next(),
                        topic.publish("a"),
                        node.causalTopic("causal", Codecs.utf8()).publish("a"),
                        map.changes().next(),
                        map.update("key", old -> "a"),
                        node.set("set", Codecs.utf8()).add("a"),
                        node.counter("counter").add(1),
                        node.presence("presence", Codecs.utf8(), Codecs.utf8()).enter("key", "a"))
                .block(SOON);
    }

    private static void useCalls(Grapevine node) {
        var service = node.service("service", Codecs.utf8(), Codecs.utf8());
        var queue = node.queue("queue", Codecs.utf8());
        var leases = node.leases(Replicas.all());
        Mono.when(
                        service.serve(request -> Mono.just("b")).then(service.request("a")),
                        queue.work(job -> Mono.empty()).then(queue.enqueue("a")).then(queue.send("b")),
                        leases.run("lock", SOON, lease -> Mono.just(1)),
                        leases.once("once", SOON),
                        leases.schedule(
                                        "task",
                                        Schedule.fixedRate(Duration.ofSeconds(1)),
                                        (lease, time) -> Mono.empty())
                                .next())
                .block(SOON);
    }

    private void assertNothingIsLeft() throws InterruptedException {
        long deadline = System.nanoTime() + EXIT.toNanos();
        for (Thread thread : newThreads()) {
            TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
        }
        assertThat(newThreads()).as("threads").isEmpty();
        assertThat(hooks()).as("hooks").noneMatch(hook -> hook.contains("dev.grapevine."));
    }

    /** Reactor's shared schedulers belong to the JVM. */
    private List<Thread> newThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread) && !thread.getName().matches("(parallel|boundedElastic)-.*"))
                .toList();
    }

    /** Reactor has no getters for its hooks. An earlier test may have installed them, so they are found by name. */
    private static List<String> hooks() {
        List<String> hooks = new ArrayList<>();
        for (Class<?> registry : List.of(Hooks.class, Schedulers.class)) {
            ReflectionUtils.doWithFields(
                    registry,
                    field -> {
                        field.setAccessible(true);
                        hooks.add(field.getName() + "=" + field.get(null));
                    },
                    field -> Modifier.isStatic(field.getModifiers()));
        }
        return hooks;
    }

    private static ConfigurableApplicationContext start(String seeds) {
        return new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.application.name=closed",
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.caches=prices",
                        "grapevine.seeds=" + seeds)
                .run();
    }

    record Note(String text) {}

    @EnableAutoConfiguration
    @EnableCaching
    static class App {

        final CompletableFuture<Note> received = new CompletableFuture<>();

        @Bean
        CacheManager caches() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        SharedEvent<Note> notes() {
            return new SharedEvent<>("note", new ParameterizedTypeReference<>() {});
        }

        @EventListener
        void on(Note note) {
            received.complete(note);
        }
    }
}
