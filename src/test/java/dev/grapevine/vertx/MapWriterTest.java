package dev.grapevine.vertx;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;

class MapWriterTest {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final MapWriter writer = new MapWriter();

    @Test
    void aStalledMemberDelaysOneWriteAndFailsNone() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(3).seed(1).start();
        cluster.awaitMembership(LIMIT);
        cluster.stall(2, Duration.ofSeconds(4));

        assertThat(timeToPut(cluster, "a")).isBetween(UpdateBarrier.TIMEOUT, Duration.ofMillis(3200));
        assertThat(timeToPut(cluster, "b")).isLessThan(Duration.ofMillis(200));
        assertThat(map(cluster, 1).snapshot()).containsOnlyKeys("a", "b");

        cluster.advance(Duration.ofSeconds(10));
        assertThat(timeToPut(cluster, "c")).isLessThan(Duration.ofMillis(100));
        cluster.stall(2, Duration.ofSeconds(1));
        assertThat(timeToPut(cluster, "d")).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void aWriteBeyondTheLimitIsRefusedUntilEarlierOnesComplete() {
        Sinks.Empty<Void> gate = Sinks.empty();
        IntStream.range(0, MapWriter.MAX_PENDING)
                .forEach(i -> writer.inOrder(i, gate.asMono()).subscribe());

        StepVerifier.create(writer.inOrder("k", Mono.just(1)))
                .verifyErrorSatisfies(error -> assertThat(error).hasMessageContaining("limit of 65536"));
        gate.emitEmpty(Sinks.EmitFailureHandler.FAIL_FAST);
        StepVerifier.create(writer.inOrder("k", Mono.just(1))).expectNext(1).verifyComplete();
    }

    private Duration timeToPut(SimulatedCluster cluster, String key) {
        Duration start = cluster.time();
        ReplicatedMap<String, String> map = map(cluster, 0);
        return cluster.await(
                map.put(key, "").then(writer.replicated(map)).then(Mono.fromSupplier(() -> cluster.time()
                        .minus(start))),
                LIMIT);
    }

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int node) {
        return cluster.node(node).map("m", Codecs.utf8());
    }
}
