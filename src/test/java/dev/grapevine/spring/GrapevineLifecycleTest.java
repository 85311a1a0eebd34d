package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.grapevine.Await;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.spring.support.ManagedNode;
import java.net.BindException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

@Tag("real-time")
class GrapevineLifecycleTest {

    private static final List<String> JOURNAL = new ArrayList<>();

    @Test
    void theNodeIsUpBeforeTheWebServerAnnouncedAfterItAndLeavesBeforeIt() {
        JOURNAL.clear();
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(WebApp.class)
                .web(WebApplicationType.REACTIVE)
                .properties(Map.of("server.port", 0, "spring.application.name", "life"))
                .run()) {
            assertThat(context.getBean(FakeGrapevine.class).currentState()).isEqualTo(JoinState.ALONE);
            assertThat(JOURNAL).containsExactly("bind", "web server up", "join");
            JOURNAL.clear();
        }
        assertThat(JOURNAL).containsExactly("leave", "web server going", "web server gone", "stop");
    }

    @Test
    void aStartThatFailsLaterGivesThePortBack() {
        JOURNAL.clear();
        assertThatExceptionOfType(RuntimeException.class)
                .isThrownBy(() -> new SpringApplicationBuilder(WebApp.class, Failing.class)
                        .web(WebApplicationType.REACTIVE)
                        .properties(Map.of("server.port", 0, "spring.application.name", "life"))
                        .run());
        assertThat(JOURNAL).startsWith("bind", "web server up").endsWith("web server gone", "stop");
    }

    @Test
    void stoppingDoesNotWaitAndCallsBackWhenItIsDone() {
        FakeGrapevine grapevine = new FakeGrapevine();
        Sinks.Empty<Void> confirmed = Sinks.empty();
        grapevine.onLeave = confirmed.asMono();
        GrapevineLifecycle membership = GrapevineLifecycle.membership(new ManagedNode(grapevine));
        membership.start();
        List<String> calls = new ArrayList<>();

        membership.stop(() -> calls.add("done"));
        assertThat(calls).isEmpty();
        assertThat(membership.isRunning()).isFalse();

        confirmed.emitEmpty(Sinks.EmitFailureHandler.FAIL_FAST);
        assertThat(calls).containsExactly("done");
    }

    @Test
    void aLeaveThatFailsDoesNotHoldUpTheShutdown() {
        FakeGrapevine grapevine = new FakeGrapevine();
        grapevine.onLeave = Mono.error(new IllegalStateException("nobody confirmed"));
        GrapevineLifecycle membership = GrapevineLifecycle.membership(new ManagedNode(grapevine));
        membership.start();
        List<String> calls = new ArrayList<>();

        membership.stop(() -> calls.add("done"));
        membership.stop(() -> calls.add("again"));

        assertThat(calls).containsExactly("done", "again");
    }

    @Test
    void stoppingWithoutACallbackWaits() {
        FakeGrapevine grapevine = new FakeGrapevine();
        GrapevineLifecycle last = GrapevineLifecycle.last(Mono.defer(grapevine::stop));
        last.start();
        assertThat(last.isRunning()).isTrue();

        last.stop();

        assertThat(grapevine.currentState()).isEqualTo(JoinState.STOPPED);
        assertThat(last.isRunning()).isFalse();
    }

    private static GrapevineLifecycle transport(FakeGrapevine grapevine) {
        return GrapevineLifecycle.transport(new ManagedNode(grapevine), () -> {});
    }

    @Test
    void aPausedTestContextKeepsItsNode() {
        assertThat(transport(new FakeGrapevine()).isPauseable()).isFalse();
    }

    /** The limit of {@code block} ignores virtual time, but a wait with any limit shows as {@code TIMED_WAITING}. */
    @Test
    void aLoadMayTakeLongerThanTheOtherStepsOfTheStart() throws InterruptedException {
        FakeGrapevine grapevine = new FakeGrapevine();
        CompletableFuture<Void> load = new CompletableFuture<>();
        grapevine.onBind = Mono.fromFuture(load);
        Thread starting = new Thread(transport(grapevine)::start);
        starting.setDaemon(true);

        starting.start();
        Await.until("the start waits without a limit", () -> starting.getState() == Thread.State.WAITING);
        load.complete(null);
        starting.join();

        assertThat(grapevine.currentState()).isEqualTo(JoinState.BOUND);
    }

    @Test
    void aPortInUseFailsTheStartAndTellsWhatToDo() {
        FakeGrapevine grapevine = new FakeGrapevine();
        grapevine.onBind = Mono.error(new IllegalStateException("0.0.0.0:7946 is in use", new BindException("in use")));

        assertThatExceptionOfType(GrapevineBindException.class)
                .isThrownBy(() -> transport(grapevine).start())
                .withMessageContaining("0.0.0.0:7946 is in use")
                .satisfies(failure -> {
                    FailureAnalysis analysis = new GrapevineBindFailureAnalyzer().analyze(failure);
                    assertThat(analysis.getDescription()).contains("0.0.0.0:7946");
                    assertThat(analysis.getAction()).contains("grapevine.bind", "Stop the process that is listening");
                });
    }

    @Test
    void anAddressOfAnotherMachineTellsWhatToDo() {
        FailureAnalysis analysis = new GrapevineBindFailureAnalyzer()
                .analyze(new GrapevineBindException(new IllegalStateException("Cannot bind 192.0.2.1:7946")));

        assertThat(analysis.getAction()).contains("grapevine.bind", "an address of this machine");
    }

    /** Its two lifecycles stand just outside those of the web server: graceful shutdown and the server itself. */
    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class WebApp {

        @Bean(destroyMethod = "") // like the auto-configured node
        FakeGrapevine grapevine() {
            FakeGrapevine grapevine = new FakeGrapevine();
            grapevine.journal = JOURNAL::add;
            grapevine.onLeave = Mono.delay(Duration.ofMillis(20)).then();
            return grapevine;
        }

        @Bean
        ApplicationListener<WebServerInitializedEvent> up() {
            return event -> JOURNAL.add("web server up");
        }

        @Bean
        SmartLifecycle going() {
            return new OnStop(SmartLifecycle.DEFAULT_PHASE - 1023, "web server going");
        }

        @Bean
        SmartLifecycle gone() {
            return new OnStop(SmartLifecycle.DEFAULT_PHASE - 2049, "web server gone");
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Failing {
        @Bean
        SmartLifecycle failing() {
            return new OnStop(SmartLifecycle.DEFAULT_PHASE - 600, "never") {
                @Override
                public void start() {
                    throw new IllegalStateException("on purpose");
                }
            };
        }
    }

    static class OnStop implements SmartLifecycle {
        private final int phase;
        private final String entry;
        private boolean running;

        OnStop(int phase, String entry) {
            this.phase = phase;
            this.entry = entry;
        }

        @Override
        public void start() {
            running = true;
        }

        @Override
        public void stop() {
            running = false;
            JOURNAL.add(entry);
        }

        @Override
        public boolean isRunning() {
            return running;
        }

        @Override
        public int getPhase() {
            return phase;
        }
    }
}
