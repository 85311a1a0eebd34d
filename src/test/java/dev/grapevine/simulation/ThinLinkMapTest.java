package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;

/** Member 0 writes as much as the link of member 1 carries in 24 seconds or more. */
@NullMarked
@Tag("ci")
class ThinLinkMapTest {

    private static final String VALUE = "x".repeat(10_000);

    @Test
    void aRepairIsNotRepeatedWhileItsAnswerTricklesIn() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(5).seed(2).start();
        cluster.awaitMembership(ofSeconds(20));
        cluster.advance(ofSeconds(7));
        cluster.faults().thinLink(1, 32_000);
        Flux<Map.Entry<String, String>> entries = Flux.range(0, 20_000).map(i -> Map.entry("k" + i, "x".repeat(100)));
        cluster.await(cluster.node(0).map("m", Codecs.utf8()).putAll(entries), ofSeconds(60));

        cluster.advance(ofSeconds(200)); // the link carries the entries in about 110 s

        assertThat(cluster.node(1).map("m", Codecs.utf8()).size()).isEqualTo(20_000);
    }

    @ParameterizedTest
    @CsvSource({
        "2, 1, 125000, false",
        "3, 1, 125000, false",
        "2, 1, 125000, true",
        "2, 20, 125000, true",
        "3, 20, 1250000, true"
    })
    @Tag("full")
    void aMemberCatchesUpWithFewDuplicatesAndReceivesQuietTraffic(
            int members, int maps, int bytesPerSecond, boolean joins) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(members).seed(1).start();
        cluster.awaitMembership(ofSeconds(20));
        cluster.advance(ofSeconds(7));
        cluster.faults().thinLink(1, bytesPerSecond);
        if (joins) {
            cluster.stop(1);
        }
        cluster.advance(ofSeconds(5));
        Grapevine writer = cluster.node(0);
        int entries = 24 * bytesPerSecond / VALUE.length();
        cluster.await(
                Flux.range(0, entries)
                        .concatMap(
                                i -> writer.map("m" + i % maps, Codecs.utf8()).put("k" + i, VALUE))
                        .then(),
                ofSeconds(60));
        if (joins) {
            cluster.replace(1);
        }
        Grapevine slow = cluster.node(1);
        List<Duration> delays = new ArrayList<>();
        Consumer<String> arrived = sent -> delays.add(cluster.time().minus(Duration.parse(sent)));
        slow.topic("quiet", Codecs.utf8()).messages().subscribe(message -> arrived.accept(message.value()));
        slow.map("quiet", Codecs.utf8()).changes().subscribe(change -> arrived.accept(change.key()));
        Flux.interval(ofSeconds(1), ofMillis(500), cluster.scheduler())
                .take(40)
                .map(tick -> cluster.time().toString())
                .flatMap(now -> writer.topic("quiet", Codecs.utf8())
                        .publish(now)
                        .and(writer.map("quiet", Codecs.utf8()).put(now, "")))
                .subscribe();

        boolean isComplete = cluster.runUntil(
                () -> IntStream.range(0, maps)
                                .map(i -> slow.map("m" + i, Codecs.utf8()).size())
                                .sum()
                        == entries,
                ofSeconds(40));
        cluster.advance(ofSeconds(20));

        long sent = IntStream.range(0, members)
                .mapToLong(i -> cluster.bytesSent(i, 1))
                .sum();
        assertThat(isComplete).isTrue();
        assertThat(sent).isLessThan(entries * 15_000L);
        assertThat(delays).hasSize(80);
        assertThat(Collections.max(delays)).isLessThan(ofSeconds(12));
    }
}
