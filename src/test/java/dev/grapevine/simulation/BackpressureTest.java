package dev.grapevine.simulation;

import static dev.grapevine.simulation.FlowScenario.KIB;
import static dev.grapevine.simulation.FlowScenario.MIB;
import static dev.grapevine.simulation.FlowScenario.SMALL;
import static dev.grapevine.simulation.FlowScenario.burst;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.simulation.FlowScenario.Reader;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** The budget is the smallest possible, so each burst here would lose messages without backpressure. */
@Tag("ci")
class BackpressureTest {

    private static final SubscriberOptions PACED =
            SubscriberOptions.defaults().withBackpressure(Duration.ofSeconds(10));

    private static SimulatedClusterBuilder members(int count) {
        return SimulatedCluster.builder().members(count).backlogBytes(MIB);
    }

    @ParameterizedTest
    @CsvSource({"0, all", "1, all", "0, sequential", "1, sequential", "0, concurrent", "1, concurrent", "1, critical"})
    @Tag("full")
    void aBurstRightAfterSubscribingRunsAtTheSubscribersPace(int node, String calls) {
        FlowScenario s = new FlowScenario(members(2));
        Topic<Bytes> topic = s.topic(0);
        Reader reader = s.read(s.topic(node).with(PACED), 2_000);
        Flux<Bytes> burst = burst(10_000, KIB);

        Duration took = s.time(
                switch (calls) {
                    case "all" -> topic.publishAll(burst);
                    case "critical" -> topic.publishAll(burst, Priority.CRITICAL);
                    case "sequential" -> burst.concatMap(topic::publish).then();
                    default -> burst.flatMap(topic::publish, 8_192).then();
                });

        assertThat(took).isBetween(Duration.ofSeconds(19), Duration.ofSeconds(21));
        reader.assertReceives(10_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"mesh", "zones", "relayed", "lossy", "causal"})
    @Tag("full")
    void severalPublishersShareTheSlowestPace(String network) {
        Seeds.run("BackpressureTest", 2, seed -> {
            SimulatedClusterBuilder builder = members(5).seed(seed);
            FlowScenario s = new FlowScenario(network.equals("zones") ? builder.zones("a", "b") : builder);
            if (network.equals("relayed")) {
                s.cluster.partition(Set.of(0, 1), Set.of(4));
                s.pass(30);
            } else if (network.equals("lossy")) {
                s.cluster.faults().loss(0.05).duplication(0.05).reordering(0.05);
            }
            IntFunction<Topic<Bytes>> topic = node ->
                    network.equals("causal") ? s.cluster.node(node).causalTopic("t", Codecs.bytes()) : s.topic(node);
            Reader slow = s.read(topic.apply(4).with(PACED), 2_000);
            Reader fast = s.read(topic.apply(3).with(PACED), 100);
            s.pass(1);

            List<CompletableFuture<Void>> calls = IntStream.range(0, 5)
                    .mapToObj(node ->
                            topic.apply(node).publishAll(burst(3_000, KIB)).toFuture())
                    .toList();
            s.pass(5);

            assertThat(calls).noneMatch(CompletableFuture::isDone);
            slow.assertReceives(15_000);
            fast.assertReceives(15_000);
        });
    }

    @Test
    void largeAndSmallMessagesAreCountedInBytes() {
        FlowScenario s = new FlowScenario(members(2));
        Reader reader = s.read(s.topic(1).with(PACED), 200_000);
        Bytes large = Bytes.wrap(new byte[MIB]);

        s.time(Flux.range(0, 100)
                .flatMap(i -> s.topic(0).publish(i % 2 == 0 ? SMALL : large), 8)
                .then());

        reader.assertReceives(100);
        assertThat(s.peakBacklogBytes).isLessThan(4L * MIB);
    }

    @Test
    void waitingCallsKeepTheirOrderAndCancelledOnesAreNotPublished() {
        FlowScenario s = new FlowScenario(members(1));
        Topic<String> topic = s.cluster.node(0).topic("t", Codecs.utf8());
        List<Integer> received = new ArrayList<>();
        topic.with(PACED)
                .messages()
                .delayUntil(message -> s.work(1_000))
                .subscribe(message -> received.add(Integer.valueOf(message.value())));
        List<Disposable> calls = new ArrayList<>();
        for (int i = 0; i < 5_000; i++) {
            calls.add(topic.publish("" + i).subscribe());
            s.cluster.advance(Duration.ofNanos(200_000));
        }

        calls.subList(4_000, 4_500).forEach(Disposable::dispose);
        s.pass(10);

        assertThat(received)
                .isEqualTo(IntStream.concat(IntStream.range(0, 4_000), IntStream.range(4_500, 5_000))
                        .boxed()
                        .toList());
    }

    @Test
    void otherTopicsMapsAndCriticalMessagesPassAThrottledTopicThatIsAtItsCallLimit() {
        FlowScenario s = new FlowScenario(members(2));
        s.stuck(s.topic(1).with(PACED));
        s.pass(1);
        List<Throwable> refused = new ArrayList<>();
        for (int count : new int[] {1_000, 66_000}) {
            burst(count, SMALL).subscribe(payload -> s.topic(0).publish(payload).subscribe(null, refused::add));
            s.pass(1);
        }
        assertThat(refused).isNotEmpty().allSatisfy(error -> assertThat(error).hasMessageContaining("backpressure"));
        Topic<Bytes> other = s.topic(0, "other");

        Duration took = s.time(Mono.when(
                other.publish(SMALL),
                other.publishAll(burst(100, SMALL)),
                s.topic(0).publish(SMALL, Priority.CRITICAL),
                s.cluster.node(0).map("m", Codecs.utf8()).put("k", "v")));

        assertThat(took).isLessThan(Duration.ofMillis(10));
    }

    @ParameterizedTest
    @CsvSource({"cancel, 1", "stop, 1", "crash, 3", "partition, 11"})
    void aSubscriberThatGoesAwayReleasesThePublisher(String how, int seconds) {
        FlowScenario s = new FlowScenario(members(3));
        Reader reader = s.read(s.topic(1).with(PACED), 10_000);
        CompletableFuture<Void> call = s.topic(0).publishAll(burst(5_000, KIB)).toFuture();
        s.pass(15);
        assertThat(call).isNotDone();

        switch (how) {
            case "cancel" -> reader.dispose();
            case "stop" -> s.cluster.stop(1);
            case "crash" -> s.cluster.crash(1);
            default -> s.cluster.partition(Set.of(1), Set.of(0, 2));
        }
        s.pass(seconds);

        assertThat(call).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aStalledSubscriberReleasesThePublisherThenGetsAGapAndPacesItAgain(int node) {
        FlowScenario s = new FlowScenario(members(2));
        Reader reader = s.read(s.topic(node).with(PACED), 10_000);
        s.pass(60);
        reader.pause();

        List<String> lines = LogLines.of("dev.grapevine.runtime.topic.DeliveryWarnings", () -> assertThat(
                        s.time(s.topic(0).publishAll(burst(5_000, KIB))))
                .isBetween(Duration.ofSeconds(10), Duration.ofSeconds(11)));
        assertThat(lines).singleElement().asString().contains("topic 't'", "stall timeout");
        s.pass(1);
        reader.resume(10_000);
        s.pass(1);
        long lost = reader.lost;

        assertThat(s.time(s.topic(0).publishAll(burst(100, KIB))))
                .as("before the backlog is gone")
                .isLessThan(Duration.ofSeconds(3));
        s.time(s.topic(0).publishAll(burst(2_900, KIB)));
        reader.assertAccountsFor(8_000);
        assertThat(reader.lost).isPositive().isEqualTo(lost);
    }

    @Test
    void aPauseOfTheSubscribersProcessLosesNothing() {
        FlowScenario s = new FlowScenario(members(2));
        Reader reader = s.read(s.topic(1).with(PACED), 0);
        s.pass(1);

        s.cluster.stall(1, Duration.ofSeconds(3));
        s.time(s.topic(0).publishAll(burst(40_000, KIB)));

        reader.assertReceives(40_000);
    }

    @Test
    void aPublisherThatJoinsLaterIsPacedAndItsWaitingCallsFailWhenItStops() {
        FlowScenario s = new FlowScenario(members(2));
        s.cluster.stop(1);
        s.read(s.topic(0).with(PACED), 1_000_000);
        s.pass(2);
        s.cluster.restart(1);
        s.time(s.cluster.node(1).ready());
        List<CompletableFuture<Void>> calls = List.of(
                s.topic(1).publishAll(burst(100, KIB)).toFuture(),
                burst(200, KIB).concatMap(s.topic(1)::publish).then().toFuture());
        s.pass(5);

        s.cluster.stop(1);
        s.pass(2);

        assertThat(calls).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void aSubscriberFromTheRetainedWindowCatchesUpWithoutLoss() {
        FlowScenario s = new FlowScenario(members(2));
        s.time(s.topic(0).publishAll(burst(5_000, KIB)));
        s.pass(1);
        Reader reader = s.read(s.topic(1).with(PACED).from(Start.RETAINED), 100);

        s.time(s.topic(0).publishAll(burst(40_000, KIB)));

        reader.assertReceives(45_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"handle", "concatMap", "flatMap", "acknowledge", "publishAll"})
    @Tag("full")
    void subscribersThatPublishToTheirOwnTopicDoNotWaitForThemselvesOrEachOther(String style) {
        FlowScenario s = new FlowScenario(members(3));
        for (int node = 0; node < 2; node++) {
            echo(s, s.topic(node).with(SubscriberOptions.defaults().withBackpressure(Duration.ofHours(1))), style);
        }
        Reader reader = s.read(s.topic(2).with(PACED), 0);
        s.pass(1);

        Duration took = s.time(Mono.when(
                s.topic(2).publishAll(burst(10_000, KIB)), burst(2_000, KIB).flatMap(s.topic(0)::publish)));

        assertThat(took).isLessThan(Duration.ofSeconds(30));
        reader.assertReceives(36_000);
    }

    private static void echo(FlowScenario s, Topic<Bytes> topic, String style) {
        Predicate<Delivery<Bytes>> isRequest = delivery ->
                delivery instanceof Message<Bytes> message && message.value().length() == KIB.length();
        Function<Message<Bytes>, Mono<Void>> reply = message -> isRequest.test(message)
                ? s.work(1_000)
                        .flatMap(done -> topic.publish(SMALL))
                        .retry(1)
                        .timeout(Duration.ofHours(1), s.cluster.scheduler())
                : Mono.empty();
        switch (style) {
            case "handle" -> topic.handle(reply).subscribe();
            case "concatMap" ->
                topic.messages()
                        .publishOn(s.cluster.scheduler())
                        .concatMap(reply)
                        .subscribe();
            case "flatMap" -> topic.messages().flatMap(reply, 2).subscribe();
            case "acknowledge" ->
                topic.acknowledgeable()
                        .subscribe(given -> (isRequest.test(given.delivery()) ? topic.publish(SMALL) : Mono.empty())
                                .then(s.work(300))
                                .subscribe(done -> given.acknowledge()));
            default ->
                topic.publishAll(topic.messages().filter(isRequest).map(message -> SMALL))
                        .subscribe();
        }
    }

    @Test
    void aPublisherThatMerelyRunsBesideTheSubscriptionIsPaced() {
        FlowScenario s = new FlowScenario(members(1));
        Flux<Long> consume = s.topic(0)
                .with(PACED)
                .messages()
                .concatMap(message -> s.work(1_000))
                .take(5_000);

        s.time(Mono.when(consume, s.topic(0).publishAll(burst(5_000, KIB))));

        assertThat(s.peakBacklogBytes).isLessThan(MIB / 2);
    }

    @Test
    void oneTopicTooManyIsRefusedUntilAnotherIsCancelled() {
        FlowScenario s = new FlowScenario(members(2));
        List<Reader> readers = IntStream.range(0, Demand.MAX_TOPICS)
                .mapToObj(i -> s.stuck(s.topic(1, "t" + i).with(PACED)))
                .toList();

        StepVerifier.create(s.topic(1).with(PACED).messages())
                .verifyErrorMatches(error -> error.getMessage().contains("at most 4096 topics"));

        readers.get(0).dispose();
        Reader reader = s.read(s.topic(1).with(PACED), 2_000);
        s.pass(1);
        assertThat(s.time(s.topic(0).publishAll(burst(3_000, KIB)))).isGreaterThan(Duration.ofSeconds(5));
        reader.assertReceives(3_000);
    }
}
