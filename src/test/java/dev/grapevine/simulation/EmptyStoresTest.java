package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedFlag;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** An empty store has the guarantees of any other. */
@Tag("ci")
class EmptyStoresTest extends StateScenario {

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void removalsOutliveRollingRestartsDuringAPartition(int seed) {
        start(4, seed);
        Grapevine first = cluster.node(0);
        await(Mono.when(
                first.flag("f").enable(),
                map(0).put("k", "v"),
                first.set("s", Codecs.utf8()).add("e"),
                first.register("r", Codecs.utf8()).set("v"),
                first.counter("c").add(5)));
        pass(2);
        cluster.partition(Set.of(3), Set.of(0, 1, 2));
        pass(20);
        await(Mono.when(
                first.flag("f").disable(),
                map(0).remove("k"),
                first.set("s", Codecs.utf8()).remove("e"),
                first.register("r", Codecs.utf8()).clear(),
                first.counter("c").reset()));
        pass(60);
        roll(0, 1, 2, 0, 1, 2);
        cluster.heal();
        pass(120);

        assertThat(atAll(cluster::node)).allSatisfy(node -> {
            assertThat(node.flag("f").isEnabled()).isFalse();
            assertThat(node.map("m", Codecs.utf8()).snapshot()).isEmpty();
            assertThat(node.set("s", Codecs.utf8()).snapshot()).isEmpty();
            assertThat(node.register("r", Codecs.utf8()).get()).isNull();
            assertThat(node.counter("c").value()).isZero();
        });
    }

    @Test
    @Tag("full")
    void aReadyReplacementHasEveryPageOfTheEmptyStores() {
        start(3, 1);
        cluster.stop(1);
        await(map(0).put("k", "v"));
        pass(2);
        cluster.partition(Set.of(2), Set.of(0, 1));
        pass(60);
        await(map(0).remove("k"));
        for (int i = 0; i < 10_000; i++) {
            ReplicatedFlag job = cluster.node(0).flag("job" + i);
            await(job.enable().then(job.disable()));
        }
        pass(15);
        cluster.faults().latency(Duration.ofMillis(40), Duration.ZERO).loss(0.1);
        cluster.restart(1);
        await(cluster.node(1).ready());
        cluster.crash(0);
        cluster.heal();
        pass(120);

        assertThat(map(1).snapshot()).isEmpty();
        assertThat(map(2).snapshot()).isEmpty();
    }

    @Test
    void anEmptiedMapConvergesAndConfirmsAfterRestarts() {
        start(3, 1);
        await(map(0).put("job", "running").then(map(0).remove("job")));
        pass(30);
        roll(1, 2);

        assertThat(outcome(map(0).awaitConverged(LIMIT))).isEqualTo("confirmed");
        assertThat(outcome(map(0).remove("job", Replicas.majority(), LIMIT))).isEqualTo("confirmed");
    }

    @Test
    void membersThatStopTogetherReportNeitherPresenceNorEmptyStores() {
        start(3, 1);
        for (int i = 0; i < 3; i++) {
            await(cluster.node(i)
                    .presence("users", Codecs.utf8(), Codecs.utf8())
                    .enter("u" + i, "web"));
            await(map(i).put("k" + i, "v").then(map(i).remove("k" + i)));
        }
        await(Mono.when(atAll(member -> cluster.node(member).stop())));

        assertThat(leftBehind).isEmpty();
    }
}
