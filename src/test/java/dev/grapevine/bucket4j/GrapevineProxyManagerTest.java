package dev.grapevine.bucket4j;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.SimulatedCluster;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.proxy.AsyncProxyManager;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@NullMarked
class GrapevineProxyManagerTest {

    private static final BucketConfiguration LIMIT = BucketConfiguration.builder()
            .addLimit(limit -> limit.capacity(100).refillGreedy(100, ofDays(100)))
            .build();

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).start();
    private final Map<Integer, AsyncProxyManager<String>> managers = new HashMap<>();

    GrapevineProxyManagerTest() {
        cluster.onStart((index, node) ->
                managers.put(index, GrapevineProxyManager.builder(node).build().asAsync()));
        cluster.awaitMembership(ofSeconds(20));
        cluster.advance(ofSeconds(5));
    }

    /** Makes 600 simultaneous calls on three members. */
    private Long granted(int firstMember) {
        return cluster.await(
                Flux.range(0, 600)
                        .flatMap(
                                call -> Mono.fromFuture(managers.get(firstMember + call % 3)
                                        .getProxy("ann", () -> CompletableFuture.completedFuture(LIMIT))
                                        .tryConsume(1)),
                                600)
                        .filter(isGranted -> isGranted)
                        .count(),
                ofSeconds(1));
    }

    @Test
    void aLimitIsGrantedOnceAcrossMembersAndADeploy() {
        assertThat(granted(0)).isEqualTo(100);

        for (int old = 0; old < 3; old++) {
            cluster.grow(4 + old);
            cluster.advance(ofSeconds(5));
            cluster.stop(old);
            cluster.advance(ofSeconds(5));
        }

        assertThat(granted(3)).isZero();
    }

    @Test
    void aRemovedBucketIsFullOnEveryMember() {
        granted(0);

        cluster.await(Mono.fromFuture(managers.get(1).removeProxy("ann")), ofSeconds(1));

        assertThat(granted(0)).isEqualTo(100);
    }
}
