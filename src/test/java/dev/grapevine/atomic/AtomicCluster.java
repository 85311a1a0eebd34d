package dev.grapevine.atomic;

import dev.grapevine.codec.JsonCodec;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A simulated cluster whose members have opened one atomic map of numbers. */
@NullMarked
record AtomicCluster(SimulatedCluster cluster, Replicas rule) {

    static final String NAME = "numbers";

    static AtomicCluster of(int members) {
        return start(SimulatedCluster.builder().members(members).expectedMembers(members), Replicas.majority());
    }

    static AtomicCluster start(SimulatedClusterBuilder builder, Replicas rule) {
        SimulatedCluster cluster = builder.start();
        cluster.onStart((member, node) -> node.atomicMap(NAME, JsonCodec.of(Long.class), rule));
        cluster.awaitMembership(Duration.ofSeconds(20));
        cluster.advance(Duration.ofSeconds(10));
        return new AtomicCluster(cluster, rule);
    }

    AtomicMap<String, Long> map(int member) {
        return cluster.node(member).atomicMap(NAME, JsonCodec.of(Long.class), rule);
    }

    Mono<Long> increment(int member, String key) {
        return map(member).update(key, last -> last == null ? 1 : last + 1);
    }

    <T> @Nullable T await(Mono<T> call) {
        return cluster.await(call, Duration.ofSeconds(30));
    }

    void advanceSeconds(long seconds) {
        cluster.advance(Duration.ofSeconds(seconds));
    }

    void isolate(int member) {
        Set<Integer> others = IntStream.range(0, cluster.size())
                .filter(other -> other != member)
                .boxed()
                .collect(Collectors.toSet());
        cluster.partition(Set.of(member), others);
    }

    long storedKeys(int member) {
        return cluster.node(member).storeStats().stream()
                .filter(stats -> stats.name().equals(NAME))
                .mapToLong(StoreStats::entries)
                .sum();
    }
}
