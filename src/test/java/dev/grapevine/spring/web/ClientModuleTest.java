package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.test.LoopbackCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.DigestUtils;
import org.springframework.web.reactive.config.EnableWebFlux;

/** How the JavaScript client is served. The live sample tests its behaviour in a browser. */
@Timeout(120)
@Tag("ci")
@Tag("real-time")
class ClientModuleTest {

    private static final Path SOURCE = Path.of("src/main/resources/META-INF/grapevine/client.js");
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @EnableAutoConfiguration
    static class App {}

    @EnableAutoConfiguration
    @EnableWebFlux
    static class CustomWebFluxApp {}

    @Test
    void webFluxServesTheModuleBelowItsBasePath() throws Exception {
        try (var app = start(App.class, WebApplicationType.REACTIVE, "spring.webflux.base-path=/shop")) {
            assertServed(app, "/shop/grapevine/client.js");
        }
    }

    @Test
    void theModuleIsServedWithEnableWebFlux() throws Exception {
        try (var app = start(CustomWebFluxApp.class, WebApplicationType.REACTIVE)) {
            assertServed(app, "/grapevine/client.js");
        }
    }

    @Test
    void aPropertyTurnsTheModuleOff() throws Exception {
        try (var app = start(App.class, WebApplicationType.REACTIVE, "grapevine.streams.client.enabled=false")) {
            assertThat(get(app, "/grapevine/client.js", "\"none\"").statusCode())
                    .isEqualTo(404);
        }
    }

    @Test
    void aNativeImageIncludesTheModule() {
        RuntimeHints hints = new RuntimeHints();

        new ClientModuleController.Hints().registerHints(hints, null);

        assertThat(RuntimeHintsPredicates.resource().forResource("META-INF/grapevine/client.js"))
                .accepts(hints);
    }

    static void assertServed(ConfigurableApplicationContext app, String path) throws Exception {
        String etag = "W/\"" + DigestUtils.md5DigestAsHex(Files.readAllBytes(SOURCE)) + '"';

        HttpResponse<String> upgraded = get(app, path, "W/\"of-an-older-version\"");
        assertThat(upgraded.statusCode()).isEqualTo(200);
        assertThat(upgraded.body()).isEqualTo(Files.readString(SOURCE));
        assertThat(upgraded.headers().allValues("Content-Type")).containsExactly("text/javascript;charset=UTF-8");
        assertThat(upgraded.headers().allValues("Cache-Control")).containsExactly("no-cache");
        assertThat(upgraded.headers().allValues("ETag")).containsExactly(etag);
        assertThat(upgraded.headers().allValues("Last-Modified")).isEmpty();
        assertThat(get(app, path, etag).statusCode()).isEqualTo(304);
    }

    private static HttpResponse<String> get(ConfigurableApplicationContext app, String path, String etag)
            throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + app.getEnvironment().getProperty("local.server.port") + path);
        return HTTP.send(
                HttpRequest.newBuilder(uri).header("If-None-Match", etag).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    static ConfigurableApplicationContext start(Class<?> app, WebApplicationType type, String... properties) {
        return new SpringApplicationBuilder(app)
                .web(type)
                .properties(
                        "spring.application.name=" + LoopbackCluster.newName(),
                        "grapevine.bind=127.0.0.1:0",
                        "server.address=127.0.0.1",
                        "server.port=0")
                .properties(properties)
                .run();
    }
}
