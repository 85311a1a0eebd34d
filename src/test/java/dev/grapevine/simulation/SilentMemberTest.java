package dev.grapevine.simulation;

import static dev.grapevine.simulation.FlowScenario.SMALL;
import static dev.grapevine.simulation.FlowScenario.burst;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.FlowScenario.Reader;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** Member 0 publishes and member 1 subscribes, while one of them is declared dead for its silence. */
@Tag("ci")
class SilentMemberTest {

    private static final SubscriberOptions PACED = SubscriberOptions.defaults().withBackpressure(Duration.ofMinutes(1));
    private static final Bytes ROW = Bytes.wrap(new byte[20_000]);
    private static final long TEN_MEGABITS = 1_250_000;

    @ParameterizedTest
    @ValueSource(strings = {"plain", "large", "causal", "pattern", "replay"})
    @Tag("full")
    void retainedMessagesArriveHoweverOftenTheCatchUpIsInterrupted(String kind) {
        Seeds.run("SilentMemberTest", 30, seed -> {
            Random random = new Random(seed);
            FlowScenario s = new FlowScenario(
                    SimulatedCluster.builder().members(2 + (int) (seed % 3)).seed(seed));
            s.cluster.faults().bandwidth(TEN_MEGABITS);
            IntFunction<Topic<Bytes>> topic = node ->
                    kind.equals("causal") ? s.cluster.node(node).causalTopic("t", Codecs.bytes()) : s.topic(node);
            Reader reader = kind.equals("pattern")
                    ? readPattern(s, SubscriberOptions.defaults(), 0)
                    : s.read(topic.apply(1), 0);
            Bytes payload = kind.equals("large") ? Bytes.wrap(new byte[200_000]) : ROW;
            int count = 12_000_000 / payload.length();
            Partition first = isolate(s, 1);
            s.pass(10);
            s.time(topic.apply(0).publishAll(burst(count, payload)));
            heal(s, first);
            if (kind.equals("replay")) {
                reader.assertReceives(count);
                reader = s.read(s.topic(1).from(Start.RETAINED), 0);
            }

            for (int outage = 0; outage < 5; outage++) {
                s.time(topic.apply(0).publish(SMALL));
                s.cluster.advance(Duration.ofMillis(random.nextInt(1_500)));
                Partition cut = isolate(s, random.nextInt(2));
                s.pass(1 + random.nextInt(random.nextBoolean() ? 10 : 100));
                heal(s, cut);
            }

            reader.assertReceives(count + 5);
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "0, 0"})
    @Tag("full")
    void theGracePeriodDoesNotEndForAnIsolatedSubscriberOrWithNothingBuffered(int isolated, int buffered) {
        FlowScenario s = scenario(3);
        Reader reader = s.read(s.topic(1), 0);
        startCatchUp(s, reader, buffered);

        Partition cut = isolate(s, isolated);
        s.pass(600);
        heal(s, cut);

        reader.assertReceives(500 + buffered);
    }

    @ParameterizedTest
    @CsvSource({
        "2, killed, 2",
        "3, killed, 2",
        "2, silent, 135",
        "3, silent, 135",
        "3, killed later, 15",
        "3, restarted later, 15"
    })
    void aDeadPublisherLeavesAGapItsBufferedMessagesAndAnOpenEnd(int members, String how, int seconds) {
        FlowScenario s = scenario(members);
        Reader reader = s.read(s.topic(1), 0);
        List<Delivery<Bytes>> deliveries = new ArrayList<>();
        s.topic(1).deliveries().subscribe(deliveries::add);
        startCatchUp(s, reader, 1);

        end(s, 0, how);
        s.pass(seconds);

        assertThat(deliveries.subList(deliveries.size() - 3, deliveries.size()))
                .map(delivery -> delivery instanceof Gap<Bytes> gap ? gap.from() + "+" + gap.count() : "message")
                .containsExactly(reader.received + "+" + (501 - reader.received), "message", "502+0");
    }

    @Test
    void aCausalReplyWaitsForTheMissingMessagesOfASilentPublisher() {
        FlowScenario s = scenario(3);
        IntFunction<Topic<Bytes>> topic = node -> s.cluster.node(node).causalTopic("t", Codecs.bytes());
        List<Integer> sizes = new ArrayList<>();
        topic.apply(1).messages().subscribe(message -> sizes.add(message.value().length()));
        Partition cut = isolate(s, 1);
        s.pass(20);
        s.time(topic.apply(0).publishAll(burst(300, ROW)));
        s.pass(1);

        s.cluster.faults().bandwidth(TEN_MEGABITS);
        heal(s, cut);
        // The direct link may wait for a dial that hung in the partition.
        assertThat(s.cluster.runUntil(() -> !sizes.isEmpty(), Duration.ofSeconds(10)))
                .isTrue();
        s.time(topic.apply(2).publish(SMALL));

        s.cluster.stall(0, Duration.ofSeconds(15));
        s.pass(40);

        assertThat(sizes).hasSize(301).endsWith(SMALL.length());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5})
    @Tag("full")
    void backpressureOutlastsPausesAndPartitionsBelowTheStallTimeout(int members) {
        Seeds.run("SilentMemberTest", 20, seed -> {
            FlowScenario s =
                    new FlowScenario(SimulatedCluster.builder().members(members).seed(seed));
            Reader reader = seed % 2 == 0
                    ? readPattern(s, PACED, 20_000)
                    : s.read(s.topic(1).with(PACED), 20_000);
            s.pass(1);
            s.topic(0).publishAll(burst(4_000, ROW)).subscribe();
            s.pass(3);

            for (int seconds : new int[] {3, 6, 10, 17, 30, 55}) {
                s.cluster.stall(1, Duration.ofSeconds(seconds));
                s.pass(seconds + 5);
            }
            Partition cut = isolate(s, 1);
            s.pass(45);
            cut.heal();

            reader.assertReceives(4_000);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "2, killed, 2",
        "3, killed, 2",
        "5, killed, 2",
        "3, restarted, 2",
        "3, killed later, 15",
        "3, restarted later, 2",
        "3, silent, 62"
    })
    void aDeadSubscriberReleasesThePublisher(int members, String how, int seconds) {
        FlowScenario s = scenario(members);
        s.read(s.topic(1).with(PACED), 20_000);
        s.pass(1);
        CompletableFuture<Void> call = s.topic(0).publishAll(burst(500, ROW)).toFuture();
        s.pass(2);

        end(s, 1, how);
        assertThat(call).isNotDone();
        s.pass(seconds);

        assertThat(call).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void otherTopicsDoNotEvictWhatASubscriberWithBackpressureLacks(boolean isPattern) {
        FlowScenario s = scenario(3);
        Reader reader = isPattern ? readPattern(s, PACED, 0) : s.read(s.topic(1).with(PACED), 0);
        s.pass(1);
        Partition cut = isolate(s, 1);
        s.topic(0).publishAll(burst(100, ROW)).subscribe();
        s.pass(20);

        s.time(s.topic(0, "other.topic").publishAll(burst(2_000, ROW)));
        cut.heal();

        reader.assertReceives(100);
    }

    @Test
    void unusedCreditOfASilentSubscriberExpiresToo() {
        FlowScenario s = scenario(3);
        s.read(s.topic(1).with(PACED), 0);
        s.pass(1);
        isolate(s, 1);
        s.pass(70);

        assertThat(s.time(s.topic(0).publishAll(burst(100, ROW)))).isLessThan(Duration.ofSeconds(1));
    }

    private static FlowScenario scenario(int members) {
        return new FlowScenario(SimulatedCluster.builder().members(members));
    }

    private static Reader readPattern(FlowScenario s, SubscriberOptions options, long micros) {
        Reader reader = s.cluster
                .node(1)
                .matching("*", Codecs.bytes())
                .with(options)
                .deliveries()
                .subscribeWith(s.new Reader());
        reader.resume(micros);
        return reader;
    }

    /** Leaves the subscriber with part of 500 messages, and with later ones buffered. */
    private static void startCatchUp(FlowScenario s, Reader reader, int buffered) {
        Partition cut = isolate(s, 1);
        s.pass(20);
        s.time(s.topic(0).publishAll(burst(500, ROW)));
        s.cluster.faults().bandwidth(TEN_MEGABITS);
        heal(s, cut);
        s.cluster.runUntil(() -> reader.received > 0, Duration.ofSeconds(10));
        s.time(s.topic(0).publishAll(burst(buffered, SMALL)));
        s.pass(2);
    }

    private static void end(FlowScenario s, int node, String how) {
        if (how.equals("silent")) {
            isolate(s, node);
            return;
        }
        if (how.endsWith("later")) {
            Partition cut = isolate(s, node);
            s.pass(20);
            cut.heal();
        }
        s.cluster.crash(node);
        if (how.startsWith("restarted")) {
            s.cluster.restart(node);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "false, true"})
    @Tag("full")
    void topicsThatBecomeIdleDuringAnOutageAreDeliveredOnce(boolean rejects, boolean wereUsed) {
        FlowScenario s = scenario(3);
        List<String> received = new ArrayList<>();
        s.cluster
                .node(1)
                .matching("*", Codecs.bytes())
                .messages()
                .subscribe(message -> received.add(message.topic() + "#" + message.sequence()));
        Runnable round = () -> {
            s.time(Flux.range(0, 2_000)
                    .concatMap(i -> s.topic(0, "user" + i).publish(SMALL))
                    .then());
            s.pass(20);
        };
        if (wereUsed) {
            round.run();
        }
        Partition cut = rejects ? s.cluster.faults().reject(Set.of(1), Set.of(0, 2)) : isolate(s, 1);
        round.run();
        round.run();
        heal(s, cut);
        s.pass(30);
        assertThat(received).hasSize(wereUsed ? 6_000 : 4_000);

        round.run();
        assertThat(received).hasSize(wereUsed ? 8_000 : 6_000).hasSameSizeAs(Set.copyOf(received));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNewPublisherWaitsForTheCreditOfAPausedOrRelayedSubscriber(boolean isPaused) {
        FlowScenario s = scenario(3);
        Reader reader = s.read(s.topic(1).with(PACED), 0);
        s.cluster.stop(0);
        s.pass(3);
        if (isPaused) {
            s.cluster.stall(1, Duration.ofSeconds(6));
        } else {
            s.cluster.faults().reject(Set.of(0), Set.of(1));
        }
        s.cluster.replace(0);
        s.cluster.await(s.cluster.node(0).ready(), Duration.ofMinutes(1));

        s.time(s.topic(0).publishAll(burst(2_000, ROW)));

        reader.assertReceives(2_000);
    }

    @Test
    void aMemberThatJoinedAmidManyTopicsReceivesWhatItMissedInAnOutage() {
        FlowScenario s = scenario(3);
        s.cluster.stop(1);
        s.time(Flux.range(0, 3_000)
                .concatMap(i -> s.topic(0, "user" + i).publish(SMALL))
                .then());
        s.cluster.replace(1);
        Reader reader = s.read(s.topic(1), 0);
        s.pass(10);
        Partition cut = isolate(s, 1);
        s.pass(30);
        s.time(s.topic(0).publish(SMALL));
        heal(s, cut);

        reader.assertReceives(1);
    }

    private static Partition isolate(FlowScenario s, int node) {
        return s.cluster.partition(
                Set.of(node),
                Set.copyOf(IntStream.range(0, s.cluster.size())
                        .filter(other -> other != node)
                        .boxed()
                        .toList()));
    }

    private static void heal(FlowScenario s, Partition cut) {
        cut.heal();
        s.cluster.awaitMembership(Duration.ofSeconds(30));
    }
}
