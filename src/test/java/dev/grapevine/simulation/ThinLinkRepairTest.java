package dev.grapevine.simulation;

import static dev.grapevine.simulation.FlowScenario.KIB;
import static dev.grapevine.simulation.FlowScenario.burst;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.FlowScenario.Reader;
import dev.grapevine.topic.SubscriberOptions;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** Member 0 publishes, and member 1 subscribes behind a link of 10 Mbit/s. */
@Tag("ci")
class ThinLinkRepairTest {

    private final FlowScenario s = new FlowScenario(SimulatedCluster.builder().members(3));

    @ParameterizedTest
    @CsvSource({"10000, 1, false", "10000, 20, false", "200000, 20, false", "10000, 20, true", "200000, 1, true"})
    void aMemberCatchesUpWithFewDuplicates(int bytes, int topics, boolean losesConnections) {
        // What a connection loses in flight can be repaired only while it is within the 16 MiB of retention.
        int total = losesConnections ? 16_000_000 : 20_000_000;
        List<Reader> readers = feed(bytes, topics, total);
        for (int i = 0; losesConnections && i < 2; i++) {
            s.pass(7);
            s.cluster.faults().forgetConnections(1);
        }

        readers.forEach(reader -> reader.assertReceives(total / bytes / topics));
        s.pass(30);

        assertThat(s.cluster.bytesSent(0, 1)).isLessThan(losesConnections ? 24_000_000 : 22_000_000);
    }

    @ParameterizedTest
    @CsvSource({"10000, 1", "10000, 10", "200000, 1", "200000, 10", "2000000, 1"})
    @Tag("full")
    void aMemberThatCannotCatchUpKeepsReceivingAndGetsExactGaps(int bytes, int topics) {
        List<Reader> readers = feed(bytes, topics, 120_000_000);
        int each = 120_000_000 / bytes / topics;

        for (Reader reader : readers) {
            reader.assertAccountsFor(each);
            assertThat(reader.received).isGreaterThan(each / 3);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 200_000})
    void aPatternWithBackpressureLosesNothing(int bytes) {
        Reader reader = s.cluster
                .node(1)
                .matching("*", Codecs.bytes())
                .with(SubscriberOptions.defaults().withBackpressure(Duration.ofMinutes(1)))
                .deliveries()
                .subscribeWith(s.new Reader());
        reader.resume(0);
        s.read(s.topic(2), 0);
        s.cluster.faults().thinLink(1, 1_250_000);
        s.pass(1);

        Duration took = s.time(s.topic(0).publishAll(burst(90_000_000 / bytes, Bytes.wrap(new byte[bytes]))));

        reader.assertReceives(90_000_000 / bytes);
        assertThat(took).isLessThan(Duration.ofSeconds(90));
    }

    @ParameterizedTest
    @CsvSource({"200000, 100000, false", "200000, 1250000, false", "10000, 1250000, true"})
    void aMemberThatFetchesSlowlyHoldsUpNobodyUntilItIsFastAgain(
            int bytes, int bytesPerSecond, boolean subscribesLate) {
        Flux<Bytes> burst = burst(60_000_000 / bytes, Bytes.wrap(new byte[bytes]));
        Reader healthy = s.read(s.topic(2), 0);
        if (subscribesLate) {
            s.time(s.topic(0).publishAll(burst(100, KIB)));
            s.pass(3);
        }
        s.cluster.faults().thinLink(1, bytesPerSecond);
        Reader slow = s.read(s.topic(1), 0);

        assertThat(s.time(s.topic(0).publishAll(burst))).isLessThan(Duration.ofSeconds(3));

        s.cluster.faults().healLink(1);
        s.pass(20);
        long lost = slow.lost;
        s.time(s.topic(0).publishAll(burst));
        slow.assertAccountsFor(120_000_000 / bytes);
        assertThat(slow.lost).isEqualTo(lost);
        assertThat(healthy.lost).isZero();
    }

    /** Publishes 24 Mbit/s, and returns the slow member's subscribers. */
    private List<Reader> feed(int bytes, int topics, int totalBytes) {
        Bytes payload = Bytes.wrap(new byte[bytes]);
        s.cluster.faults().thinLink(1, 1_250_000);
        s.cluster.node(2).matching("*", Codecs.bytes()).deliveries().subscribe();
        Flux.interval(Duration.ofSeconds(1), Duration.ofNanos(bytes * 1_000L / 3), s.cluster.scheduler())
                .take(totalBytes / bytes)
                .subscribe(i -> s.topic(0, "t" + i % topics).publish(payload).subscribe());
        return IntStream.range(0, topics)
                .mapToObj(i -> s.read(s.topic(1, "t" + i), 0))
                .toList();
    }
}
