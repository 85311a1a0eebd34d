package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

@NullMarked
class TouchWithDurationTest {

    private static final Duration TTL = ofSeconds(20);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).storage(SyncPolicy.ALWAYS).start();

    TouchWithDurationTest() {
        cluster.awaitMembership(TTL);
        cluster.advance(ofSeconds(5));
        await(map(0).put("k", "admin"));
    }

    private ReplicatedMap<String, String> map(int member) {
        return cluster.node(member)
                .map(
                        "m",
                        Codecs.utf8(),
                        Codecs.utf8(),
                        MapOptions.<String>defaults().withTimeToLive(TTL))
                .withReadYourWrites();
    }

    private <T> @Nullable T await(Mono<T> call) {
        return cluster.await(call, ofMinutes(1));
    }

    private void assertFor(int seconds, @Nullable String value) {
        for (int step = 0; step < seconds * 4; step++) {
            cluster.advance(ofMillis(250));
            assertThat(Arrays.asList(map(0).get("k"), map(1).get("k")))
                    .as("step %d", step)
                    .containsOnly(value);
        }
    }

    private void assertExpiresAfter(int seconds, String value) {
        assertFor(seconds - 1, value);
        cluster.advance(ofSeconds(1));
        assertFor(90, null);
    }

    @Test
    void laterTouchesAndUpdatesKeepTheNewDuration() {
        assertThat(await(map(1).touch("k", ofSeconds(60)))).isTrue();
        assertFor(55, "admin");
        await(map(0).touch("k"));
        assertFor(55, "admin");
        await(map(0).update("k", value -> value + "!"));

        assertExpiresAfter(60, "admin!");
        assertThat(await(map(1).touch("k", TTL))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aShortenedEntryNeverReturnsAndIsFreed(int writer) {
        await(map(writer).put("k", "admin", ofMinutes(60)));
        await(map(1 - writer).touch("k", ofSeconds(2)));

        assertExpiresAfter(2, "admin");
        assertThat(cluster.node(0).storeStats()).noneMatch(store -> store.name().equals("m"));
    }

    @Test
    void aConcurrentRemovalWins() {
        await(map(0).remove("k").and(map(1).touch("k", ofMinutes(60))));

        assertFor(30, null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "guest"})
    void aConcurrentWriteKeepsItsValueAndDuration(String value) {
        await(map(0).put("k", value, ofSeconds(5)).and(map(1).touch("k", ofMinutes(60))));

        assertExpiresAfter(5, value);
    }

    @Test
    void theLongestDurationSurvivesAFullRestart() {
        await(map(1).touch("k", ofMillis(TypedValue.LONGEST)));
        cluster.crash(0);
        cluster.crash(1);
        cluster.advance(ofMinutes(2));
        cluster.restart(0);
        cluster.restart(1);
        cluster.awaitMembership(TTL);

        assertFor(60, "admin");
    }

    @Test
    void aDurationBelowAMillisecondIsRefused() {
        for (Duration duration : List.of(ofSeconds(-1), Duration.ZERO, Duration.ofNanos(1))) {
            assertThatThrownBy(() -> await(map(0).touch("k", duration))).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 3", "1, 3", "0, 60", "1, 60"})
    void aNewDurationWinsOverAConcurrentPlainTouch(int member, int seconds) {
        await(map(0).touch("k", ofSeconds(40)));

        await(map(member).touch("k", ofSeconds(seconds)).and(map(1 - member).touch("k")));

        assertExpiresAfter(seconds, "admin");
    }
}
