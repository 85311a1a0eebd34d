package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Whether all agree, who lacks how much, and for how long. */
class ConvergenceTest {

    private static final String MAP = "flags";
    private final List<Duration> lags = new ArrayList<>();

    private SimulatedCluster start(int members, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .clockSkew(Duration.ZERO)
                .observers(node -> new GrapevineObserver() {
                    @Override
                    public void writesApplied(String map, int count, Duration lag) {
                        lags.add(lag);
                    }
                })
                .replay(Seeds.replay("ConvergenceTest", seed))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        return cluster;
    }

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int node) {
        return cluster.node(node).map(MAP, Codecs.utf8(), Codecs.utf8());
    }

    private static Object end(SimulatedCluster cluster, Mono<Void> call) {
        AtomicReference<Object> end = new AtomicReference<>();
        call.subscribe(nothing -> {}, end::set, () -> end.set("done"));
        cluster.runUntil(() -> end.get() != null, Duration.ofSeconds(30));
        return end.get();
    }

    @Test
    void whoeverWaitsForAgreementFindsThatAllHoldWhatAnyHeld() {
        Seeds.run("ConvergenceTest", 5, seed -> {
            SimulatedCluster cluster = start(5, seed);
            cluster.faults().loss(0.2);
            for (int i = 0; i < 100; i++) {
                map(cluster, i % 5).put("k" + i, "v").subscribe();
            }
            cluster.advance(Duration.ofMillis(1));
            assertThat(end(cluster, map(cluster, 3).awaitConverged(Duration.ofSeconds(20))))
                    .isEqualTo("done");
            for (int i = 0; i < 5; i++) {
                assertThat(map(cluster, i).snapshot())
                        .as("seed %d, node %d", seed, i)
                        .hasSize(100);
            }
        });
    }

    @Test
    void whereOneCannotBeReachedItIsNamedAsTheOneThatIsMissing() {
        SimulatedCluster cluster = start(3, 1);
        cluster.partition(Set.of(2), Set.of(0, 1));
        map(cluster, 0).put("k", "v").subscribe();
        assertThat(end(cluster, map(cluster, 0).awaitConverged(Duration.ofSeconds(2))))
                .isInstanceOfSatisfying(NotConfirmedException.class, error -> assertThat(error.confirmed())
                        .extracting(member -> member.name())
                        .containsExactly("node-1"));
    }

    @Test
    void comparisonsTellHowMuchIsMissingSinceWhenAndThatNothingIsAnyMore() {
        SimulatedCluster cluster = start(2, 2);
        List<Comparison> seen = new ArrayList<>();
        cluster.node(1).comparisons().subscribe(seen::add);
        map(cluster, 0).put("k", "v").subscribe();
        assertThat(cluster.runUntil(() -> latest(seen).equalAt() != null, Duration.ofSeconds(30)))
                .isTrue();
        assertThat(lags).isNotEmpty().allSatisfy(lag -> assertThat(lag).isLessThan(Duration.ofMillis(5)));

        Partition cut = cluster.partition(Set.of(0), Set.of(1));
        Instant from = Instant.ofEpochMilli(cluster.origin(0).epoch()).plus(cluster.time());
        for (int i = 0; i < 300; i++) {
            map(cluster, 0).put("cut" + i, "v").subscribe();
            cluster.advance(
                    Duration.ofMillis(1)); // or they went together, and none would be missing when the cut heals
        }
        cluster.advance(Duration.ofSeconds(2));
        cut.heal();
        seen.clear();
        lags.clear();
        assertThat(cluster.runUntil(() -> map(cluster, 1).snapshot().size() == 301, Duration.ofSeconds(60)))
                .isTrue();
        cluster.advance(Duration.ofSeconds(40));
        assertThat(seen).anySatisfy(comparison -> {
            assertThat(comparison.missingHere()).isPositive();
            assertThat(comparison.differsSince()).isAfterOrEqualTo(from.minusSeconds(1));
        });
        assertThat(latest(seen))
                .returns(0L, Comparison::missingHere)
                .returns(0L, Comparison::missingThere)
                .returns(null, Comparison::differsSince);
        assertThat(cluster.node(1).latestComparisons()).containsExactly(latest(seen));
        assertThat(lags)
                .as("what waited for the cut to heal")
                .anyMatch(lag -> lag.compareTo(Duration.ofSeconds(1)) > 0);
    }

    @Test
    @Tag("ci")
    void whileMuchIsWrittenWhatIsOnItsWayIsNoOldDifference() {
        SimulatedCluster cluster = start(3, 3);
        List<Comparison> seen = new ArrayList<>();
        cluster.node(1).comparisons().subscribe(seen::add);
        for (int i = 0; i < 6_000; i++) {
            map(cluster, i % 3).put("k" + i % 100, "v" + i).subscribe();
            cluster.advance(Duration.ofMillis(10));
        }
        assertThat(seen).hasSizeGreaterThan(5).allSatisfy(comparison -> assertThat(
                        comparison.differsSince() == null
                                ? Duration.ZERO
                                : Duration.between(comparison.differsSince(), comparison.at()))
                .isLessThan(Duration.ofSeconds(1)));
    }

    private static Comparison latest(List<Comparison> seen) {
        return seen.isEmpty()
                ? new Comparison(
                        MAP,
                        new dev.grapevine.membership.Origin(new dev.grapevine.membership.MemberId(1, 1), 1),
                        Instant.EPOCH,
                        0,
                        0,
                        null,
                        null)
                : seen.get(seen.size() - 1);
    }
}
