package dev.grapevine.bucket4j;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.simulation.SimulatedCluster;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.TimeoutException;
import io.github.bucket4j.distributed.AsyncBucketProxy;
import io.github.bucket4j.distributed.proxy.AsyncProxyManager;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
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
    void aCrashKeepsTheBucketsAndTheTokensThatWereAdded() {
        for (int key = 0; key < 12; key++) {
            await(bucket(0, "user" + key, LIMIT).tryConsume(100));
            await(bucket(1, "user" + key, LIMIT).addTokens(30));
        }

        cluster.crash(0);

        for (int key = 0; key < 12; key++) {
            assertThat(await(bucket(2, "user" + key, LIMIT).getAvailableTokens()))
                    .isEqualTo(30);
        }
    }

    @Test
    void aBucketExpiresAMinuteAfterItHasRefilledUnlessItHasCredit() {
        await(bucket(0, "idle", perSecond(10)).tryConsume(1));
        await(bucket(0, "paid", perSecond(10)).forceAddTokens(500));

        cluster.advance(ofSeconds(65));

        assertThat(await(bucket(1, "idle", perSecond(50)).getAvailableTokens())).isEqualTo(50);
        assertThat(await(bucket(1, "paid", perSecond(50)).getAvailableTokens())).isEqualTo(510);
    }

    /** Bucket4j reads the real clock, which the simulator does not set, so here a correction moves the time ahead. */
    @Test
    void aBucketRefillsByTheCorrectedClockOfItsOwner() {
        await(bucket(0, "ann", LIMIT).tryConsume(100));

        for (int member = 0; member < 3; member++) {
            cluster.faults().clock(member, ofDays(-7).minusHours(1));
            await(bucket(0, "ann", LIMIT).tryConsume(1));
            cluster.faults().clock(member, Duration.ZERO);
            cluster.advance(ofSeconds(2));
        }

        assertThat(await(bucket(0, "ann", LIMIT).getAvailableTokens())).isBetween(4L, 6L);
    }

    @Test
    void theRequestTimeoutEndsCallsToAFrozenMember() {
        managers.put(
                0,
                GrapevineProxyManager.builder(cluster.node(0))
                        .requestTimeout(Duration.ofMillis(100))
                        .build()
                        .asAsync());
        cluster.stall(2, ofSeconds(3));
        List<CompletableFuture<Boolean>> calls = IntStream.range(0, 30)
                .mapToObj(key -> bucket(0, "user" + key, LIMIT).tryConsume(1))
                .toList();

        cluster.advance(Duration.ofMillis(101));

        assertThat(calls).allMatch(CompletableFuture::isDone).anyMatch(call -> !call.isCompletedExceptionally());
        assertThat(calls).anySatisfy(call -> assertThatThrownBy(call::join).hasCauseInstanceOf(TimeoutException.class));
    }

    private static BucketConfiguration perSecond(int permits) {
        return BucketConfiguration.builder()
                .addLimit(limit -> limit.capacity(permits).refillGreedy(permits, ofSeconds(1)))
                .build();
    }

    private AsyncBucketProxy bucket(int member, String key, BucketConfiguration limit) {
        return managers.get(member).getProxy(key, () -> CompletableFuture.completedFuture(limit));
    }

    private <T> @Nullable T await(CompletableFuture<T> call) {
        return cluster.await(Mono.fromFuture(call), ofSeconds(3));
    }

    @Test
    void aRemovedBucketIsFullOnEveryMember() {
        granted(0);

        cluster.await(Mono.fromFuture(managers.get(1).removeProxy("ann")), ofSeconds(1));

        assertThat(granted(0)).isEqualTo(100);
    }
}
