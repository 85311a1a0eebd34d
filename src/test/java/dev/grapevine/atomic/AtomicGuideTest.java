package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Runs the recipes of from-redis.md with callers that race on three members, one of which pauses. */
@NullMarked
@Tag("ci")
class RedisRecipesTest {

    private static final int CALLERS = 30;

    private record Recipes(Leases leases, ReplicatedMap<String, String> values) {
        static final Replicas RULE = Replicas.majority();
        static final Duration WAIT = Duration.ofSeconds(5);

        <T> Mono<T> exclusively(String key, Function<String, Mono<T>> work) {
            return leases.run(values.name() + "/" + key, WAIT, lease -> values.caughtUp(RULE, WAIT)
                    .then(Mono.defer(() -> work.apply(values.get(key)))));
        }

        Mono<Boolean> redeem(String key, String code) {
            return exclusively(
                    key,
                    stored ->
                            code.equals(stored) ? values.remove(key, RULE, WAIT).thenReturn(true) : Mono.just(false));
        }

        Mono<String> claim(String key, String orderId) {
            return exclusively(key, stored -> {
                String first = stored == null ? orderId : stored;
                return values.put(key, first, RULE, WAIT).thenReturn(first);
            });
        }

        Mono<Long> increment(String key) {
            return exclusively(key, stored -> {
                long next = stored == null ? 1 : Long.parseLong(stored) + 1;
                return values.put(key, Long.toString(next), RULE, WAIT).thenReturn(next);
            });
        }
    }

    private static <T> List<T> race(long seed, BiFunction<Recipes, Integer, Mono<T>> call) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(3)
                .expectedMembers(3)
                .seed(seed)
                .start();
        cluster.awaitMembership(ofSeconds(30));
        cluster.advance(ofSeconds(5));
        List<Recipes> members = IntStream.range(0, 3)
                .mapToObj(cluster::node)
                .map(node -> new Recipes(node.leases(Recipes.RULE), node.map("values", Codecs.utf8())))
                .toList();
        cluster.await(members.get(0).values.put("ann", "4711", Recipes.RULE, Recipes.WAIT), ofSeconds(5));
        cluster.scheduler()
                .schedule(() -> cluster.stall((int) (seed % 3), ofMillis(600)), seed % 40, TimeUnit.MILLISECONDS);
        return cluster.await(
                Flux.range(0, CALLERS)
                        .flatMap(caller -> call.apply(members.get(caller % 3), caller))
                        .collectList(),
                ofSeconds(30));
    }

    @Test
    void aCodeIsRedeemedOnce() {
        Seeds.run("RedisRecipesTest", 40, seed -> assertThat(
                        race(seed, (recipes, caller) -> recipes.redeem("ann", "4711")))
                .hasSize(CALLERS)
                .containsOnlyOnce(true));
    }

    @Test
    void allCallersOfAnIdempotencyKeyGetTheSameValue() {
        Seeds.run("RedisRecipesTest", 40, seed -> {
            List<String> orders = race(seed, (recipes, caller) -> recipes.claim("request", "order-" + caller));
            assertThat(orders).hasSize(CALLERS).containsOnly(orders.get(0));
        });
    }

    @Test
    void aCounterGivesEachNumberOnce() {
        Seeds.run("RedisRecipesTest", 40, seed -> assertThat(
                        race(seed, (recipes, caller) -> recipes.increment("invoice")))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, CALLERS).boxed().toList()));
    }

    @Test
    void theManualPrintsTheseRecipes() throws IOException {
        String source = Files.readString(Path.of("src/test/java/dev/grapevine/simulation/RedisRecipesTest.java"));
        String page = Files.readString(Path.of("docs/operations/from-redis.md"));

        assertThat(Pattern.compile("(?s)```java(.*?)```")
                        .matcher(page.substring(page.indexOf("## Atomic operations")))
                        .results())
                .hasSize(4)
                .allSatisfy(block -> assertThat(source).containsIgnoringWhitespaces(block.group(1)));
    }
}
