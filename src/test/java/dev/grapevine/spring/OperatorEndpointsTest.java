package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.spring.handler.GrapevineScheduled;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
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

        @GrapevineScheduled(name = "export", fixedRate = "36500d", maxRepeats = "${repeats:0}")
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
        try (ConfigurableApplicationContext context = run(VOTERS + "unrestricted", "grapevine.expected-members=1")) {
            assertThat(send(client(context).delete().uri("/grapevinevoters"))).isEqualTo("200 {\"retired\":0}");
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
