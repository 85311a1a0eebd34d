package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Compares a WebFlux application that uses nothing of Grapevine's with and without the auto-configuration. */
@NullMarked
@Tag("real-time")
@Tag("ci")
class UnusedDependencyTest {

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    SpringApplicationBuilder application() {
        return new SpringApplicationBuilder(App.class).web(WebApplicationType.REACTIVE);
    }

    Map<String, Integer> statuses() {
        Map<String, Integer> statuses = new TreeMap<>(Map.of(
                "/empty", 204, "/moved", 302, "/missing", 404, "/conflict", 409, "/thrown", 500, "/failed", 500));
        Stream.of("/json", "/future", "/list", "/status", "/ticks", "/entity", "/silent")
                .forEach(path -> statuses.put(path, 200));
        return statuses;
    }

    @Test
    void theResponsesAreTheSame() throws Exception {
        List<String> without = responses(withoutGrapevine());

        assertThat(responses("grapevine.enabled=true")).containsExactlyElementsOf(without);
        assertThat(responses("grapevine.caches=unrelated")).containsExactlyElementsOf(without);
    }

    static String withoutGrapevine() {
        return "spring.autoconfigure.exclude="
                + String.join(
                        ",",
                        ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                                .filter(name -> name.startsWith("dev.grapevine."))
                                .toList());
    }

    private List<String> responses(String property) throws Exception {
        List<String> responses = new ArrayList<>();
        try (var context = application()
                .properties(
                        property,
                        "spring.application.name=unused",
                        "grapevine.bind=127.0.0.1:0",
                        "server.address=127.0.0.1",
                        "server.port=0")
                .run()) {
            String server = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port");
            for (var expected : statuses().entrySet()) {
                HttpResponse<String> response = http.sendAsync(
                                HttpRequest.newBuilder(URI.create(server + expected.getKey()))
                                        .build(),
                                HttpResponse.BodyHandlers.ofString())
                        .get(30, TimeUnit.SECONDS);
                assertThat(response.statusCode()).as(expected.getKey()).isEqualTo(expected.getValue());
                responses.add(expected.getKey() + " " + describe(response));
            }
        }
        return responses;
    }

    /** Omits the times and ids, and the length of the error bodies that contain them. */
    private static String describe(HttpResponse<String> response) {
        Map<String, List<String>> headers = new TreeMap<>(response.headers().map());
        headers.remove("date");
        if (response.statusCode() >= 400) {
            headers.remove("content-length");
        }
        return headers + response.body().replaceAll("\"(timestamp|requestId)\":\"[^\"]*\"", "");
    }

    record Item(String name) {}

    @RestController
    @EnableAutoConfiguration
    static class App {

        @GetMapping("/json")
        Item json() {
            return new Item("thé\nvert");
        }

        @GetMapping("/future")
        CompletableFuture<Item> future() {
            return CompletableFuture.supplyAsync(this::json);
        }

        @GetMapping("/empty")
        Mono<ResponseEntity<Void>> empty() {
            return Mono.delay(Duration.ofMillis(1))
                    .thenReturn(ResponseEntity.noContent().build());
        }

        @GetMapping("/moved")
        ResponseEntity<?> moved() {
            return ResponseEntity.status(HttpStatus.FOUND)
                    .header("Location", "/json")
                    .build();
        }

        @GetMapping("/conflict")
        Mono<Item> conflict() {
            return Mono.error(new ResponseStatusException(HttpStatus.CONFLICT));
        }

        @GetMapping("/thrown")
        Item thrown() {
            throw new IllegalStateException("expected");
        }

        @GetMapping("/list")
        Flux<Object> list() {
            return Flux.<Object>just(json(), json()).onBackpressureDrop();
        }

        /** Loses its event unless there is demand during the subscription. */
        @GetMapping("/status")
        Flux<ServerSentEvent<Item>> status() {
            return events(Flux.just(json()).onBackpressureDrop());
        }

        @GetMapping("/ticks")
        Flux<ServerSentEvent<Long>> ticks() {
            return events(Flux.interval(Duration.ZERO, Duration.ofHours(1)).take(1));
        }

        @GetMapping("/entity")
        ResponseEntity<Flux<ServerSentEvent<Object>>> entity() {
            return ResponseEntity.ok().header("X-Page", "own").body(events(Flux.just(json(), " two\nlines", 3)));
        }

        @GetMapping("/silent")
        Flux<ServerSentEvent<Item>> silent() {
            return Flux.empty();
        }

        @GetMapping("/failed")
        Flux<ServerSentEvent<Item>> failed() {
            return Flux.error(new IllegalStateException("expected"));
        }

        private static <T> Flux<ServerSentEvent<T>> events(Flux<T> values) {
            return values.map(value -> ServerSentEvent.builder(value).id("7").build());
        }
    }
}
