package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Data types while their members stop, are replaced, and set their clocks. */
class DataTypeLivesTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final MapOptions<String> MINUTE =
            MapOptions.<String>defaults().withTimeToLive(Duration.ofMinutes(1));

    private static SimulatedCluster start(int members) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(members)
                .replay(Seeds.replay("DataTypeLivesTest", members))
                .start();
        cluster.awaitMembership(PATIENCE);
        return cluster;
    }

    private static ReplicatedMap<String, String> leases(Grapevine node) {
        return node.map("leases", Codecs.utf8(), Codecs.utf8(), MINUTE);
    }

    private static List<Mono<Void>> fill(Grapevine node) {
        return List.of(
                node.set("set", Codecs.utf8()).add("e"),
                node.flag("flag").enable(),
                node.counter("counter").add(1),
                node.register("register", Codecs.utf8()).set("v"),
                node.presence("presence", Codecs.utf8(), Codecs.utf8()).enter("k", "v"),
                leases(node).put("k", "v", Duration.ofHours(1)));
    }

    private static String shown(Grapevine node) {
        return node.set("set", Codecs.utf8()).snapshot() + " "
                + node.flag("flag").isEnabled() + " "
                + node.counter("counter").value() + " "
                + node.register("register", Codecs.utf8()).siblings() + " "
                + node.presence("presence", Codecs.utf8(), Codecs.utf8()).snapshot().stream()
                        .map(Present::key)
                        .toList()
                + " " + leases(node).snapshot();
    }

    @Test
    @Tag("full")
    void aMemberAloneKeepsAllTypesForItself() {
        SimulatedCluster cluster = start(1);
        fill(cluster.node(0)).forEach(Mono::subscribe);
        cluster.advance(Duration.ofSeconds(1));
        assertThat(shown(cluster.node(0))).isEqualTo("[e] true 1 [v] [k] {k=v}");
        cluster.advance(Duration.ofHours(1));
        assertThat(shown(cluster.node(0))).isEqualTo("[e] true 1 [v] [k] {}");
    }

    /** One after the other leaves and is replaced; what is shown outlives them all but for presences, which go with their members. */
    @Test
    void aRollingRestartKeepsAllButThePresencesOfThoseWhoLeft() {
        SimulatedCluster cluster = start(3);
        fill(cluster.node(0)).forEach(Mono::subscribe);
        cluster.advance(Duration.ofSeconds(1));
        for (int node = 0; node < 3; node++) {
            cluster.stop(node);
            cluster.advance(Duration.ofSeconds(2));
            cluster.restart(node);
            cluster.awaitMembership(PATIENCE);
            cluster.advance(Duration.ofSeconds(5));
        }
        for (int node = 0; node < 3; node++) {
            assertThat(shown(cluster.node(node))).isEqualTo("[e] true 1 [v] [] {k=v}");
        }
    }

    @Test
    void eachCallThatIsUnderWayWhenItsNodeStopsEndsAndWhatIsDoneIsHandedOver() {
        SimulatedCluster cluster = start(2);
        List<Object> ends = new ArrayList<>();
        long[] done = {0};
        for (int i = 0; i < 100; i++) {
            cluster.node(0).counter("counter").add(1).subscribe(nothing -> {}, ends::add, () -> {
                done[0]++;
                ends.add("done");
            });
            cluster.node(0)
                    .map("m", Codecs.utf8())
                    .update("k", value -> value == null ? "1" : value + "1")
                    .subscribe(nothing -> {}, ends::add, () -> ends.add("done"));
        }
        cluster.node(0).stop().subscribe();
        cluster.advance(PATIENCE);
        assertThat(ends).hasSize(200);
        assertThat(cluster.node(1).counter("counter").value()).isGreaterThanOrEqualTo(done[0]);
    }

    @ParameterizedTest
    @ValueSource(ints = {-3600, 3600})
    void aWrongClockHidesOnlyAtItsOwnMemberAndOnlyAsLongAsItIsWrong(int secondsAhead) {
        SimulatedCluster cluster = start(2);
        // Two members whose clocks have never agreed cannot tell which one is wrong.
        cluster.faults()
                .crash(0)
                .crash(1)
                .clock(0, Duration.ofSeconds(secondsAhead))
                .restart(0)
                .restart(1);
        leases(cluster.node(1)).put("k", "v", Duration.ofMinutes(10)).subscribe();
        cluster.advance(Duration.ofMinutes(2));
        assertThat(leases(cluster.node(0)).containsKey("k")).isEqualTo(secondsAhead < 0);
        assertThat(leases(cluster.node(1)).get("k")).isEqualTo("v");

        cluster.faults().clock(0, Duration.ZERO);
        cluster.advance(Duration.ofSeconds(5));
        assertThat(leases(cluster.node(0)).get("k")).isEqualTo("v");
        cluster.advance(Duration.ofMinutes(8));
        assertThat(leases(cluster.node(0)).size() + leases(cluster.node(1)).size())
                .isZero();
    }

    /** Of three values written at the same time one is over and removed; what then changes is not what the key shows. */
    @Test
    void aKeyOfWhichOneOfSeveralValuesIsOverCanBeUpdated() {
        SimulatedCluster cluster = start(3);
        Partition first = cluster.partition(Set.of(0), Set.of(1, 2));
        Partition second = cluster.partition(Set.of(1), Set.of(2));
        leases(cluster.node(0)).put("k", "short", Duration.ofSeconds(6)).subscribe();
        leases(cluster.node(1)).put("k", "a", Duration.ofHours(1)).subscribe();
        leases(cluster.node(2)).put("k", "b", Duration.ofHours(1)).subscribe();
        cluster.advance(Duration.ofSeconds(1));
        first.heal();
        second.heal();
        assertThat(cluster.runUntil(() -> leases(cluster.node(1)).siblings("k").size() == 3, Duration.ofSeconds(4)))
                .isTrue();
        cluster.advance(Duration.ofSeconds(20));
        assertThat(leases(cluster.node(1)).siblings("k")).hasSize(2);
        List<String> given = new ArrayList<>();
        leases(cluster.node(1)).update("k", value -> "c").subscribe(given::add);
        cluster.advance(Duration.ofSeconds(1));
        assertThat(given).containsExactly("c");
        assertThat(leases(cluster.node(0)).siblings("k")).containsExactly("c");
    }
}
