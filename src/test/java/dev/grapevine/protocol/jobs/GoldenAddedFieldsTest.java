package dev.grapevine.protocol.jobs;

import static dev.grapevine.storage.log.GoldenDirectory.RELEASE_0_5;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.protocol.leases.Claim;
import dev.grapevine.protocol.step.Departures;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.log.GoldenDirectory;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Opens {@link GoldenDirectory#RELEASE_0_5}. */
@NullMarked
@Tag("ci")
class GoldenAddedFieldsTest {

    @Test
    void theDirectoryHasDeparturesAPlaceholderASealAndClaimsWithATimeout() throws IOException {
        assertThat(RELEASE_0_5.writes(JobFormat.STORE))
                .filteredOn(write -> JobFormat.kind(write.key()) == JobFormat.STATE)
                .satisfiesExactlyInAnyOrder(
                        write -> assertThat(JobFormat.state(write.value()).departures())
                                .isEqualTo(new Departures(6, 1_577_837_178_999L)),
                        write -> assertThat(JobFormat.placeholder(write.key(), JobFormat.state(write.value())))
                                .isNotNull());
        assertThat(RELEASE_0_5.writes(TypedValue.store("visits")))
                .map(write -> HexFormat.of().formatHex(write.value().toArray()))
                .contains("0400fe36e252546a90be" + "00".repeat(16));
        assertThat(RELEASE_0_5.writes("grapevine.leases"))
                .map(write -> Claim.decode(write.value()))
                .filteredOn(claim -> claim.timeout() == 9_500_000_000L && claim.expiry() > claim.timeout())
                .hasSize(271);
    }

    @Test
    void aSealedPartCountsAndInterruptedWorkResumes() throws IOException {
        SimulatedCluster cluster = GoldenDirectory.newCluster();
        Grapevine node = RELEASE_0_5.open(cluster, ofMinutes(5));
        List<String> jobs = new ArrayList<>();
        for (String queue : List.of("keyed", "interrupted")) {
            node.queue(queue, Codecs.utf8())
                    .work(job -> Mono.fromRunnable(() -> jobs.add(job.value() + " " + job.attempt())))
                    .subscribe();
        }
        List<Instant> runs = new ArrayList<>();
        node.leases(Replicas.all())
                .schedule(
                        "repeated",
                        Schedule.fixedRate(Duration.ofHours(1)),
                        TaskOptions.defaults().withMaxRepeats(2),
                        (lease, planned) -> Mono.fromRunnable(() -> runs.add(planned)))
                .subscribe();
        cluster.advance(ofMinutes(15));

        assertThat(node.counter("visits").value()).isEqualTo(117);
        assertThat(jobs).containsExactlyInAnyOrder("successor 1", "outlasts deploys 7");
        assertThat(runs).containsExactly(Instant.parse("2020-01-01T00:04:35Z"));
    }
}
