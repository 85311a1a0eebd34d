package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members whose wall clocks are wrong, and set right while they run. */
@Tag("ci")
class WrongClockTest {

    private static final Duration SECONDS = Duration.ofSeconds(5);

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int node) {
        return cluster.node(node).map("m", Codecs.utf8());
    }

    private static SimulatedCluster cluster(long seed, int size) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().seed(seed).members(size).start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        return cluster;
    }

    /** One key has one writer, whose last write is what all have to show. */
    @ParameterizedTest
    @CsvSource({"2,1,3600", "2,2,75", "2,3,-3600", "10,4,3600", "10,5,75", "10,6,-3600", "10,7,31536000"})
    @Tag("full")
    void nothingIsLostWhateverAClockShowsAndAllAgreeWithinSeconds(int size, long seed, long secondsAhead) {
        SimulatedCluster cluster = cluster(seed, size);
        Map<String, String> written = new HashMap<>();
        SplittableRandom random = new SplittableRandom(seed);
        cluster.faults().clock(0, Duration.ofSeconds(secondsAhead));
        for (int i = 0; i < 400; i++) {
            if (i == 200) {
                cluster.faults().clock(0, Duration.ZERO);
            }
            int writer = random.nextInt(3) == 0 ? 0 : random.nextInt(size);
            String key = "k" + writer + "." + random.nextInt(5);
            if (random.nextInt(4) == 0) {
                written.remove(key);
                map(cluster, writer).remove(key).subscribe();
            } else {
                written.put(key, "v" + i);
                map(cluster, writer).put(key, "v" + i).subscribe();
            }
            cluster.advance(Duration.ofMillis(10));
        }
        cluster.advance(SECONDS);
        for (int i = 0; i < size; i++) {
            assertThat(map(cluster, i).snapshot()).as("node %d", i).isEqualTo(written);
            assertThat(cluster.node(i).currentHealth().diverged()).isEmpty();
        }
    }

    @Test
    void aNewerWriteIsNotReplacedByThatOfAClockThatIsAhead() {
        SimulatedCluster cluster = cluster(8, 2);
        cluster.faults().clock(0, Duration.ofSeconds(75));
        map(cluster, 0).put("k", "old").subscribe();
        cluster.advance(Duration.ofSeconds(1));
        assertThat(cluster.node(1).currentHealth().clocksAhead())
                .extracting(member -> member.name())
                .containsExactly("node-0");
        map(cluster, 1).put("k", "new").subscribe();
        cluster.advance(Duration.ofSeconds(90));
        assertThat(map(cluster, 0).get("k")).isEqualTo("new");
        cluster.faults().clock(0, Duration.ZERO);
        cluster.advance(SECONDS);
        assertThat(cluster.node(1).currentHealth().clocksAhead()).isEmpty();
        assertThat(map(cluster, 1).get("k")).isEqualTo("new");
    }

    /** The member has a horizon, so it writes under a later epoch once its clock is set back. */
    @Test
    @Tag("full")
    void aRestartWithTheNextEpochKeepsItsWritesAndEndsTheEarlierPresence() {
        SimulatedCluster cluster = cluster(10, 2);
        for (int job = 0; job < 2400; job++) {
            ReplicatedMap<String, String> steps = cluster.node(0).map("job " + job, Codecs.utf8());
            steps.put("step", "1").then(steps.remove("step")).subscribe();
            cluster.advance(Duration.ofMillis(2));
        }
        cluster.advance(SECONDS);
        cluster.faults().clock(0, Duration.ofHours(-1));
        map(cluster, 0).putAll(Map.of("a", "v", "b", "v", "c", "v")).subscribe();
        users(cluster, 0).track("ann", "phone").subscribe();
        cluster.advance(SECONDS);
        long epoch = cluster.origin(0).epoch();

        cluster.crash(0);
        cluster.restart(0);
        map(cluster, 0).putAll(Map.of("d", "v", "e", "v", "f", "v")).subscribe();
        users(cluster, 0).track("bob", "phone").subscribe();
        cluster.advance(Duration.ofSeconds(70));

        assertThat(cluster.origin(0).epoch()).isEqualTo(epoch + 1);
        for (int node = 0; node < 2; node++) {
            assertThat(map(cluster, node).snapshot()).containsOnlyKeys("a", "b", "c", "d", "e", "f");
            assertThat(users(cluster, node).snapshot()).extracting(Present::key).containsExactly("bob");
        }
    }

    private static Presence<String, String> users(SimulatedCluster cluster, int node) {
        return cluster.node(node).presence("users", Codecs.utf8(), Codecs.utf8());
    }

    @Test
    void whoJoinsIsFilledWithWhatAClockThatWasAheadHasStamped() {
        SimulatedCluster cluster = cluster(9, 3);
        cluster.crash(2);
        cluster.faults().clock(0, Duration.ofHours(1));
        map(cluster, 0).put("boot", "now").subscribe();
        cluster.advance(Duration.ofSeconds(1));
        cluster.faults().clock(0, Duration.ZERO);
        for (int i = 0; i < 1000; i++) {
            map(cluster, 0).put("k" + i, "v").subscribe();
        }
        cluster.restart(2);
        cluster.advance(SECONDS);
        assertThat(map(cluster, 2).snapshot()).hasSize(1001);
    }
}
