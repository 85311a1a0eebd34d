package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.InitialSyncs;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.InitialSync;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication.AbandonedRunException;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** What the probes of Kubernetes see while the node is filled: the real endpoints, with a node that does as the test says. */
@Tag("ci")
@Tag("real-time")
class GrapevineReadinessTest {

    private static final Duration SOON = Duration.ofSeconds(60);

    private final Sinks.Empty<Void> filled = Sinks.empty();
    private final Sinks.Empty<Void> waiting = Sinks.empty();
    private final CompletableFuture<Integer> port = new CompletableFuture<>();
    private final FakeGrapevine grapevine = new FakeGrapevine();
    private final CompletableFuture<Boolean> runnerSawItFilled = new CompletableFuture<>();
    private final CompletableFuture<ConfigurableApplicationContext> created = new CompletableFuture<>();
    private final List<Class<?>> events = new CopyOnWriteArrayList<>();
    private CompletableFuture<ConfigurableApplicationContext> application = new CompletableFuture<>();

    private void start(Map<String, Object> properties) {
        grapevine.sync = InitialSyncs.of(InitialSync.Stage.SYNCING, List.of("carts"), 5, 9);
        grapevine.onReady = filled.asMono().doOnSubscribe(subscription -> {
            if (events.contains(ApplicationStartedEvent.class)) { // beans subscribe earlier, during the refresh
                waiting.tryEmitEmpty();
            }
        });
        application = Mono.fromCallable(() -> new SpringApplicationBuilder(App.class)
                        .listeners((ApplicationListener<ApplicationEvent>) event -> events.add(event.getClass()))
                        .initializers(context -> {
                            created.complete(context);
                            context.getBeanFactory().registerSingleton("grapevine", grapevine);
                            context.addApplicationListener((ApplicationListener<WebServerInitializedEvent>)
                                    event -> port.complete(event.getWebServer().getPort()));
                            context.getBeanFactory().registerSingleton("runner", (ApplicationRunner)
                                    arguments -> runnerSawItFilled.complete(
                                            grapevine.initialSync().isReady()));
                        })
                        .web(WebApplicationType.REACTIVE)
                        .properties(Map.of(
                                "server.port", 0, "server.address", "127.0.0.1", "spring.application.name", "probed"))
                        .properties(properties)
                        .run())
                .subscribeOn(Schedulers.boundedElastic())
                .toFuture();
        waiting.asMono().block(SOON);
    }

    private ConfigurableApplicationContext fill() throws Exception {
        grapevine.sync = InitialSyncs.COMPLETE;
        filled.tryEmitEmpty();
        return application.get(SOON.toSeconds(), TimeUnit.SECONDS);
    }

    @AfterEach
    void close() {
        filled.tryEmitEmpty();
        assertThat(application.exceptionally(failure -> null)).succeedsWithin(SOON);
        created.join().close();
    }

    private String get(String path) throws IOException, InterruptedException {
        // A connection each, as probes have: a web server may be slow to read the next request on an old one.
        HttpClient client = HttpClient.newBuilder().version(Version.HTTP_1_1).build();
        var response = client.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port.join() + "/actuator/" + path))
                        .timeout(SOON)
                        .build(),
                BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    @Test
    void anInstanceIsLiveAtOnceAndReadyWhenItsNodeHoldsWhatTheClusterHolds() throws Exception {
        start(Map.of());
        assertThat(get("health/readiness")).isEqualTo("503 {\"status\":\"OUT_OF_SERVICE\"}");
        assertThat(get("health/liveness")).isEqualTo("200 {\"status\":\"UP\"}");
        assertThat(get("health")).startsWith("503");
        assertThat(runnerSawItFilled).isNotDone();
        fill();
        assertThat(get("health/readiness")).isEqualTo("200 {\"status\":\"UP\"}");
        assertThat(get("health")).startsWith("200");
        assertThat(runnerSawItFilled).isCompletedWithValue(true);
    }

    @Test
    void whatIsWaitedForStandsInTheDetailsAndTheEndpoint() throws Exception {
        start(Map.of(
                "management.endpoint.health.show-details", "always",
                "management.endpoints.web.exposure.include", "health,grapevine"));
        String filling = "\"filling\":{\"stage\":\"FILLING\",\"missing\":[\"carts\"],\"entries\":5,\"expected\":9";
        assertThat(get("health")).contains(filling);
        assertThat(get("grapevine")).contains(filling);
        fill();
        assertThat(get("health")).doesNotContain("filling");
        assertThat(get("grapevine")).contains("\"filling\":{\"stage\":\"FILLED\",\"missing\":[]");
    }

    @Test
    void aReadinessGroupOfTheApplicationsOwnIsLeftAlone() throws Exception {
        start(Map.of("management.endpoint.health.group.readiness.include", "ping"));
        assertThat(get("health/readiness")).isEqualTo("200 {\"status\":\"UP\"}");
    }

    @Test
    void theStartFailsIfTheNodeStopsBeforeItIsReady() {
        start(Map.of());
        grapevine.in(JoinState.STOPPED);
        filled.tryEmitError(new IllegalStateException("The node has stopped"));
        assertThat(application)
                .failsWithin(SOON)
                .withThrowableThat()
                .withMessageContaining("stopped before it became ready");
        assertThat(runnerSawItFilled).isNotDone();
        assertThat(events).contains(ApplicationFailedEvent.class).doesNotContain(ApplicationReadyEvent.class);
        assertThat(created.join().isActive()).isFalse();
    }

    @Test
    void aShutdownBeforeTheNodeIsReadyAbandonsTheStart() {
        start(Map.of());
        created.join().close();
        filled.tryEmitError(new IllegalStateException("The node has stopped"));
        assertThat(application).failsWithin(SOON).withThrowableThat().withCauseInstanceOf(AbandonedRunException.class);
        assertThat(runnerSawItFilled).isNotDone();
        assertThat(events).doesNotContain(ApplicationFailedEvent.class, ApplicationReadyEvent.class);
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {}
}
