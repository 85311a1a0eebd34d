package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** A volume returns after more stores were emptied than the default capacity for tombstones holds. */
@Tag("full")
class OldVolumeTest {

    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(3)
            .storage(SyncPolicy.EVERY_SECOND)
            .encoding(false)
            .seed(1)
            .start();

    private final List<String> worked = new ArrayList<>();

    @Test
    void itBringsBackNoDataOfAnyTypeAfterADeployAndAFullRestart() {
        cluster.awaitMembership(Duration.ofSeconds(20));
        Grapevine first = cluster.node(0);
        await(first.flag("flag").enable());
        await(first.set("set", Codecs.utf8()).add("a"));
        await(first.register("register", Codecs.utf8()).set("a"));
        await(first.counter("counter").add(1));
        await(first.queue("queue", Codecs.utf8()).enqueue("a"));
        await(map(0, "map").put("k", "a"));
        pass(5);
        cluster.stop(2);
        pass(60);
        await(first.flag("flag").disable());
        await(first.set("set", Codecs.utf8()).remove("a"));
        await(first.register("register", Codecs.utf8()).clear());
        await(first.counter("counter").reset());
        await(map(0, "map").remove("k"));
        work(0);
        pass(120);

        churn();
        await(map(1, "map").put("new", "b"));
        for (int member = 0; member < 2; member++) {
            cluster.stop(member);
            pass(15);
            cluster.replace(member);
            await(cluster.node(member).ready());
        }
        cluster.stop(0);
        cluster.stop(1);
        pass(30);
        for (int member = 0; member < 3; member++) {
            cluster.restart(member);
            work(member);
            await(cluster.node(member).ready());
            assertThat(cluster.node(member).flag("flag").isEnabled()).isFalse();
        }
        pass(60);

        assertThat(worked).containsExactly("a");
        assertThat(IntStream.range(0, 3)).allSatisfy(member -> {
            Grapevine node = cluster.node(member);
            assertThat(node.flag("flag").isEnabled()).isFalse();
            assertThat(node.set("set", Codecs.utf8()).size()).isZero();
            assertThat(node.register("register", Codecs.utf8()).siblings()).isEmpty();
            assertThat(node.counter("counter").value()).isZero();
            assertThat(map(member, "map").snapshot()).isEqualTo(Map.of("new", "b"));
        });
    }

    private void churn() {
        for (int job = 0; job < 35_000; job++) {
            ReplicatedMap<String, String> progress = map(job % 2, "job " + job);
            await(progress.put("state", "running").then(progress.remove("state")));
            if (job % 200 == 0) {
                pass(2);
            }
        }
    }

    private void work(int member) {
        cluster.node(member)
                .queue("queue", Codecs.utf8())
                .work(job -> Mono.fromRunnable(() -> worked.add(job.value())))
                .subscribe();
    }

    private ReplicatedMap<String, String> map(int member, String name) {
        return cluster.node(member).map(name, Codecs.utf8());
    }

    private void await(Mono<?> call) {
        cluster.await(call, Duration.ofMinutes(1));
    }

    private void pass(long seconds) {
        cluster.advance(Duration.ofSeconds(seconds));
    }
}
