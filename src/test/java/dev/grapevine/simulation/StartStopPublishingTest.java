package dev.grapevine.simulation;

import static dev.grapevine.simulation.FlowScenario.KIB;
import static dev.grapevine.simulation.FlowScenario.burst;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.SubscriberOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** Publishing while a member joins or stops. */
@NullMarked
@Tag("ci")
class StartStopPublishingTest {

    private static FlowScenario withoutMemberZero(long seed) {
        FlowScenario s = new FlowScenario(SimulatedCluster.builder().members(4).seed(seed));
        s.cluster.stop(0);
        s.pass(5);
        s.cluster.faults().latency(Duration.ofMillis(20), Duration.ofMillis(5));
        return s;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7_000, 30_000})
    void aJobThatStartsPublishesAndStopsReachesEveryMember(int messages) {
        Seeds.run("StartStopPublishingTest", 3, seed -> {
            FlowScenario s = withoutMemberZero(seed);
            List<FlowScenario.Reader> readers = IntStream.range(1, 4)
                    .mapToObj(node -> s.read(s.topic(node), 0))
                    .toList();
            s.cluster.restart(0);

            s.time(s.cluster.node(0).start().then(s.topic(0).publishAll(burst(messages, KIB))));
            s.cluster.stop(0);

            readers.forEach(reader -> reader.assertReceives(messages));
        });
    }

    @Test
    void oneSnapshotPerTopicDuringTheJoinArrives() {
        FlowScenario s = withoutMemberZero(1);
        List<FlowScenario.Reader> readers = IntStream.range(0, 30)
                .mapToObj(i -> s.read(s.topic(3, "t" + i), 0))
                .toList();
        Bytes snapshot = Bytes.wrap(new byte[FlowScenario.MIB]);
        s.cluster.restart(0);

        s.time(Flux.range(0, 30)
                .concatMap(i -> s.topic(0, "t" + i).publish(snapshot))
                .then());

        readers.forEach(reader -> reader.assertReceives(1));
    }

    @Test
    void aBurstDuringTheJoinDoesNotEscapeBackpressure() {
        FlowScenario s = withoutMemberZero(1);
        FlowScenario.Reader reader =
                s.read(s.topic(3).with(SubscriberOptions.defaults().withBackpressure(Duration.ofMinutes(1))), 1_000);
        s.cluster.restart(0);

        assertThat(s.time(s.topic(0).publishAll(burst(40_000, KIB)))).isGreaterThan(Duration.ofSeconds(35));
        reader.assertReceives(40_000);
    }

    @Test
    void aStopUnderLoadDeliversEveryAcceptedMessageWithoutAGap() {
        FlowScenario s = new FlowScenario(SimulatedCluster.builder().members(3).seed(1));
        List<Delivery<Bytes>> received = new ArrayList<>();
        s.topic(1).deliveries().subscribe(received::add);
        s.cluster.faults().latency(Duration.ofMillis(20), Duration.ZERO);
        AtomicInteger accepted = new AtomicInteger();
        // A write makes the handover take a round trip, during which the publisher continues.
        s.topic(0)
                .publish(KIB)
                .doOnSuccess(done -> accepted.incrementAndGet())
                .then(s.cluster.node(0).map("m", Codecs.utf8()).put("k", "v").onErrorComplete())
                .then(s.work(5_000))
                .repeat()
                .onErrorComplete()
                .subscribe();
        s.cluster.advance(Duration.ofMillis(100));

        s.cluster.stop(0);
        s.pass(30);

        assertThat(received).filteredOn(Gap.class::isInstance).isEmpty();
        assertThat(received.size()).isPositive().isEqualTo(accepted.get());
    }
}
