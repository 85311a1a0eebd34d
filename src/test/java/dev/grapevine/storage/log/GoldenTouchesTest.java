package dev.grapevine.storage.log;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.JobInfo;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;

/** Opens {@link GoldenDirectory#RELEASE_0_8}. Each entry of its map was put at 00:01, for an hour. */
@NullMarked
@Tag("ci")
class GoldenTouchesTest {

    private final SimulatedCluster cluster = GoldenDirectory.newCluster();

    private Grapevine openAtMinute(int minute) throws IOException {
        return GoldenDirectory.RELEASE_0_8.open(cluster, ofMinutes(minute));
    }

    private ReplicatedMap<String, String> mapAtMinute(int minute) throws IOException {
        MapOptions<String> options = MapOptions.<String>defaults().withTimeToLive(ofHours(1));
        return openAtMinute(minute).map("touched", Codecs.utf8(), Codecs.utf8(), options);
    }

    private void assertExpiresAt(Duration expiry, ReplicatedMap<String, String> map, String key) {
        cluster.advance(expiry.minusSeconds(1).minus(cluster.time()));
        assertThat(map.get(key)).isEqualTo("größe of " + key);
        cluster.advance(ofSeconds(2));
        assertThat(map.get(key)).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "untouched, 61",
        "lengthened, 130", // to 2 h, at 00:10
        "shortened, 30", // to 20 min, at 00:10
        "twice, 40", // to 5 h at 00:05, and to 30 min at 00:10
        "kept, 190", // to 3 h at 00:05, and without a duration at 00:10
        "concurrent, 50" // to 40 min at 00:10, and just after that without a duration, across a partition
    })
    void anEntryExpiresAsItsLastTouchHasSet(String key, int minute) throws IOException {
        assertExpiresAt(ofMinutes(minute), mapAtMinute(16), key);
    }

    @Test
    void aShortenedEntryStaysExpiredWithinItsOriginalTimeToLive() throws IOException {
        ReplicatedMap<String, String> map = mapAtMinute(55);

        assertThat(map.snapshot()).containsOnlyKeys("untouched", "lengthened", "kept");
        cluster.advance(ofMinutes(5));
        assertThat(map.snapshot()).containsOnlyKeys("untouched", "lengthened", "kept");
    }

    @Test
    void aTouchWithoutADurationKeepsTheStoredOne() throws IOException {
        ReplicatedMap<String, String> map = mapAtMinute(16);
        Duration touchedAt = cluster.time();

        assertThat(cluster.await(map.touch("shortened"), ofSeconds(1))).isTrue();

        assertExpiresAt(touchedAt.plusMinutes(20), map, "shortened");
    }

    @Test
    void jobsThatWereMadeDueRunAndTheOthersWait() throws IOException {
        Grapevine node = openAtMinute(16);
        List<String> runs = new ArrayList<>();
        for (String queue : List.of("advanced", "retrying")) {
            node.queue(queue, Codecs.utf8())
                    .work(job -> Mono.fromRunnable(() -> runs.add(job.value() + " " + job.attempt())))
                    .subscribe();
        }

        cluster.advance(ofMinutes(10));

        assertThat(runs).containsExactlyInAnyOrder("late 1", "advanced 2");
    }

    @Test
    void aRetryingJobKeepsItsRootCause() throws IOException {
        Mono<List<JobInfo>> retrying = openAtMinute(16).queueAdmin("retrying").jobs(JobInfo.State.RETRYING);
        String error = "IllegalStateException: " + "x".repeat(60) + "...; caused by IOException: disk full";

        assertThat(cluster.await(retrying, ofMinutes(1)))
                .extracting(JobInfo::id, JobInfo::time, JobInfo::error)
                .containsExactly(tuple("cause", Instant.parse("2020-01-01T05:03:11.238Z"), error));
    }
}
