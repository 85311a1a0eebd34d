package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.CachingApplications.SOON;
import static dev.grapevine.spring.cache.CachingApplications.cache;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import io.r2dbc.spi.ConnectionFactories;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpMethod;
import org.springframework.http.ResponseEntity;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.RouterFunctions;
import org.springframework.web.reactive.function.server.ServerResponse;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The other instance applies an eviction only when the test lets it, so a call that does not wait always shows. */
@NullMarked
@Tag("real-time")
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EvictionWaitTest {

    static class Prices {
        @CacheEvict("prices")
        public void evict(String item) {}

        @CachePut("prices")
        public int put(String item) {
            return 1;
        }

        @CachePut("prices")
        public Mono<Integer> putMono(String item) {
            return Mono.just(1);
        }

        @CacheEvict("prices")
        public Mono<Void> evictMono(String item) {
            return Mono.empty();
        }

        @CacheEvict(cacheNames = "prices", beforeInvocation = true)
        public Mono<Void> evictBefore(String item) {
            return Mono.empty();
        }

        @CacheEvict(cacheNames = "prices", beforeInvocation = true)
        public Mono<Void> evictAndFail(String item) {
            return Mono.error(new ArithmeticException());
        }

        @CacheEvict("prices")
        public Flux<Integer> evictFlux(String item) {
            return Flux.just(1, 2);
        }

        @CacheEvict("prices")
        public CompletableFuture<Integer> evictFuture(String item) {
            return CompletableFuture.completedFuture(1);
        }
    }

    @RestController
    record Requests(CacheManager caches, Sweeper sweeper) {

        @RequestMapping("/async")
        CompletableFuture<ResponseEntity<Void>> async() {
            return CompletableFuture.runAsync(
                            caches::resetCaches, CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS))
                    .thenApply(none -> ResponseEntity.noContent().build());
        }

        @RequestMapping("/failing")
        void failing() {
            caches.resetCaches();
            throw new ArithmeticException("expected");
        }

        @RequestMapping("/during-sweep")
        CompletableFuture<Void> duringSweep() {
            CompletableFuture<Void> swept = new CompletableFuture<>();
            sweeper.due.add(swept);
            return swept;
        }
    }

    static class Sweeper {

        final Queue<CompletableFuture<Void>> due = new ConcurrentLinkedQueue<>();
        private final CacheManager caches;

        Sweeper(CacheManager caches) {
            this.caches = caches;
        }

        @Scheduled(fixedDelay = 20)
        void sweep() {
            if (!due.isEmpty()) {
                caches.resetCaches();
                due.remove().complete(null);
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    @EnableScheduling
    @Import({Prices.class, Requests.class, Sweeper.class})
    static class Application {
        @Bean
        CacheManager cacheManager() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        RouterFunction<ServerResponse> routes(Prices prices, CacheManager caches) {
            return RouterFunctions.route()
                    .POST("/void", request -> {
                        prices.evict("tea");
                        return ServerResponse.noContent().build();
                    })
                    .POST("/direct", request -> {
                        caches.resetCaches();
                        return ServerResponse.ok().bodyValue("done");
                    })
                    .POST("/put", request -> {
                        Objects.requireNonNull(caches.getCache("prices")).put("tea", 1);
                        return ServerResponse.ok().bodyValue("done");
                    })
                    .POST("/stream", request -> ServerResponse.ok()
                            .body(
                                    Flux.just("a", "b")
                                            .publishOn(Schedulers.parallel())
                                            .hide()
                                            .doOnComplete(caches::resetCaches),
                                    String.class))
                    .build();
        }
    }

    private final Semaphore arrived = new Semaphore(0);
    private final Semaphore allowed = new Semaphore(0);
    private volatile boolean isHeld;
    final ConfigurableApplicationContext here = application()
            .properties("server.port=0", "server.address=127.0.0.1", "grapevine.eviction-wait=20s")
            .run();
    private final Prices prices = here.getBean(Prices.class);
    private final Grapevine node = here.getBean(Grapevine.class);
    private final Grapevine peer = Grapevine.builder(node.cluster())
            .bind("127.0.0.1:0")
            .seeds(node.self().address().toString())
            .build();

    EvictionWaitTest() {
        SharedCaches caches = new SharedCaches(peer, Schedulers.boundedElastic());
        caches.registerTracked("prices", Codecs.bytes(), key -> hold(), this::hold);
        peer.start().then(caches.ready()).block(SOON);
    }

    SpringApplicationBuilder application() {
        return CachingApplications.start(Application.class).web(WebApplicationType.REACTIVE);
    }

    @AfterAll
    void close() {
        peer.close();
        here.close();
    }

    private void hold() {
        if (isHeld) {
            arrived.release();
            allowed.acquireUninterruptibly();
        }
    }

    private void call(String kind) throws Exception {
        switch (kind) {
            case "void" -> prices.evict("tea");
            case "put" -> prices.put("tea");
            case "Mono" -> prices.evictMono("tea").block();
            case "put of a Mono" -> prices.putMono("tea").block();
            case "before the invocation" -> prices.evictBefore("tea").block();
            case "failure" ->
                prices.evictAndFail("tea")
                        .onErrorComplete(ArithmeticException.class)
                        .block();
            case "Flux" -> prices.evictFlux("tea").blockLast();
            case "future" -> prices.evictFuture("tea").join();
            case "blocking transaction" ->
                new TransactionTemplate(new SpringCachesTest.NoDatabase())
                        .executeWithoutResult(status -> cache(here).evict("tea"));
            case "reactive transaction" ->
                TransactionalOperator.create(
                                new R2dbcTransactionManager(ConnectionFactories.get("r2dbc:h2:mem:///writes")))
                        .transactional(prices.evictMono("tea"))
                        .block();
            case "servlet" ->
                new ServletEvictionFilter(() -> here.getBean(NamedCaches.class))
                        .doFilter(
                                new MockHttpServletRequest(),
                                new MockHttpServletResponse(),
                                (request, response) -> cache(here).evict("tea"));
            default -> assertThat(request(HttpMethod.POST, kind).block()).isIn(200, 204);
        }
    }

    /** Emits the status once the response has ended. */
    Mono<Integer> request(HttpMethod method, String path) {
        return WebClient.create("http://127.0.0.1:" + here.getEnvironment().getProperty("local.server.port"))
                .method(method)
                .uri(path)
                .exchangeToMono(response -> response.toEntity(String.class))
                .map(response -> response.getStatusCode().value());
    }

    /** Returns whether the call ends while the other instance is still applying its eviction. */
    boolean endsEarly(Mono<?> call, long patienceMillis) throws Exception {
        isHeld = true;
        Future<?> done = call.toFuture();
        try {
            assertThat(arrived.tryAcquire(SOON.toSeconds(), TimeUnit.SECONDS)).isTrue();
            done.get(patienceMillis, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException waiting) {
            return false;
        } finally {
            isHeld = false;
            allowed.release();
            done.get(SOON.toSeconds() / 2, TimeUnit.SECONDS);
            here.getBean(SharedCaches.class).all().forEach(cache -> cache.awaitPeers(SOON)
                    .block());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "void",
                "put",
                "Mono",
                "put of a Mono",
                "before the invocation",
                "failure",
                "Flux",
                "future",
                "blocking transaction",
                "reactive transaction",
                "servlet",
                "/void",
                "/direct",
                "/put",
                "/async",
                "/during-sweep",
                "/stream"
            })
    void aChangeEndsOnlyWhenTheOtherInstanceHasAppliedIt(String kind) throws Exception {
        Mono<Object> call = Mono.fromCallable(() -> {
            call(kind);
            return kind;
        });

        assertThat(endsEarly(call.subscribeOn(Schedulers.boundedElastic()), 100))
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/async", "/failing"})
    void aGetWaitsForItsOwnEvictionOnAnyThread(String path) throws Exception {
        assertThat(endsEarly(request(HttpMethod.GET, path), 300)).isFalse();
    }

    @Test
    void aGetDoesNotWaitForAScheduledMethod() throws Exception {
        assertThat(endsEarly(request(HttpMethod.GET, "/during-sweep"), SOON.toMillis() / 4))
                .isTrue();
    }

    @Test
    void aVoidMethodDoesNotBlockANonBlockingThread() throws Exception {
        Mono<Void> call = Mono.<Void>fromRunnable(() -> prices.evict("tea")).subscribeOn(Schedulers.parallel());

        assertThat(endsEarly(call, SOON.toMillis() / 2)).isTrue();
    }

    @Test
    void aWaitOfZeroTurnsItOff() throws Exception {
        try (var other = CachingApplications.start(Application.class)
                .properties(
                        "grapevine.eviction-wait=0",
                        "grapevine.seeds=" + node.self().address())
                .run()) {
            Mono<Void> call = other.getBean(Prices.class).evictMono("tea");

            assertThat(endsEarly(call, 0)).isTrue();
        }
    }
}
