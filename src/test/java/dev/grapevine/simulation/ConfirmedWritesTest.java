package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Writes that wait until other members have them, and reads that wait until this one has theirs. */
@Tag("ci")
class ConfirmedWritesTest {

    private static final Duration LIMIT = Duration.ofSeconds(2);

    /** How a call ended, and when. */
    private static final class End {
        private final AtomicReference<Object> how = new AtomicReference<>();
        private Duration after = Duration.ZERO;

        static End of(SimulatedCluster cluster, Mono<Void> call) {
            End end = new End();
            Duration start = cluster.time();
            call.subscribe(nothing -> {}, end.how::set, () -> end.how.set("done"));
            cluster.runUntil(() -> end.how.get() != null, Duration.ofSeconds(10));
            end.after = cluster.time().minus(start);
            return end;
        }

        void isDoneWithin(Duration most) {
            assertThat(how.get()).isEqualTo("done");
            assertThat(after).isLessThanOrEqualTo(most);
        }

        NotConfirmedException isLate() {
            assertThat(how.get()).isInstanceOf(NotConfirmedException.class);
            assertThat(after).isBetween(LIMIT, LIMIT.plusMillis(300));
            return (NotConfirmedException) how.get();
        }
    }

    private static SimulatedCluster start(int members, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .expectedMembers(members)
                .seed(seed)
                .replay(Seeds.replay("ConfirmedWritesTest", seed))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        cluster.advance(Duration.ofSeconds(2));
        return cluster;
    }

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int node) {
        return cluster.node(node).map("flags", Codecs.utf8(), Codecs.utf8());
    }

    @Test
    void aMajorityConfirmsWithinTwoRoundTripsAndHoldsTheWriteThen() {
        for (int members : List.of(1, 2, 3, 10)) {
            SimulatedCluster cluster = start(members, 1);
            for (Replicas replicas : List.of(Replicas.to(1), Replicas.majority(), Replicas.all())) {
                String value = "of " + replicas;
                End.of(cluster, map(cluster, 0).put("dark", value, replicas, LIMIT))
                        .isDoneWithin(Duration.ofMillis(4));
                int holders = 0;
                for (int i = 0; i < members; i++) {
                    holders += value.equals(map(cluster, i).get("dark")) ? 1 : 0;
                }
                assertThat(holders).isGreaterThanOrEqualTo(replicas.of(members, members));
            }
            End.of(cluster, map(cluster, 0).remove("dark", Replicas.all(), LIMIT))
                    .isDoneWithin(Duration.ofMillis(4));
            assertThat(map(cluster, members - 1).get("dark")).isNull();
        }
    }

    @Test
    void whoIsCutOffIsToldWhoHasTheWriteWhichStandsAndSpreads() {
        SimulatedCluster cluster = start(5, 2);
        Partition split = cluster.partition(Set.of(0, 1), Set.of(2, 3, 4));
        NotConfirmedException error = End.of(cluster, map(cluster, 0).put("a", "1", Replicas.majority(), LIMIT))
                .isLate();
        assertThat(error.confirmed()).extracting(Member::origin).containsExactly(cluster.origin(1));
        assertThat(error.needed()).isEqualTo(3);
        assertThat(error)
                .hasMessageMatching(
                        "The write to map '\\w+' was applied locally and will replicate, but was not confirmed in time\\. Members required: 3; confirmed: 2 \\(this member, node-1\\)");

        End.of(cluster, map(cluster, 2).put("b", "2", Replicas.majority(), LIMIT))
                .isDoneWithin(Duration.ofMillis(4));
        cluster.advance(Duration.ofSeconds(60)); // each side has removed the other, and still is what it is
        End.of(cluster, map(cluster, 0).put("a", "3", Replicas.majority(), LIMIT))
                .isLate();
        End.of(cluster, map(cluster, 2).caughtUp(Replicas.majority(), LIMIT)).isDoneWithin(Duration.ofMillis(3));
        End.of(cluster, map(cluster, 1).caughtUp(Replicas.majority(), LIMIT)).isLate();

        split.heal();
        assertThat(cluster.runUntil(() -> "3".equals(map(cluster, 4).get("a")), Duration.ofSeconds(30)))
                .isTrue();
    }

    @Test
    void whatAMajorityHasConfirmedIsSeenByWhoeverCatchesUpWithOneLater() {
        Seeds.run("ConfirmedWritesTest", 5, seed -> {
            SimulatedCluster cluster = start(5, seed);
            cluster.faults().loss(0.2);
            int checked = 0;
            for (int i = 0; i < 30; i++) {
                int writer = (int) (seed + i) % 5;
                int reader = (writer + 1 + i % 4) % 5;
                if (End.of(cluster, map(cluster, writer).put("k" + i, "v", Replicas.majority(), LIMIT))
                                        .how
                                        .get()
                                == "done"
                        && End.of(cluster, map(cluster, reader).caughtUp(Replicas.majority(), LIMIT))
                                        .how
                                        .get()
                                == "done") {
                    assertThat(map(cluster, reader).get("k" + i)).isEqualTo("v");
                    checked++;
                }
            }
            assertThat(checked).as("seed %d", seed).isGreaterThan(20);
        });
    }

    @Test
    void manyWritesAtATimeAreConfirmedTogether() {
        SimulatedCluster cluster = start(3, 3);
        List<String> done = new ArrayList<>();
        for (int i = 0; i < 5_000; i++) {
            String key = "k" + i;
            map(cluster, 0)
                    .put(key, "v", Replicas.all(), LIMIT)
                    .subscribe(nothing -> {}, error -> {}, () -> done.add(key));
        }
        assertThat(cluster.runUntil(() -> done.size() == 5_000, Duration.ofMillis(500)))
                .isTrue();
    }

    @Test
    void whatNobodyCanTellIsRefused() {
        SimulatedCluster unknown = SimulatedCluster.builder().members(2).start();
        unknown.awaitMembership(Duration.ofSeconds(10));
        assertThat(End.of(unknown, map(unknown, 0).put("a", "1", Replicas.to(1), Duration.ZERO))
                        .how
                        .get())
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> Replicas.to(0)).isInstanceOf(IllegalArgumentException.class);

        SimulatedCluster large = SimulatedCluster.builder()
                .members(20)
                .expectedMembers(20)
                .settings(NodeSettings.defaults()
                        .withOverlay(overlay -> overlay.withMaxPeers(8).withViews(views -> views.withViews(4, 12))))
                .start();
        large.awaitMembership(Duration.ofSeconds(30));
        large.advance(Duration.ofSeconds(5));
        End.of(large, map(large, 0).put("a", "1", Replicas.to(3), LIMIT)).isDoneWithin(Duration.ofMillis(5));
        End.of(large, map(large, 0).put("a", "1", Replicas.majority(), LIMIT)).isDoneWithin(Duration.ofMillis(50));
    }

    @Test
    void aNodeThatStopsEndsWhatWaits() {
        SimulatedCluster cluster = start(3, 4);
        cluster.partition(Set.of(0), Set.of(1, 2));
        AtomicReference<Object> how = new AtomicReference<>();
        map(cluster, 0)
                .put("a", "1", Replicas.majority(), Duration.ofHours(1))
                .subscribe(nothing -> {}, how::set, () -> how.set("done"));
        cluster.advance(Duration.ofSeconds(1));
        cluster.stop(0);
        cluster.advance(Duration.ofSeconds(40));
        assertThat(how.get()).isInstanceOf(IllegalStateException.class);
    }
}
