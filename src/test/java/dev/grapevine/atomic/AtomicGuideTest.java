package dev.grapevine.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.Seeds;
import dev.grapevine.simulation.SimulatedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

/** Runs the guide's example alone under Spring, and with callers that race on three members, one of which pauses. */
@NullMarked
@Tag("ci")
class AtomicGuideTest {

    private static final int CALLERS = 30;

    @Service
    static class Checkout {
        private final AtomicMap<String, Long> numbers;
        private final AtomicMap<String, String> requests;
        private final AtomicMap<String, String> codes;

        Checkout(Grapevine grapevine) {
            numbers = grapevine.atomicMap("numbers", JsonCodec.of(Long.class));
            requests = grapevine.atomicMap("requests", Codecs.utf8());
            codes = grapevine.atomicMap("codes", Codecs.utf8());
        }

        /** No two callers get the same number. */
        Mono<Long> nextOrderNumber() {
            return numbers.update("orders", last -> last == null ? 1 : last + 1);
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

    private static <T> List<T> race(long seed, BiFunction<Checkout, Integer, Mono<T>> call) {
        AtomicCluster atomic =
                AtomicCluster.start(SimulatedCluster.builder().members(3).seed(seed), Replicas.majority());
        SimulatedCluster cluster = atomic.cluster();
        List<Checkout> members =
                IntStream.range(0, 3).mapToObj(cluster::node).map(Checkout::new).toList();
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
        Seeds.run("AtomicGuideTest", 20, seed -> assertThat(race(seed, (shop, caller) -> shop.nextOrderNumber()))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, CALLERS).boxed().toList()));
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
            StepVerifier.create(checkout.nextOrderNumber().repeat(1))
                    .expectNext(1L, 2L)
                    .expectComplete()
                    .verify(Duration.ofSeconds(20));

            context.stop();
            context.start();

            StepVerifier.create(checkout.issue("4711", "ann").then(checkout.redeem("4711")))
                    .expectNext("ann")
                    .expectComplete()
                    .verify(Duration.ofSeconds(20));
        }
    }

    @Test
    void aCallThatIsSubscribedToBeforeTheStartWaitsForIt() {
        try (Grapevine node = Grapevine.builder("early").bind("127.0.0.1:0").build()) {
            StepVerifier.create(new Checkout(node).nextOrderNumber())
                    .then(() -> node.start().block(Duration.ofSeconds(20)))
                    .expectNext(1L)
                    .expectComplete()
                    .verify(Duration.ofSeconds(20));
        }
    }

    @Test
    void aCallThatWaitsForTheStartFailsWithoutEffectIfTheNodeIsClosed() {
        Grapevine node = Grapevine.builder("never").build();

        StepVerifier.create(new Checkout(node).nextOrderNumber())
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
