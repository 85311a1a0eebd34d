package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The writes of a key that one thread subscribes to take effect in that order. */
@NullMarked
class WriteOrderTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).start();
    private final ReplicatedMap<String, String> map = cluster.node(0).map("m", Codecs.utf8());

    @BeforeEach
    void awaitReady() {
        cluster.awaitMembership(LIMIT);
        cluster.await(cluster.node(0).ready(), LIMIT);
    }

    @Test
    void aPutFollowsABulkWriteThatExceedsItsWindow() {
        Map<String, String> bulk = new LinkedHashMap<>();
        for (int i = 1; i <= 1500; i++) {
            bulk.put("k" + i, "old");
        }

        cluster.await(Mono.when(map.putAll(bulk), map.put("k1500", "new")), LIMIT);
        assertThat(map.get("k1500")).isEqualTo("new");

        cluster.await(Mono.when(map.removeAll(bulk.keySet()), map.put("k1500", "newer")), LIMIT);
        assertThat(map.snapshot()).isEqualTo(Map.of("k1500", "newer"));
    }

    @Test
    void anUpdateDoesNotFailOnTheValueThatAnEarlierPutReplaces() {
        cluster.await(Mono.when(map.put("k", "a"), map.update("k", value -> value.concat("b"))), LIMIT);

        assertThat(map.get("k")).isEqualTo("ab");
    }

    @Test
    void concurrentCallsOfAllKindsActLikeSequentialOnes() {
        Map<String, String> model = new HashMap<>();
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            List<Mono<?>> calls = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                calls.add(write(random.nextInt(8), "k" + random.nextInt(3), seed + "." + i, model));
            }

            cluster.await(Mono.when(calls), LIMIT);

            assertThat(map.snapshot()).as("seed %d", seed).isEqualTo(model);
        }
    }

    @Test
    @Tag("ci")
    void aBurstOfUpdatesIsNotRefusedByTheLimitOfWritesInFlight() {
        String value = "x".repeat(200 << 10);

        cluster.await(
                Flux.range(0, 400)
                        .flatMap(i -> map.update("k" + i, old -> value), 400)
                        .then(),
                LIMIT);

        assertThat(map.size()).isEqualTo(400);
    }

    /** Applies a write to the model, and returns the same write of the map. */
    private Mono<?> write(int kind, String key, String value, Map<String, String> model) {
        return switch (kind) {
            case 0 -> {
                model.put(key, value);
                yield map.put(key, value);
            }
            case 1 -> {
                model.remove(key);
                yield map.remove(key);
            }
            case 2 -> {
                model.put(key, value);
                yield map.put(key, value, Replicas.all(), LIMIT);
            }
            case 3 -> {
                yield map.putIfAbsent(key, value)
                        .doOnNext(assertThat(model.putIfAbsent(key, value) == null)::isEqualTo);
            }
            case 4 -> {
                model.putAll(Map.of(key, value, "other", value));
                yield map.putAll(Map.of(key, value, "other", value));
            }
            case 5 -> {
                model.keySet().removeAll(List.of(key, "k0"));
                yield map.removeAll(List.of(key, "k0"));
            }
            default -> {
                UnaryOperator<@Nullable String> append = old -> old + "+" + value;
                model.put(key, append.apply(model.get(key)));
                yield map.update(key, append);
            }
        };
    }
}
