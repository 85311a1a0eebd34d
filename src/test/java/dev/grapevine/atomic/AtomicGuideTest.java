package dev.grapevine.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.Seeds;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.GrapevineJson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Service;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;
import tools.jackson.databind.json.JsonMapper;

/** Runs the guide's example alone under Spring, and with callers that race on three members, one of which pauses. */
@NullMarked
@Tag("ci")
class AtomicGuideTest {

    private static final int CALLERS = 30;
    private static final GrapevineJson JSON = new GrapevineJson(JsonMapper.shared());

    @Service
    static class Checkout {
        private final AtomicMap<String, Long> numbers;
        private final AtomicMap<String, String> requests;
        private final AtomicMap<String, String> codes;

        Checkout(Grapevine grapevine, GrapevineJson json) {
            numbers = grapevine.atomicMap("numbers", json.codec(Long.class));
            requests = grapevine.atomicMap("requests", Codecs.utf8());
            codes = grapevine.atomicMap("codes", Codecs.utf8());
        }

        /** No two callers get the same number. After a restart without storage, the clock is above all earlier ones. */
        Mono<Long> nextOrderNumber() {
            return numbers.update("orders", last -> last == null ? System.currentTimeMillis() * 1000 : last + 1);
        }

        /** All callers with one idempotency key get the first caller's order id. */
        Mono<String> claim(String idempotencyKey, String orderId) {
            return requests.putIfAbsent(idempotencyKey, orderId, Duration.ofDays(1))
                    .defaultIfEmpty(orderId);
        }

        Mono<Void> issue(String code, String user) {
            return codes.put(code, user, Duration.ofMinutes(10));
        }

        /** At most one caller gets the user. */
        Mono<String> redeem(String code) {
            return codes.getAndRemove(code);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Checkout.class)
    static class Shop {}

    private static Checkout checkout(Grapevine node) {
        return new Checkout(node, JSON);
    }

    private static <T> List<T> race(long seed, BiFunction<Checkout, Integer, Mono<T>> call) {
        AtomicCluster atomic =
                AtomicCluster.start(SimulatedCluster.builder().members(3).seed(seed), Replicas.majority());
        SimulatedCluster cluster = atomic.cluster();
        List<Checkout> members = IntStream.range(0, 3)
                .mapToObj(cluster::node)
                .map(AtomicGuideTest::checkout)
                .toList();
        atomic.await(members.get(0).issue("4711", "ann"));
        cluster.scheduler()
                .schedule(
                        () -> cluster.stall((int) (seed % 3), Duration.ofMillis(600)),
                        seed % 10,
                        TimeUnit.MILLISECONDS);
        return Objects.requireNonNull(atomic.await(Flux.range(0, CALLERS)
                .flatMap(caller -> call.apply(members.get(caller % 3), caller))
                .collectList()));
    }

    @Test
    void aCodeIsRedeemedOnce() {
        Seeds.run("AtomicGuideTest", 20, seed -> assertThat(race(seed, (shop, caller) -> shop.redeem("4711")))
                .containsExactly("ann"));
    }

    @Test
    void allCallersOfAnIdempotencyKeyGetTheSameOrder() {
        Seeds.run("AtomicGuideTest", 20, seed -> {
            List<String> orders = race(seed, (shop, caller) -> shop.claim("request", "order-" + caller));
            assertThat(orders).hasSize(CALLERS).containsOnly(orders.get(0));
        });
    }

    @Test
    void eachOrderNumberIsGivenOnce() {
        Seeds.run("AtomicGuideTest", 20, seed -> {
            List<Long> numbers = race(seed, (shop, caller) -> shop.nextOrderNumber());
            long first = Collections.min(numbers);
            assertThat(numbers)
                    .containsExactlyInAnyOrderElementsOf(
                            LongStream.range(first, first + CALLERS).boxed().toList());
        });
    }

    @Test
    void theExampleRunsAloneWithProductionsExpectedMembersAndSurvivesARestartOfTheContext() {
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Shop.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.application.name=atomic-guide",
                        "grapevine.seeds=local:",
                        "grapevine.expected-members=3")
                .run()) {
            Checkout checkout = context.getBean(Checkout.class);
            long first = Objects.requireNonNull(checkout.nextOrderNumber().block(Duration.ofSeconds(20)));
            assertThat(checkout.nextOrderNumber().block(Duration.ofSeconds(20))).isEqualTo(first + 1);

            context.stop();
            context.start();

            assertThat(checkout.nextOrderNumber().block(Duration.ofSeconds(20))).isGreaterThan(first + 1);
            StepVerifier.create(checkout.issue("4711", "ann").then(checkout.redeem("4711")))
                    .expectNext("ann")
                    .expectComplete()
                    .verify(Duration.ofSeconds(20));
        }
    }

    @Test
    void aCallThatIsSubscribedToBeforeTheStartWaitsForIt() {
        long floor = System.currentTimeMillis() * 1000;
        try (Grapevine node = Grapevine.builder("early").bind("127.0.0.1:0").build()) {
            StepVerifier.create(checkout(node).nextOrderNumber())
                    .then(() -> node.start().block(Duration.ofSeconds(20)))
                    .expectNextMatches(number -> number >= floor)
                    .expectComplete()
                    .verify(Duration.ofSeconds(20));
        }
    }

    @Test
    void aCallThatWaitsForTheStartFailsWithoutEffectIfTheNodeIsClosed() {
        Grapevine node = Grapevine.builder("never").build();

        StepVerifier.create(checkout(node).nextOrderNumber())
                .then(node::close)
                .expectErrorMessage("A call on atomic map 'numbers' failed without effect: The node has stopped")
                .verify(Duration.ofSeconds(20));
    }

    @Test
    void theGuidePrintsThisExample() throws IOException {
        String source = Files.readString(Path.of("src/test/java/dev/grapevine/atomic/AtomicGuideTest.java"));
        String page = Files.readString(Path.of("docs/guide/atomic-maps.md"));
        int start = page.indexOf("class Checkout");

        assertThat(source).containsIgnoringWhitespaces(page.substring(start, page.indexOf("```", start)));
    }
}
