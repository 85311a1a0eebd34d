package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@NullMarked
class GetLatestTest {

    private static final Duration LIMIT = ofSeconds(30);

    private SimulatedCluster cluster;

    private void start(SimulatedClusterBuilder builder) {
        cluster = builder.latency(ofMillis(5), Duration.ZERO).start();
        cluster.awaitMembership(LIMIT);
        cluster.advance(ofSeconds(5));
        put(0, "old");
    }

    private void start(int members) {
        start(SimulatedCluster.builder().members(members));
    }

    private ReplicatedMap<String, String> map(int member) {
        return cluster.node(member).map("m", Codecs.utf8()).withReadYourWrites();
    }

    private long put(int member, String value) {
        return millis(map(member).put("k", value));
    }

    private @Nullable String read(int member) {
        return cluster.await(map(member).getLatest("k"), LIMIT);
    }

    private long millis(Mono<?> call) {
        Duration start = cluster.time();
        return cluster.await(call.then(Mono.fromSupplier(cluster::time)), LIMIT)
                .minus(start)
                .toMillis();
    }

    /** Reads every 20 ms, and returns how long each read took. */
    private List<Long> readSteadily(int member, int reads) {
        List<Long> times = new ArrayList<>();
        while (times.size() < reads) {
            times.add(millis(map(member).getLatest("k")));
            cluster.advance(ofMillis(20));
        }
        return times;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void steadyReadsAreLocalEvenBesideSteadyWrites(int members) {
        start(members);
        Flux.interval(ofMillis(3), cluster.scheduler(0))
                .flatMap(tick -> map(0).put("k", "v" + tick))
                .subscribe();
        read(0);

        assertThat(readSteadily(0, 50)).containsOnly(0L);
        StepVerifier.create(map(0).getLatest("absent")).expectComplete().verify(LIMIT);
    }

    @Test
    void aSkippedMemberCatchesUpBeforeItAnswers() {
        start(3);
        read(1);
        Partition delay = cluster.partition(Set.of(0, 2), Set.of(1));
        put(0, "new");

        CompletableFuture<String> read = map(1).getLatest("k").toFuture();
        assertThat(map(1).get("k")).isEqualTo("old");
        delay.heal();
        cluster.advance(ofSeconds(1));

        assertThat(read).isCompletedWithValue("new");
    }

    @Test
    void aPausedMemberDelaysOneReadAndTheLeaseReturnsWithIt() {
        start(3);
        cluster.stall(2, ofSeconds(2));

        assertThat(millis(map(1).getLatest("k"))).isBetween(100L, 160L);
        assertThat(readSteadily(1, 50)).containsOnly(10L);
        readSteadily(1, 25);
        assertThat(readSteadily(1, 25)).containsOnly(0L);
    }

    @Test
    void aThirdMemberStandsInForAWriterBehindABrokenLink() {
        start(3);
        read(1);
        cluster.partition(Set.of(0), Set.of(1));

        for (int round = 0; round < 10; round++) {
            put(0, "v" + round);
            assertThat(read(1)).isEqualTo("v" + round);
        }
    }

    @Test
    void aMemberThatHasLeftReadsAndWritesTheLatestState() {
        start(3);
        read(2);
        cluster.await(cluster.node(2).leave(), LIMIT);
        cluster.faults().distantLink(2, ofMillis(20));

        for (int round = 0; round < 6; round++) {
            put(round % 2 * 2, "v" + round);
            assertThat(read(2 - round % 2 * 2)).isEqualTo("v" + round);
        }
    }

    @Test
    void aStartingMemberAnswersAfterItsInitialSync() {
        start(2);
        cluster.grow(3);

        assertThat(cluster.await(cluster.node(2).bind().then(map(2).getLatest("k")), LIMIT))
                .isEqualTo("old");
    }

    @Test
    void aReaderWithAHangingDiskDelaysFewWrites() {
        start(SimulatedCluster.builder().members(3).storage(SyncPolicy.ALWAYS));
        Flux.interval(ofMillis(20), cluster.scheduler(2))
                .flatMap(tick -> map(2).getLatest("k"))
                .subscribe();
        cluster.disk(2).stall(LIMIT);

        assertThat(IntStream.range(0, 50).filter(round -> put(0, "v" + round) > 100))
                .as("two misses, and the rest of its last lease")
                .containsExactly(0, 1, 2);
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReaderWithABadLinkPaysForItsOwnReads(boolean isLossy) {
        start(3);
        Flux.interval(ofMillis(50), cluster.scheduler(2))
                .subscribe(tick -> map(2).getLatest("k").onErrorComplete().subscribe());
        cluster.faults().lossyLink(2, isLossy ? 0.2 : 0).distantLink(2, ofMillis(isLossy ? 0 : 150));
        readSteadily(1, 200);

        int slow = 0;
        for (int round = 0; round < 100; round++) {
            slow += put(0, "v" + round) + millis(map(1).getLatest("k")) > 50 ? 1 : 0;
            assertThat(read(2)).isEqualTo("v" + round);
            cluster.advance(ofMillis(300));
        }

        assertThat(slow).as("slow rounds of 100").isLessThanOrEqualTo(isLossy ? 10 : 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aWriteOnAMemberThatIsCutOffFails(int members) {
        start(members);
        cluster.faults().isolate(0, Set.of());

        assertThatThrownBy(() -> put(0, "new"))
                .isInstanceOf(NotConfirmedException.class)
                .hasMessageContaining("was applied locally and will replicate, but was not confirmed");
    }

    @Test
    void aRemovalOnASkippedMemberRemovesTheValueThatItLacked() {
        start(3);
        Partition delay = cluster.partition(Set.of(0, 2), Set.of(1));
        put(0, "valid");

        CompletableFuture<Void> removal = map(1).remove("k").toFuture();
        delay.heal();
        cluster.advance(ofSeconds(1));

        assertThat(removal).isCompleted();
        assertThat(read(2)).isNull();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4})
    void noReadMissesACompletedWriteUnderPacketLoss(int members) {
        start(members);
        cluster.faults().lossyLink(0, 0.3);
        int checked = 0;

        for (int round = 0; round < 60; round++) {
            String value = "v" + round;
            Mono<String> written =
                    map(0).put("k", value).then(map(1).getLatest("k")).onErrorComplete(NotConfirmedException.class);
            String seen = cluster.await(written, LIMIT);
            assertThat(seen).isIn(value, null);
            checked += seen == null ? 0 : 1;
        }

        assertThat(checked).isGreaterThan(10);
    }

    @Test
    void aMinorityFailsBeforeAndAfterItNoticesThePartition() {
        start(3);
        cluster.partition(Set.of(0, 1), Set.of(2));
        put(0, "new");

        assertThatThrownBy(() -> read(2)).isInstanceOf(NotConfirmedException.class);
        cluster.advance(LIMIT);
        assertThatThrownBy(() -> read(2))
                .isInstanceOf(NotConfirmedException.class)
                .hasMessageContainingAll("Absent voters: ", "node-0", "node-1");
        assertThat(read(1)).isEqualTo("new");
    }
}
