package dev.grapevine.storage.log;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;

/** Opens {@link GoldenDirectory#RELEASE_0_9}. Each key was first written at 00:01. */
@NullMarked
@Tag("ci")
class GoldenAtomicMapsTest {

    private final SimulatedCluster cluster = GoldenDirectory.newCluster();

    private AtomicMap<String, String> open(String name, AtomicMapOptions options) throws IOException {
        AtomicMap<String, String> map = GoldenDirectory.RELEASE_0_9
                .open(cluster, ofMinutes(16))
                .atomicMap(name, Codecs.utf8(), Replicas.all(), options);
        // Calls wait for the absent members, which may have newer values.
        cluster.advance(ofMinutes(2));
        return map;
    }

    private AtomicMap<String, String> openTimed() throws IOException {
        return open("timed", AtomicMapOptions.defaults().withTimeToLive(ofHours(1)));
    }

    private <T> @Nullable T await(Mono<T> call) {
        return cluster.await(call, ofSeconds(1));
    }

    @ParameterizedTest
    @CsvSource({
        "kept, größe of kept",
        "empty, ''",
        "replaced, second",
        "contended, 12", // by three members at once, which leaves receipts
        "interrupted, größe of interrupted", // beside the promise of a round that never proposed
        "removed,", // at 00:14:55, and not yet purged
        "purged,",
        "returned, again" // put again after its purge
    })
    void aKeyHasItsLastValueAndCanBeUpdated(String key, @Nullable String value) throws IOException {
        AtomicMap<String, String> map = open("plain", AtomicMapOptions.defaults());

        assertThat(await(map.get(key))).isEqualTo(value);
        assertThat(await(map.compareAndSet(key, value, "new"))).isTrue();
        assertThat(await(map.get(key))).isEqualTo("new");
    }

    @Test
    void theDirectoryHoldsARemovalAndAnOpenPromiseButNoPurgedKey() throws IOException {
        Map<String, Long> entries = GoldenDirectory.RELEASE_0_9.writes("\u0001plain").stream()
                .collect(groupingBy(write -> Codecs.utf8().decode(write.key()), counting()));

        assertThat(entries)
                .containsEntry("kept", 2L)
                .containsEntry("removed", 2L)
                .containsEntry("interrupted", 3L)
                .doesNotContainKey("purged");
    }

    @ParameterizedTest
    @CsvSource({
        "default, größe of default, 61",
        "own, größe of own, 31",
        "updated, größe of updated!, 61", // at 00:10, without a time to live
        "renewed, größe of renewed!, 130" // at 00:10, for 2 h
    })
    void aKeyExpiresAtItsStoredTime(String key, String value, int minute) throws IOException {
        AtomicMap<String, String> map = openTimed();

        cluster.advance(ofMinutes(minute).minusSeconds(1).minus(cluster.time()));
        assertThat(await(map.get(key))).isEqualTo(value);
        cluster.advance(ofSeconds(2));
        assertThat(await(map.get(key))).isNull();
    }

    @Test
    void aKeyThatExpiredBeforeTheCopyIsAbsent() throws IOException {
        assertThat(await(openTimed().get("expired"))).isNull();
    }
}
