package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;

/** The concurrent state transfers of many maps must not overflow the outbox that they share. */
@NullMarked
@Tag("full")
class ManyMapsSyncTest {

    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Bytes VALUE = Bytes.wrap(new byte[10_000]);
    private static final int ENTRIES = 150;

    @ParameterizedTest
    @CsvSource({"24, 1", "240, 5"})
    void aNewMemberSyncsManyLargeMapsWithoutStalling(int maps, int seconds) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(2).seed(1).encoding(false).start();
        cluster.awaitMembership(LIMIT);
        cluster.stop(1);
        cluster.advance(Duration.ofSeconds(5));
        for (int i = 0; i < maps; i++) {
            cluster.await(
                    map(cluster, 0, i).putAll(Flux.range(0, ENTRIES).map(key -> Map.entry("k" + key, VALUE))), LIMIT);
        }

        cluster.restart(1);
        Duration start = cluster.time();
        cluster.await(cluster.node(1).ready(), LIMIT);

        assertThat(cluster.time().minus(start)).isLessThan(Duration.ofSeconds(seconds));
        assertThat(IntStream.range(0, maps).map(i -> map(cluster, 1, i).size())).containsOnly(ENTRIES);
    }

    private static ReplicatedMap<String, Bytes> map(SimulatedCluster cluster, int node, int number) {
        return cluster.node(node).map("m" + number, Codecs.bytes());
    }
}
