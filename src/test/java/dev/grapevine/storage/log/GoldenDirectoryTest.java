package dev.grapevine.storage.log;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Opens {@link GoldenDirectory#FORMAT_1}.
 *
 * <p>A member of a simulated cluster wrote it in the first 13 minutes of the simulator's clock. Keys and names say
 * whether they were written before the snapshot or in the log after it. The second log holds two state transfers.
 */
class GoldenDirectoryTest {

    private static final List<String> PARTS = List.of("snapshot", "log");
    private static final Codec<String> TEXT = Codecs.utf8();
    private static final Duration DAY = Duration.ofDays(1);

    private final SimulatedCluster cluster = GoldenDirectory.newCluster();

    private Grapevine openAfter(Duration time) throws IOException {
        return GoldenDirectory.FORMAT_1.open(cluster, time);
    }

    @Test
    void mapsHaveTheirEntriesAndSiblingsAndNothingThatWasRemoved() throws IOException {
        Grapevine node = openAfter(Duration.ofMinutes(30));
        ReplicatedMap<String, String> prices =
                node.map("prices", TEXT, TEXT, MapOptions.<String>defaults().withConflicts(Conflicts.kept()));
        assertThat(prices.snapshot())
                .containsOnly(
                        entry("", ""),
                        entry("größe", "x".repeat(200)),
                        entry("snapshot-kept", "1"),
                        entry("snapshot-replaced", "new"),
                        entry("snapshot-concurrent", "winner"),
                        entry("log-kept", "1"),
                        entry("log-replaced", "new"),
                        entry("log-concurrent", "winner"),
                        entry("transferred", "1"),
                        entry("last", "1"));
        assertThat(node.map("transferred", TEXT).snapshot()).containsOnly(entry("k", "v"));
        for (String part : PARTS) {
            assertThat(prices.siblings(part + "-concurrent")).containsExactly("winner", "loser");
            assertThat(prices.siblings(part + "-replaced")).containsExactly("new");
            assertThat(node.map(part + "-emptied", TEXT).snapshot()).isEmpty();
        }
    }

    @Test
    void theOtherDataTypesHaveTheirValuesAndPresenceHasNone() throws IOException {
        Grapevine node = openAfter(Duration.ofMinutes(30));
        assertThat(node.set("tags", TEXT).snapshot()).containsOnly("snapshot-kept", "log-kept");
        assertThat(node.counter("visits").value()).isEqualTo(106);
        assertThat(node.counters("hits", TEXT, DAY).snapshot()).containsOnly(entry("snapshot", 7L), entry("log", 7L));
        assertThat(node.presence("online", TEXT, TEXT).snapshot()).isEmpty();
        for (String part : PARTS) {
            assertThat(node.flag(part + "-on").isEnabled()).isTrue();
            assertThat(node.flag(part + "-off").isEnabled()).isFalse();
            assertThat(node.register(part + "-leader", TEXT).siblings()).containsExactly("b", "a");
        }
    }

    @Test
    void entriesExpireAtTheirOriginalDeadlines() throws IOException {
        assertThat(sessionsAfter(Duration.ofMinutes(59)))
                .containsOnlyKeys("snapshot-hour", "log-hour", "snapshot-day", "log-day", "touched");
        assertThat(sessionsAfter(Duration.ofMinutes(61)))
                .containsOnlyKeys("log-hour", "snapshot-day", "log-day", "touched");
        assertThat(sessionsAfter(Duration.ofMinutes(63))).containsOnlyKeys("snapshot-day", "log-day", "touched");
        assertThat(sessionsAfter(DAY.plusMinutes(12))).containsOnly(entry("touched", "1"));
        assertThat(cluster.node(0).counters("hits", TEXT, DAY).snapshot()).isEmpty();
        assertThat(sessionsAfter(DAY.plusMinutes(13))).isEmpty();
    }

    private Map<String, String> sessionsAfter(Duration time) throws IOException {
        return openAfter(time)
                .map("sessions", TEXT, TEXT, MapOptions.<String>defaults().withTimeToLive(DAY))
                .snapshot();
    }

    /** The public API shows neither contexts nor tombstones. */
    @Test
    void theContextsCoverEveryOperationIncludingThoseOfEmptiedStores() throws IOException {
        assertThat(GoldenDirectory.FORMAT_1.stores())
                .map(stored -> stored.store().replace('\u0001', '*') + " "
                        + stored.state().context().runs().counters().values() + " " + stored.emptiedAt())
                .containsExactlyInAnyOrder(
                        "prices [8, 8, 5, 1] 0",
                        "transferred [1] 0",
                        "snapshot-emptied [2] 1577836805450",
                        "log-emptied [2] 1577836923439",
                        "*sessions [2, 2, 2] 0",
                        "*tags [2, 2, 2] 0",
                        "*visits [2, 3, 2] 0",
                        "*hits [2, 1, 1] 0",
                        "*snapshot-on [1] 0",
                        "*log-on [1] 0",
                        "*snapshot-off [1, 1] 1577836804550",
                        "*log-off [1, 1] 1577836922639",
                        "*snapshot-leader [1, 1] 0",
                        "*log-leader [1, 1] 0",
                        "*online [1, 1] 1577836874130");
    }
}
