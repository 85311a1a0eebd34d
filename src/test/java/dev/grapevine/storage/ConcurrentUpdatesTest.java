package dev.grapevine.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

@NullMarked
class ConcurrentUpdatesTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    @Test
    void concurrentUpdatesShareSyncsAndCompleteOnDisk() {
        AtomicInteger syncs = new AtomicInteger();
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(1)
                .storage(SyncPolicy.ALWAYS)
                .observers(node -> new GrapevineObserver() {
                    @Override
                    public void storageSynced(long nanos) {
                        syncs.incrementAndGet();
                    }
                })
                .start();
        cluster.awaitMembership(LIMIT);
        ReplicatedMap<String, String> map = cluster.node(0).map("m", Codecs.utf8());

        cluster.await(
                Flux.range(0, 200)
                        .flatMap(i -> map.update("k", old -> old == null ? "x" : old + "x"))
                        .then(),
                LIMIT);
        cluster.faults().cutPower(0).restart(0);
        cluster.await(cluster.node(0).bind(), LIMIT);

        assertThat(syncs.get()).isBetween(1, 10);
        assertThat(cluster.node(0).map("m", Codecs.utf8()).get("k")).hasSize(200);
    }
}
