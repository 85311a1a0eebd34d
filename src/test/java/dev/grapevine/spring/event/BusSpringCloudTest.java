package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.bus.BusBridge;
import org.springframework.cloud.bus.event.AckRemoteApplicationEvent;
import org.springframework.cloud.bus.event.PathDestinationFactory;
import org.springframework.cloud.bus.event.RemoteApplicationEvent;
import org.springframework.cloud.bus.jackson.RemoteApplicationEventScan;
import org.springframework.cloud.context.scope.refresh.RefreshScopeRefreshedEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import reactor.core.publisher.Flux;

/** Spring Cloud Bus in unmodified applications, with neither a broker nor Spring Cloud Stream, over loopback. */
@ExtendWith(OutputCaptureExtension.class)
class BusSpringCloudTest {

    private final HttpClient http = HttpClient.newHttpClient();
    private final ConfigurableApplicationContext one = start("app:1", Map.of());
    private final ConfigurableApplicationContext two = start(
            "app:2",
            Map.of("grapevine.seeds", Applications.node(one).self().address().toString()));

    BusSpringCloudTest() {
        Applications.awaitMembers(one, 2);
        Applications.awaitMembers(two, 2);
    }

    private static ConfigurableApplicationContext start(String id, Map<String, Object> more) {
        return new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.REACTIVE)
                .properties(Map.of(
                        "spring.application.name", "bus",
                        "grapevine.bind", "127.0.0.1:0",
                        "server.port", 0,
                        "server.address", "127.0.0.1",
                        "spring.cloud.bus.id", id,
                        "spring.cloud.bus.trace.enabled", true,
                        "management.endpoints.web.exposure.include", "*"))
                .properties(more)
                .run();
    }

    @AfterEach
    void stop() {
        two.close();
        one.close();
    }

    private void post(String path, String json) {
        URI uri = URI.create(
                "http://127.0.0.1:" + one.getEnvironment().getProperty("local.server.port") + "/actuator/" + path);
        try {
            assertThat(http.send(
                                    HttpRequest.newBuilder(uri)
                                            .header("Content-Type", "application/json")
                                            .POST(HttpRequest.BodyPublishers.ofString(json))
                                            .build(),
                                    HttpResponse.BodyHandlers.ofString())
                            .statusCode())
                    .isEqualTo(204);
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static Seen seen(ConfigurableApplicationContext context) {
        return context.getBean(Seen.class);
    }

    private static void await(BooleanSupplier condition) {
        Flux.interval(Duration.ofMillis(10))
                .takeUntil(tick -> condition.getAsBoolean())
                .blockLast(Applications.SOON);
    }

    @Test
    void busenvChangesAPropertyEverywhere() {
        post("busenv", "{\"name\": \"colour\", \"value\": \"green\"}");

        await(() -> "green".equals(two.getEnvironment().getProperty("colour")));
        assertThat(one.getEnvironment().getProperty("colour")).isEqualTo("green");
    }

    @Test
    @Tag("full")
    void aBurstOfEventsArrivesWhole() {
        int events = 5_000;
        for (int i = 0; i < events; i++) {
            one.publishEvent(new Greeting(this, "app:1", "app:2"));
        }

        // Every event is acknowledged by its destination.
        assertThat(seen(two).first(2 * events, Duration.ofMinutes(1)))
                .filteredOn("greeted by app:1"::equals)
                .hasSize(events);
    }

    @Test
    @Tag("full")
    void busrefreshRefreshesTheInstanceThatIsItsDestination() {
        post("busrefresh/app:2", "");
        one.publishEvent(new Greeting(this, "app:1", "**"));

        assertThat(seen(two).first(2)).containsExactly("refreshed", "greeted by app:1");
        assertThat(seen(one).first(3))
                .startsWith("greeted by app:1")
                .contains("acknowledged by app:1", "acknowledged by app:2");
    }

    @Test
    @Tag("full")
    void busshutdownStopsTheInstanceThatIsItsDestination(CapturedOutput output) {
        post("busshutdown/app:2", "");

        await(() -> !two.isActive());
        Applications.awaitMembers(one, 1);
        assertThat(one.isActive()).isTrue();
        assertThat(output).doesNotContain("A listener failed on event");
    }

    @Test
    @Tag("full")
    void anEventThatCannotBeReadDoesNotSilenceTheBus() {
        var topic = Applications.node(one).topic("springCloudBus", Codecs.bytes());
        topic.publish(Bytes.utf8("no event")).block(Applications.SOON);
        topic.publish(new EventFrame("broken", Bytes.utf8("{\"type\": \"Gree")).encode())
                .block(Applications.SOON);
        topic.publish(new EventFrame("unknown", Bytes.utf8("{\"type\": \"Farewell\"}")).encode())
                .block(Applications.SOON);

        one.publishEvent(new Greeting(this, "app:1", "**"));

        assertThat(seen(two).first(1)).containsExactly("greeted by app:1");
    }

    @Test
    @Tag("full")
    void whereTheBusOrTheNodeIsSwitchedOffTheApplicationStarts() {
        try (ConfigurableApplicationContext noBus = start("app:3", Map.of("spring.cloud.bus.enabled", false));
                ConfigurableApplicationContext noNode = start("app:4", Map.of("grapevine.enabled", false))) {
            assertThat(noBus.getBeansOfType(BusBridge.class)).isEmpty();
            assertThat(noBus.containsBean("grapevineBusTopic")).isFalse();
            noNode.publishEvent(new Greeting(this, "app:4", "**"));
            assertThat(seen(noNode).first(1)).containsExactly("greeted by app:4");
        }
    }

    /** With a constructor that Jackson is told to take: see the documentation. */
    static final class Greeting extends RemoteApplicationEvent {

        @JsonCreator
        Greeting() {}

        Greeting(Object source, String origin, String destination) {
            super(source, origin, new PathDestinationFactory().getDestination(destination));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @RemoteApplicationEventScan
    @Import(Seen.class)
    static class App {

        private final Seen seen;

        App(Seen seen) {
            this.seen = seen;
        }

        @EventListener
        void on(RefreshScopeRefreshedEvent event) {
            seen.add("refreshed");
        }

        @EventListener
        void on(Greeting event) {
            seen.add("greeted by " + event.getOriginService());
        }

        @EventListener
        void on(AckRemoteApplicationEvent event) {
            if (event.getEvent() == Greeting.class) {
                seen.add("acknowledged by " + event.getOriginService());
            }
        }
    }
}
