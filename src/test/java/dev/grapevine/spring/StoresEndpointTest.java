package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.StateFullException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpMethod;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

@Tag("ci")
@Tag("real-time")
class StoresEndpointTest {

    private static final String NAME = "old/carts 100%+\n";
    private static final String ENABLED = "management.endpoint.grapevinestores.access=unrestricted";

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    @Test
    void exposingAllEndpointsListsTheStoresButCannotDropThem() {
        try (ConfigurableApplicationContext context = run()) {
            assertThat(call(context, HttpMethod.GET, ""))
                    .startsWith(
                            "200 {\"stores\":[{\"name\":\"old/carts 100%+\\n\",\"type\":\"map\",\"entries\":1,\"bytes\":");
            assertThat(call(context, HttpMethod.DELETE, NAME)).matches("(?s)40[45] .*");
            assertThat(context.getBean(Grapevine.class).storeStats()).hasSize(1);
        }
    }

    @Test
    void withUnrestrictedAccessAStoreIsDroppedByItsName() {
        try (ConfigurableApplicationContext context = run(ENABLED)) {
            assertThat(call(context, HttpMethod.DELETE, NAME)).startsWith("200").endsWith("\"dropped\":true}");
            assertThat(call(context, HttpMethod.DELETE, NAME)).startsWith("200").endsWith("\"dropped\":false}");
            assertThat(call(context, HttpMethod.DELETE, "grapevine.jobs")).startsWith("400");
            assertThat(call(context, HttpMethod.GET, "")).isEqualTo("200 {\"stores\":[]}");
        }
    }

    @Test
    void theBudgetIsAProperty() {
        try (ConfigurableApplicationContext context = run("grapevine.state.budget=1MB")) {
            ReplicatedMap<String, String> map = context.getBean(Grapevine.class).map("large", Codecs.utf8());

            StepVerifier.create(Flux.range(0, 20).concatMap(i -> map.put("k" + i, "x".repeat(100_000))))
                    .expectError(StateFullException.class)
                    .verify(RealNodeTest.SOON);
        }
        assertThatThrownBy(() -> run("grapevine.state.budget=1KB")).hasStackTraceContaining("grapevine.state.budget");
    }

    private static ConfigurableApplicationContext run(String... properties) {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "spring.application.name=shop",
                        "grapevine.bind=127.0.0.1:0",
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "management.endpoints.web.exposure.include=*")
                .properties(properties)
                .run();
        context.getBean(Grapevine.class)
                .map(NAME, Codecs.utf8())
                .put("ada", "tea")
                .block(RealNodeTest.SOON);
        return context;
    }

    private static String call(ConfigurableApplicationContext context, HttpMethod method, String name) {
        return WebClient.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port"))
                .method(method)
                .uri("/actuator/grapevinestores?name={name}", name)
                .exchangeToMono(response -> response.bodyToMono(String.class)
                        .defaultIfEmpty("")
                        .map(body -> response.statusCode().value() + " " + body))
                .block(RealNodeTest.SOON);
    }
}
