package dev.grapevine.simulation;

import static dev.grapevine.simulation.FlowScenario.KIB;
import static dev.grapevine.simulation.FlowScenario.MIB;
import static dev.grapevine.simulation.FlowScenario.SMALL;
import static dev.grapevine.simulation.FlowScenario.burst;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.simulation.FlowScenario.Reader;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Subscribers on default options. A test that is about the budget lowers it, so that it needs fewer messages. */
@Tag("ci")
class BacklogTest {

    private static final String WARNINGS = "dev.grapevine.runtime.topic.DeliveryWarnings";

    private static FlowScenario withBudget(int mebibytes) {
        return new FlowScenario(SimulatedCluster.builder().members(2).backlogBytes((long) mebibytes * MIB));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aBurstWaitsForASlowHandlerWithoutSlowingThePublisher(int node) {
        FlowScenario s = new FlowScenario(SimulatedCluster.builder().members(2));
        AtomicInteger handled = new AtomicInteger();
        s.topic(node)
                .handle(message -> s.work(1_000).doOnNext(done -> handled.incrementAndGet()))
                .subscribe();

        assertThat(s.time(s.topic(0).publishAll(burst(100_000, SMALL)))).isLessThan(Duration.ofMillis(500));
        s.pass(120);

        assertThat(handled).hasValue(100_000);
        assertThat(s.backlogBytes).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aFastSubscriberPacesABurstBeyondTheBudget(int node) {
        FlowScenario s = withBudget(16);
        Reader reader = s.read(s.topic(node), 20);

        s.time(s.topic(0).publishAll(burst(60_000, KIB)));

        reader.assertReceives(60_000);
    }

    @ParameterizedTest
    @CsvSource({"10000, 2", "200, 7"})
    void aSlowSubscriberDelaysThePublisherForABoundedTime(int micros, int seconds) {
        FlowScenario s = withBudget(16);
        Reader reader = s.read(s.topic(1), micros);

        assertThat(s.time(s.topic(0).publishAll(burst(100_000, KIB)))).isLessThan(Duration.ofSeconds(seconds));

        reader.assertAccountsFor(100_000);
        assertThat(s.peakBacklogBytes).isBetween(14L * MIB, 16L * MIB);
    }

    @Test
    void subscribersShareTheStoredMessagesAndReleaseThemWhenTheyCancel() {
        FlowScenario s = withBudget(2);
        List<Reader> readers = Stream.of(
                        SubscriberOptions.defaults(),
                        SubscriberOptions.defaults(),
                        SubscriberOptions.defaults().withOwnMessages(false),
                        SubscriberOptions.defaults().withStart(Start.RETAINED))
                .map(options -> s.stuck(s.topic(1).with(options)))
                .toList();
        s.pass(1);

        s.time(s.topic(0).publishAll(burst(1_500, KIB)));
        s.pass(2);
        assertThat(s.backlogMessages).isEqualTo(1_500);

        readers.forEach(Reader::dispose);
        s.pass(2);
        assertThat(s.backlogMessages).isZero();
        assertThat(s.backlogBytes).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"t", "other"})
    void aStuckSubscriberLosesBeforeAHealthyOneWithALargerBacklog(String stuckTopic) {
        FlowScenario s = withBudget(8);
        Reader stuck = s.stuck(s.topic(1, stuckTopic));
        s.time(s.topic(0, stuckTopic).publishAll(burst(3_000, KIB)));
        s.pass(1);
        Reader healthy = s.read(s.topic(1), 5_000);

        s.time(s.topic(0).publishAll(burst(6_500, KIB)));

        healthy.assertReceives(6_500);
        stuck.resume(0);
        stuck.assertAccountsFor(stuckTopic.equals("t") ? 9_500 : 3_000);
        assertThat(stuck.lost).isPositive();
    }

    @Test
    void aFloodForAStuckSubscriberNeitherWaitsNorEvictsTheOlderBacklogOfAHealthyOne() {
        FlowScenario s = withBudget(8);
        Reader healthy = s.read(s.topic(1), 5_000);
        s.stuck(s.topic(1, "other"));
        s.time(s.topic(0).publishAll(burst(6_500, KIB)));

        assertThat(s.time(s.topic(0, "other").publishAll(burst(20_000, KIB)))).isLessThan(Duration.ofMillis(500));

        healthy.assertReceives(6_500);
    }

    @Test
    void anExplicitBufferKeepsItsSizeWhateverTheBudget() {
        FlowScenario s = withBudget(1);
        List<Reader> readers = Stream.of(Topic.DEFAULT_BUFFER, 5_000)
                .map(size ->
                        s.stuck(s.topic(1).with(SubscriberOptions.defaults().withBuffer(size, Overflow.DROP_OLDEST))))
                .toList();
        s.time(s.topic(0).publishAll(burst(6_000, KIB)));
        s.pass(1);

        readers.forEach(reader -> reader.resume(0));
        s.pass(1);

        assertThat(readers).extracting(reader -> reader.received).containsExactly(1_024L, 5_000L);
    }

    @Test
    void excludedOwnMessagesTakeNoSpace() {
        FlowScenario s = withBudget(1);
        Reader reader = s.stuck(s.topic(1).with(SubscriberOptions.defaults().withOwnMessages(false)));
        s.time(s.topic(0).publishAll(burst(500, KIB)));
        s.pass(1);

        s.time(s.topic(1).publishAll(burst(5_000, KIB)));

        reader.resume(0);
        reader.assertReceives(500);
    }

    @Test
    void hiddenLossIsLoggedImmediatelyAndThenAsOneSum() {
        FlowScenario s = withBudget(1);
        AtomicInteger received = new AtomicInteger();
        s.topic(1).messages().concatMap(message -> s.work(10_000)).subscribe(done -> received.incrementAndGet());

        List<String> lines = LogLines.of(WARNINGS, () -> {
            s.time(s.topic(0).publishAll(burst(10_000, KIB)));
            s.pass(30);
        });

        assertThat(lines).hasSize(2).allSatisfy(line -> assertThat(line)
                .contains("topic 't'", "budget is exhausted", "withBackpressure"));
        assertThat(lines.stream()
                        .mapToInt(line -> Integer.parseInt(line.replaceAll(".* lost (\\d+) .*", "$1")))
                        .sum())
                .isEqualTo(10_000 - received.get());
    }

    @Test
    void eachCauseOfHiddenLossIsNamed() {
        FlowScenario s = withBudget(64);
        s.read(s.topic(0), 0); // a burst would wait for its only receiver
        s.topic(1)
                .with(SubscriberOptions.defaults().withBuffer(1, Overflow.DROP_NEWEST))
                .messages()
                .concatMap(message -> Mono.never())
                .subscribe();

        List<String> lines = LogLines.of(WARNINGS, () -> {
            s.time(s.topic(0).publishAll(burst(10, KIB)));
            s.cluster.stall(1, Duration.ofSeconds(3));
            s.time(s.topic(0).publishAll(burst(30_000, KIB)));
            s.pass(5);
            s.cluster.crash(0);
            s.pass(30);
        });

        assertThat(String.join("\n", lines)).contains("withBuffer is full", "(LOST)", "1 publisher(s) that died");
    }

    @Test
    void everySequenceIsAMessageOrAGapUnderRandomLoad() {
        Seeds.run("BacklogTest", 20, seed -> {
            SplittableRandom random = new SplittableRandom(seed);
            FlowScenario s =
                    new FlowScenario(SimulatedCluster.builder().seed(seed).backlogBytes(MIB));
            List<Reader> readers = IntStream.range(0, 6)
                    .mapToObj(i -> s.read(s.topic(0), random.nextInt(20_000)))
                    .toList();
            int published = 0;
            for (int round = 0; round < 30; round++) {
                int count = 1 + random.nextInt(200);
                Priority priority = random.nextInt(4) == 0 ? Priority.CRITICAL : Priority.NORMAL;
                s.topic(random.nextInt(3))
                        .publishAll(burst(count, Bytes.wrap(new byte[random.nextInt(4_000)])), priority)
                        .subscribe();
                s.cluster.advance(Duration.ofMillis(random.nextInt(200)));
                published += count;
            }

            for (Reader reader : readers) {
                reader.assertAccountsFor(published);
            }
            s.pass(2);
            assertThat(s.backlogBytes).isZero();
            assertThat(s.peakBacklogBytes).isLessThanOrEqualTo(MIB);
        });
    }
}
