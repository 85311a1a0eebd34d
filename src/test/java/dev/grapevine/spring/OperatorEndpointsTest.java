package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Leases;
import dev.grapevine.spring.handler.GrapevineScheduled;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@Tag("ci")
@Tag("real-time")
class OperatorEndpointsTest {

    private static final String TASKS = "management.endpoint.grapevinetasks.access=";
    private static final String VOTERS = "management.endpoint.grapevinevoters.access=";

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {
        final AtomicInteger starts = new AtomicInteger();
        final CountDownLatch end = new CountDownLatch(1);

        @GrapevineScheduled(name = "export", fixedRate = "${rate:36500d}", maxRepeats = "${repeats:0}")
        void export() throws InterruptedException {
            starts.incrementAndGet();
            end.await();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"management.endpoints.access.default=unrestricted", TASKS + "read-only " + VOTERS + "read-only"})
    void anOperationNeedsUnrestrictedAccessToItsOwnEndpoint(String properties) {
        try (ConfigurableApplicationContext context = run(properties.split(" ", -1))) {
            assertThat(start(context, "export")).startsWith("404");
            assertThat(send(client(context).delete().uri("/grapevinevoters"))).startsWith("404");
        }
    }

    @Test
    void retiringAnswersWithTheNumberOfMembers() {
        try (ConfigurableApplicationContext context = run(VOTERS + "unrestricted")) {
            assertThat(send(client(context).delete().uri("/grapevinevoters"))).isEqualTo("200 {\"retired\":0}");
        }
    }

    @Test
    void retiringFoundsAVoterSetBesideASilentSeed() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                ConfigurableApplicationContext context = runBeside(silent, VOTERS + "unrestricted")) {
            Grapevine node = context.getBean(Grapevine.class);
            node.ready().block(Await.PATIENCE);
            Await.until("the advice", () -> node.currentQuorum().advice().contains(":" + silent.getLocalPort()));

            assertThat(send(client(context).delete().uri("/grapevinevoters"))).isEqualTo("200 {\"retired\":0}");

            assertLocks(context);
        }
    }

    @Test
    void aPropertyFoundsAVoterSetWithoutTheActuator() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                ConfigurableApplicationContext context = runBeside(silent, "grapevine.retire-absent-members=true")) {
            assertLocks(context);
        }
    }

    private static ConfigurableApplicationContext runBeside(ServerSocket seed, String property) {
        return run(
                property, "grapevine.seeds=127.0.0.1:" + seed.getLocalPort(), "grapevine.maps.ready-grace-period=0s");
    }

    private static void assertLocks(ConfigurableApplicationContext context) {
        StepVerifier.create(context.getBean(Leases.class).run("a", Await.PATIENCE, lease -> Mono.just("held")))
                .expectNext("held")
                .expectComplete()
                .verify(Await.PATIENCE);
    }

    @Test
    void monitoringDoesNotMakeTheClusterTrackVoters() {
        try (ConfigurableApplicationContext context = run(
                "rate=-",
                TASKS + "unrestricted",
                "management.endpoint.grapevineconsole.access=unrestricted",
                "management.endpoint.health.show-details=always")) {
            context.pause();
            context.restart();
            Grapevine node = context.getBean(Grapevine.class);
            node.ready().block(Await.PATIENCE);
            for (String path : List.of("/health", "/grapevine", "/grapevineconsole/status")) {
                assertThat(send(client(context).get().uri(path))).startsWith("200");
            }
            context.getBean(MeterRegistry.class).forEachMeter(Meter::measure);
            assertThat(start(context, "export")).startsWith("400");
            node.map("flags", Codecs.utf8()).put("a", "b").block(Await.PATIENCE); // follows those on the event loop
            assertThat(node.trackedQuorum()).isEmpty();

            context.getBean(Leases.class);
            Await.until("the voters", () -> node.trackedQuorum().isPresent());
        }
    }

    @Test
    void aNodeThatIsNotReadyRetiresNobody() {
        Grapevine unstarted = Grapevine.builder("shop").bind("127.0.0.1:0").build();

        assertThat(new GrapevineVotersEndpoint(unstarted).retireAbsent().getStatus())
                .isEqualTo(503);
    }

    @Test
    void aTaskIsStartedOnceAndCountedWhenItEnds() {
        try (ConfigurableApplicationContext context = run(TASKS + "unrestricted")) {
            assertThat(start(context, "export")).startsWith("202").contains("\"status\":\"RUNNING\"");
            assertThat(start(context, "export")).startsWith("409");
            assertThat(start(context, "other")).startsWith("400").contains("'other' is unknown");

            context.getBean(Application.class).end.countDown();

            var runs = context.getBean(MeterRegistry.class)
                    .get("grapevine.schedule.runs")
                    .tag("outcome", "succeeded")
                    .functionCounter();
            Await.until("the result", () -> runs.count() == 1);
            assertThat(context.getBean(Application.class).starts).hasValue(1);
        }
    }

    @Test
    @Tag("full")
    void theGaugeShowsARunThatWasInterruptedAfterItsLastRepeat() {
        try (ConfigurableApplicationContext context = run(TASKS + "unrestricted", "repeats=1")) {
            AtomicInteger starts = context.getBean(Application.class).starts;
            Gauge interrupted = context.getBean(MeterRegistry.class)
                    .get("grapevine.schedule.interrupted")
                    .gauge();
            start(context, "export");

            for (int expected : new int[] {1, 2}) {
                Await.until("a start", () -> starts.get() == expected);
                assertThat(interrupted.value()).isZero();
                context.pause();
                context.restart();
            }

            Await.until("the gauge", () -> interrupted.value() == 1);
        }
    }

    private static ConfigurableApplicationContext run(String... properties) {
        return new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "spring.application.name=shop",
                        "grapevine.bind=127.0.0.1:0",
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "management.endpoints.web.exposure.include=*")
                .properties(properties)
                .run();
    }

    private static String start(ConfigurableApplicationContext context, String name) {
        return send(client(context).post().uri("/grapevinetasks").bodyValue(Map.of("name", name)));
    }

    private static WebClient client(ConfigurableApplicationContext context) {
        return WebClient.create(
                "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/actuator");
    }

    private static String send(WebClient.RequestHeadersSpec<?> request) {
        return request.exchangeToMono(response -> response.bodyToMono(String.class)
                        .defaultIfEmpty("")
                        .map(body -> response.statusCode().value() + " " + body))
                .block(Await.PATIENCE);
    }
}
