package dev.grapevine.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.spring.event.SharedEvent;
import dev.grapevine.spring.handler.GrapevineWorker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;

/** What a task can do while a closing context waits for its executor. */
@Tag("real-time")
class TasksAtShutdownTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private final Deque<ConfigurableApplicationContext> contexts = new ArrayDeque<>();

    @AfterEach
    void close() {
        contexts.forEach(ConfigurableApplicationContext::close);
    }

    @Test
    void aTaskOfTheDefaultThreadPoolLosesNothingAtShutdown() {
        theJobsEventsAndWritesOfATaskThatSpringAwaitsReachAnotherInstance("pool");
    }

    @ParameterizedTest
    @ValueSource(strings = {"scheduler", "awaitingPool", "threadPerTask"})
    @Tag("full")
    void theJobsEventsAndWritesOfATaskThatSpringAwaitsReachAnotherInstance(String executor) {
        ConfigurableApplicationContext closing = start("spring.profiles.active=" + executor);
        ConfigurableApplicationContext staying =
                start("grapevine.seeds=" + node(closing).self().address());
        Grapevine node = node(closing);
        CompletableFuture<Void> begun = new CompletableFuture<>();
        var transport = closing.getBean("grapevineTransportLifecycle", Lifecycle.class);
        Thread closer = new Thread(closing::close);
        Runnable work = () -> {
            new TransactionTemplate(new StubDatabase()).executeWithoutResult(status -> {
                begun.complete(null);
                await(() -> !transport.isRunning() && isAwaitingAnExecutor(closer));
                mails(node).enqueue("committed").block(SOON);
            });
            mails(node).enqueue("plain").block(SOON);
            node.map("notes", Codecs.utf8(), Codecs.utf8()).put("last", "word").block(SOON);
            closing.publishEvent(new Farewell("event"));
        };
        CompletableFuture<Void> task = CompletableFuture.runAsync(work, closing.getBean(executor, Executor.class));
        begun.join();

        closer.start();

        assertThat(task).succeedsWithin(SOON);
        await(() -> !closer.isAlive());
        assertThatThrownBy(() -> mails(node).enqueue("too late").block(SOON)).hasMessageContaining("stopped");
        List<String> seen = staying.getBean(App.class).seen;
        await(() -> seen.size() == 3);
        assertThat(seen).containsExactlyInAnyOrder("committed", "plain", "event");
        assertThat(node(staying).map("notes", Codecs.utf8(), Codecs.utf8()).get("last"))
                .contains("word");
    }

    @Test
    void aDrainedNodeHasLeftAndAcceptsEnqueueButNotSend() {
        Grapevine node = node(start());

        node.drain().block(SOON);

        assertThat(node.currentState()).isEqualTo(JoinState.LEFT);
        assertThatThrownBy(() -> mails(node).send("late").block(SOON)).isInstanceOf(IllegalStateException.class);
        assertThat(mails(node).enqueue("late").block(SOON)).isNotEmpty();
    }

    /** Spring gives no signal. The closing thread waits in a phase after the drain, or in an executor's destruction. */
    private static boolean isAwaitingAnExecutor(Thread closer) {
        String stack = List.of(closer.getStackTrace()).toString();
        return closer.getState() == Thread.State.TIMED_WAITING
                && (!stack.contains("Waiter.awaitAtMost") || stack.contains("destroySingleton"));
    }

    private static void await(BooleanSupplier condition) {
        Flux.interval(Duration.ofMillis(5))
                .onBackpressureDrop()
                .takeUntil(tick -> condition.getAsBoolean())
                .blockLast(SOON);
    }

    private ConfigurableApplicationContext start(String... properties) {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .properties("spring.application.name=tasks", "grapevine.bind=127.0.0.1:0")
                .properties(properties)
                .run();
        contexts.push(context);
        return context;
    }

    private static Grapevine node(ConfigurableApplicationContext context) {
        return context.getBean(Grapevine.class);
    }

    private static WorkQueue<String> mails(Grapevine node) {
        return node.queue("mails", JsonCodec.of(String.class));
    }

    record Farewell(String text) {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @GrapevineWorker("mails")
        void send(String mail) {
            seen.add(mail);
        }

        @EventListener
        void on(Farewell event) {
            seen.add(event.text());
        }

        @Bean
        SharedEvent<Farewell> farewells() {
            return new SharedEvent<>("farewell", new ParameterizedTypeReference<>() {});
        }

        @Bean
        ThreadPoolTaskExecutor pool() {
            return new ThreadPoolTaskExecutor();
        }

        @Bean
        ThreadPoolTaskScheduler scheduler() {
            return new ThreadPoolTaskScheduler();
        }

        @Bean
        @Profile("awaitingPool")
        ThreadPoolTaskExecutor awaitingPool() {
            ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
            executor.setWaitForTasksToCompleteOnShutdown(true);
            executor.setAwaitTerminationMillis(SOON.toMillis());
            return executor;
        }

        @Bean
        @Profile("threadPerTask")
        SimpleAsyncTaskExecutor threadPerTask() {
            SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
            executor.setTaskTerminationTimeout(SOON.toMillis());
            return executor;
        }
    }
}
