package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.PastWriters;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class OldClusterTest {

    @ParameterizedTest
    @EnumSource(names = {"MESH", "PARTIAL"})
    @Tag("full")
    void aStoreThatIsMostlyEmptyIsPrunedToo(OverlayMode mode, @TempDir Path backups) {
        SimulatedCluster cluster = OldCluster.start(
                mode.apply(SimulatedCluster.builder().members(mode.members(5))),
                new PastWriters(OldCluster.PRUNING_LIMIT).emptied("brief"));
        for (int member = 0; member < cluster.size(); member++) {
            var map = cluster.node(member).map("brief", Codecs.utf8());
            cluster.await(map.put("key", "value").then(map.remove("key")), Duration.ofSeconds(1));
            cluster.advance(Duration.ofSeconds(10));
        }

        for (int member = 0; member < cluster.size(); member++) {
            Path backup = backups.resolve("member-" + member);
            cluster.await(cluster.node(member).backup(backup), Duration.ofSeconds(1));
            assertThat(PastWriters.listedIn(backup).get("brief")).isBetween(4096, 4110);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyMemberInheritsTheEntriesAndThePastWriters(boolean hasStorage, @TempDir Path backups) {
        SimulatedClusterBuilder builder = SimulatedCluster.builder();
        SimulatedCluster cluster = OldCluster.start(
                hasStorage ? builder.storage(SyncPolicy.ALWAYS) : builder,
                new PastWriters(99).map("settings").counter("views"));

        for (int member = 0; member < cluster.size(); member++) {
            Grapevine node = cluster.node(member);
            Path backup = backups.resolve("member-" + member);
            cluster.await(node.backup(backup), Duration.ofSeconds(1));

            assertThat(node.currentStorage().isPresent()).isEqualTo(hasStorage);
            assertThat(node.map("settings", Codecs.utf8()).get(PastWriters.ENTRY))
                    .isEqualTo(PastWriters.ENTRY);
            assertThat(node.counter("views").value()).isEqualTo(100);
            assertThat(PastWriters.listedIn(backup).values()).hasSize(7).allMatch(writers -> writers >= 100);
        }
    }
}
