package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

/** Links of 20 MB a second, over which one member writes as fast as its own calls complete. */
@Tag("ci")
class WritePressureTest {

    private static final long BYTES_PER_SECOND = 20_000_000;
    private static final int ENTRY_BYTES = 10_000;
    private static final int WRITES = 4_000;

    private long dropped;
    private boolean isDone;

    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(3)
            .seed(7)
            .encoding(false)
            .observers(node -> new GrapevineObserver() {
                @Override
                public void framesDropped(DropReason reason, Lane lane, long count) {
                    dropped += count;
                }
            })
            .start();

    private ReplicatedMap<String, String> map(int node) {
        return cluster.node(node).map("m", Codecs.utf8());
    }

    private void write(int callers) {
        String value = "v".repeat(ENTRY_BYTES);
        Flux.range(0, callers)
                .flatMap(caller -> Flux.range(0, WRITES / callers).flatMap(i -> map(0).put(caller + "/" + i, value)))
                .subscribe(nothing -> {}, cluster::broken, () -> isDone = true);
    }

    @Test
    void ofWritesWhoseCallersWaitForThemNoneIsDroppedAndNoKeyStandsStillAtTheOthers() {
        cluster.awaitMembership(Duration.ofSeconds(10));
        cluster.faults().bandwidth(BYTES_PER_SECOND);
        map(0).put("clock", "0").subscribe();
        cluster.advance(Duration.ofMillis(100));
        write(1);
        long oldest = 0;
        while (!isDone) {
            map(0).put("clock", String.valueOf(cluster.time().toMillis())).subscribe();
            cluster.advance(Duration.ofMillis(10));
            String shown = map(1).get("clock");
            assertThat(shown).isNotNull();
            long age = cluster.time().toMillis() - Long.parseLong(shown);
            oldest = shown.equals("0") ? oldest : Math.max(oldest, age);
        }
        assertThat(dropped).isZero();
        assertThat(oldest).as("what 256 entries take, and what is in flight").isLessThan(250);
    }

    @Test
    void severalSuchCallersLoseNothingEither() {
        cluster.awaitMembership(Duration.ofSeconds(10));
        cluster.faults().bandwidth(BYTES_PER_SECOND);
        write(4);
        assertThat(cluster.runUntil(() -> isDone, Duration.ofSeconds(10))).isTrue();
        cluster.advance(Duration.ofSeconds(1));
        assertThat(dropped).isZero();
        assertThat(map(2).snapshot()).hasSize(WRITES);
    }
}
