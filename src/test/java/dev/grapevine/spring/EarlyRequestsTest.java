package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.WebFilter;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** HTTP requests to an instance that is still starting, under WebFlux. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class EarlyRequestsTest {

    static final Duration SOON = Duration.ofSeconds(30);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Grapevine peer =
            Grapevine.builder("early").bind("127.0.0.1:0").build();
    private final CompletableFuture<ConfigurableApplicationContext> context = new CompletableFuture<>();
    private CompletableFuture<?> started = CompletableFuture.completedFuture(null);
    private Runnable onListening = () -> {};
    private volatile int port;
    private volatile int managementPort;

    WebApplicationType type() {
        return WebApplicationType.REACTIVE;
    }

    /** The peer is only bound, so the application's node stays unready until {@link #admit}. */
    void start(String... properties) {
        peer.bind().then(peer.map("data", Codecs.utf8()).put("key", "value")).block(SOON);
        CompletableFuture<Boolean> live = new CompletableFuture<>();
        SpringApplicationBuilder builder = new SpringApplicationBuilder(App.class)
                .web(type())
                .initializers(context::complete)
                .listeners(event -> {
                    if (event instanceof WebServerInitializedEvent server) {
                        listening(server);
                    } else if (event instanceof AvailabilityChangeEvent<?>) {
                        live.complete(true);
                    }
                })
                .properties(
                        "server.port=0",
                        "server.address=127.0.0.1",
                        "grapevine.cluster=early",
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.seeds=" + peer.self().address(),
                        "grapevine.maps.ready-grace-period=1m")
                .properties(properties);
        started = Mono.fromCallable(builder::run)
                .subscribeOn(Schedulers.boundedElastic())
                .toFuture();
        assertThat(CompletableFuture.anyOf(live, started)).succeedsWithin(SOON.multipliedBy(2));
    }

    private void listening(WebServerInitializedEvent event) {
        if (event.getApplicationContext().getServerNamespace() == null) {
            port = event.getWebServer().getPort();
            onListening.run();
        } else {
            managementPort = event.getWebServer().getPort();
        }
    }

    void admit() {
        peer.join().block(SOON);
    }

    CompletableFuture<String> get(String path) {
        return get(port, path);
    }

    private CompletableFuture<String> get(int target, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + target + path))
                .timeout(SOON)
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .thenApply(response -> response.statusCode() + " "
                        + response.headers()
                                .firstValue("Retry-After")
                                .map("retry after "::concat)
                                .orElse(response.body()));
    }

    @AfterEach
    void stop() {
        context.join().close();
        assertThat(started.exceptionally(abandoned -> null)).succeedsWithin(SOON);
        peer.stop().block(SOON);
    }

    @Test
    void aRequestWaitsForTheClustersDataAheadOfOtherFiltersWhileProbesAreAnswered() {
        start("spring.main.lazy-initialization=true");
        CompletableFuture<String> early = get("/value");

        assertThat(get("/actuator/health/readiness").join()).contains("OUT_OF_SERVICE");
        assertThat(get("/actuator").join()).startsWith("200");
        assertThat(get("/healthz").join()).isEqualTo("200 absent");
        assertThat(early).isNotDone();
        assertThat(context.join().getBean(App.class).filtered)
                .contains("/healthz")
                .doesNotContain("/value");
        admit();

        assertThat(early.join()).isEqualTo("200 value");
    }

    @Test
    void anExpiredWaitIsRefusedAndEndpointsAtTheRootOfAContextPathDoNotWait() {
        start(
                "grapevine.http.sync-timeout=50ms",
                "grapevine.http.excluded-paths=",
                "management.endpoints.web.base-path=/",
                "management.endpoint.health.probes.add-additional-paths=true",
                "spring.webflux.base-path=/shop/api",
                "server.servlet.context-path=/shop",
                "spring.mvc.servlet.path=/api");

        assertThat(get("/shop/api/value").join()).isEqualTo("503 retry after 1");
        assertThat(get("/shop/api/healthz").join()).isEqualTo("503 retry after 1");
        assertThat(get("/shop/api/").join()).isEqualTo("503 retry after 1");
        assertThat(get("/shop/api/health/liveness").join()).contains("UP");
        assertThat(get("/shop/api/livez").join()).contains("UP");
        assertThat(get("/shop/api/readyz").join()).contains("OUT_OF_SERVICE");
    }

    @Test
    void aSeparateManagementPortDoesNotWait() {
        start(
                "grapevine.http.sync-timeout=0",
                "grapevine.http.excluded-paths=",
                "management.server.port=0",
                "management.server.address=127.0.0.1",
                "management.endpoints.web.base-path=/value",
                "management.endpoint.health.probes.add-additional-paths=true");

        assertThat(get("/value").join()).isEqualTo("503 retry after 1");
        assertThat(get(managementPort, "/value/health/liveness").join()).contains("UP");
        assertThat(get("/livez").join()).contains("UP");
    }

    @Test
    void anUpdateAheadOfTheWebServerSeesTheClustersValueAndThePortIsStillPublished() {
        Mono<?> update = Mono.defer(() -> context.join()
                .getBean(Grapevine.class)
                .map("data", Codecs.utf8())
                .update("key", value -> value + "!"));
        GrapevineLifecycle early =
                GrapevineLifecycle.companion("early", peer.join().then(update).then(), Mono.empty());
        Mono.fromFuture(context).subscribe(created -> created.getBeanFactory().registerSingleton("early", early));
        start();

        Grapevine node = context.join().getBean(Grapevine.class);
        assertThat(node.map("data", Codecs.utf8()).get("key")).isEqualTo("value!");
        assertThat(node.self().metadata()).containsEntry("http.port", Integer.toString(port));
    }

    @Test
    void aPropertyTurnsTheWaitOff() {
        start("grapevine.http.await-sync=false");

        assertThat(get("/value").join()).isEqualTo("200 absent");
    }

    @Test
    void anInstanceThatReachesNoPeerServesAloneAlsoAfterItHasLeft() {
        start("grapevine.maps.ready-grace-period=500ms");

        assertThat(get("/value").join()).isEqualTo("200 absent");
        context.join().getBean(Grapevine.class).leave().block(SOON);
        assertThat(get("/value").join()).isEqualTo("200 absent");
    }

    @Test
    void leavingRefusesWaitingAndLaterRequests() {
        start("grapevine.http.sync-timeout=5m", "management.endpoints.web.base-path=/manage");
        CompletableFuture<String> early = get("/value");
        assertThat(get("/manage/health/readiness").join()).contains("OUT_OF_SERVICE");

        context.join().getBean(Grapevine.class).leave().block(SOON);

        assertThat(early.join()).isEqualTo("503 retry after 1");
        assertThat(get("/value").join()).isEqualTo("503 retry after 1");
    }

    @Test
    void anApplicationCanCallItselfBeforeTheJoinAlsoInARestart() {
        List<String> answers = new CopyOnWriteArrayList<>();
        onListening = () -> {
            admit();
            answers.add(get("/value").join());
        };
        start();
        assertThat(started).succeedsWithin(SOON);

        context.join().stop();
        context.join().start();

        assertThat(answers).containsExactly("200 value", "200 value");
        assertThat(context.join().getBean(Grapevine.class).self().metadata())
                .containsEntry("http.port", Integer.toString(port));
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @RestController
    static class App {
        /** The order of Spring Session's filter, which precedes that of Spring Security. */
        private static final int SESSION_ORDER = Ordered.HIGHEST_PRECEDENCE + 50;

        final List<String> filtered = new CopyOnWriteArrayList<>();
        private final Grapevine grapevine;

        App(Grapevine grapevine) {
            this.grapevine = grapevine;
        }

        @GetMapping({"/value", "/healthz"})
        String value() {
            return grapevine.map("data", Codecs.utf8()).containsKey("key") ? "value" : "absent";
        }

        @Bean
        @Order(SESSION_ORDER)
        WebFilter reactiveSessions() {
            return (exchange, chain) -> {
                filtered.add(exchange.getRequest().getPath().value());
                return chain.filter(exchange);
            };
        }

        @Bean
        @Order(SESSION_ORDER)
        Filter servletSessions() {
            return (request, response, chain) -> {
                filtered.add(((HttpServletRequest) request).getRequestURI());
                chain.doFilter(request, response);
            };
        }
    }
}
