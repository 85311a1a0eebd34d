package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What a replay delivers and reports across publishers, idle topics and full tables. */
@Tag("ci")
class ReplayHistoryTest {

    private static final String NAME = "ReplayHistoryTest";
    private static final String CAUGHT_UP = "caught up";
    private static final Duration SOON = Duration.ofSeconds(2);

    private static SimulatedClusterBuilder builder(int members, long seed) {
        return SimulatedCluster.builder().members(members).seed(seed).replay(Seeds.replay(NAME, seed));
    }

    private static SimulatedCluster start(SimulatedClusterBuilder builder) {
        SimulatedCluster cluster = builder.start();
        cluster.awaitMembership(Duration.ofSeconds(30));
        cluster.advance(Duration.ofSeconds(6));
        return cluster;
    }

    private static Topic<String> topic(SimulatedCluster cluster, int node, String name) {
        return cluster.node(node).topic(name, Codecs.utf8());
    }

    private static void publish(SimulatedCluster cluster, int node, String name, String value) {
        topic(cluster, node, name).publish(value).subscribe(nothing -> {}, cluster::broken);
    }

    /** Publishes one message to each of the topics {@code inbox.0} and so on, 5,000 per second. */
    private static void publishToInboxes(SimulatedCluster cluster, int count) {
        for (int user = 0; user < count; user++) {
            publish(cluster, 0, "inbox." + user, "for " + user);
            if (user % 500 == 499) {
                cluster.advance(Duration.ofMillis(100));
            }
        }
    }

    /** Publishes numbered lines through the given members in turn. */
    private static List<Object> chat(SimulatedCluster cluster, int members, int lines, Duration interval, int length) {
        List<Object> written = new ArrayList<>();
        for (int line = 0; line < lines; line++) {
            String text = line + " ".repeat(length);
            publish(cluster, line % members, "room", text);
            written.add(text);
            cluster.advance(interval);
        }
        return written;
    }

    /** Records the starts, values, gaps and the end of the history. */
    private static List<Object> replay(Topic<String> topic) {
        List<Object> seen = new ArrayList<>();
        topic.replay(seen::add, () -> seen.add(CAUGHT_UP)).subscribe(delivery -> seen.add(value(delivery)));
        return seen;
    }

    private static Object value(Delivery<String> delivery) {
        return delivery instanceof Message<String> message ? message.value() : delivery;
    }

    private static List<Object> withoutStarts(List<Object> seen) {
        return seen.stream().filter(item -> !(item instanceof ReplayStart)).toList();
    }

    private static List<Object> followedBy(List<Object> history, Object... rest) {
        return Stream.concat(history.stream(), Stream.of(rest)).toList();
    }

    private static ReplayStart start(SimulatedCluster cluster, long first, long live) {
        return new ReplayStart(cluster.origin(0), Priority.NORMAL, first, live);
    }

    @Test
    void historyOfSeveralPublishersComesInTheOrderOfPublicationWhateverTheirClocksSay() {
        Seeds.run(NAME, 20, seed -> {
            SimulatedCluster cluster = start(builder(4, seed)
                    .clockSkew(Duration.ofSeconds(5))
                    .latency(Duration.ofMillis(1 + 20 * (seed % 3)), Duration.ofMillis(8)));
            List<Object> written = chat(cluster, 3, 600, Duration.ofMillis(10), 100);
            cluster.advance(SOON);

            List<Object> atPublisher = replay(topic(cluster, 0, "room"));
            List<Object> elsewhere = replay(topic(cluster, 3, "room"));
            publish(cluster, 1, "room", "live");
            cluster.advance(Duration.ofSeconds(20));

            for (List<Object> seen : List.of(atPublisher, elsewhere)) {
                assertThat(withoutStarts(seen))
                        .isIn(followedBy(written, "live", CAUGHT_UP), followedBy(written, CAUGHT_UP, "live"));
            }
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 30_000, 100_000})
    void mergedHistoryDoesNotOverflowTheBufferOfASlowSubscriber(int length) {
        SimulatedCluster cluster = start(builder(4, 1));
        List<Object> written = chat(cluster, 3, 60, Duration.ofMillis(20), length);
        List<Object> seen = new ArrayList<>();

        topic(cluster, 3, "room")
                .with(SubscriberOptions.defaults().withStart(Start.RETAINED).withBuffer(40, Overflow.ERROR))
                .deliveries()
                .concatMap(
                        delivery -> Mono.delay(Duration.ofMillis(30), cluster.scheduler())
                                .thenReturn(delivery),
                        1)
                .subscribe(delivery -> seen.add(value(delivery)), cluster::broken);
        cluster.advance(Duration.ofSeconds(10));

        assertThat(seen).isEqualTo(written);
    }

    @Test
    void aSubscriptionOfAStartingMemberWaitsForTheOthersAndMergesTheirHistory() {
        SimulatedCluster cluster = start(builder(4, 1));
        cluster.crash(3);
        List<Object> written = chat(cluster, 3, 30, Duration.ofMillis(10), 0);
        cluster.awaitMembership(Duration.ofSeconds(30));

        cluster.restart(3);
        List<Object> seen = replay(topic(cluster, 3, "room"));
        cluster.advance(SOON);

        assertThat(withoutStarts(seen)).isEqualTo(followedBy(written, CAUGHT_UP));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aTopicWithoutMessagesCatchesUpInOneRoundTrip(int members) {
        SimulatedCluster cluster = start(builder(members, 1).latency(Duration.ofMillis(10), Duration.ZERO));

        List<Object> seen = replay(topic(cluster, 0, "unused"));
        cluster.advance(Duration.ofMillis(members == 1 ? 1 : 22));

        assertThat(seen).containsExactly(CAUGHT_UP);
    }

    @Test
    void aSilentMemberIsAGapAndItsHistoryFollowsWhenItAnswers() {
        SimulatedCluster cluster = start(builder(3, 1));
        publish(cluster, 0, "room", "early");
        publish(cluster, 1, "room", "other");
        cluster.advance(SOON);
        cluster.stall(0, Duration.ofSeconds(5));

        List<Object> seen = replay(topic(cluster, 2, "room"));
        cluster.advance(Duration.ofMillis(4_200));

        Gap<String> gap = new Gap<>("room", cluster.origin(0), Priority.NORMAL, 1, 0, Gap.Reason.LOST);
        assertThat(withoutStarts(seen))
                .containsExactlyInAnyOrder(gap, "other", CAUGHT_UP)
                .endsWith(CAUGHT_UP);
        cluster.advance(SOON);
        assertThat(seen).endsWith(CAUGHT_UP, start(cluster, 1, 2), "early");
    }

    /** The member is declared dead before or after the replay stops waiting for it. */
    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "4, false", "4, true"})
    void aSilentMemberThatDiesIsOneGap(int silentSeconds, boolean hasPublished) {
        SimulatedCluster cluster = start(builder(3, 1));
        if (hasPublished) {
            publish(cluster, 0, "room", "early");
        }
        cluster.advance(SOON);
        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(Duration.ofSeconds(silentSeconds));

        List<Object> seen = replay(topic(cluster, 2, "room"));
        cluster.advance(Duration.ofSeconds(40));

        Gap<String> gap = new Gap<>("room", cluster.origin(0), Priority.NORMAL, 1, 0, Gap.Reason.LOST);
        assertThat(withoutStarts(seen)).containsExactly(gap, CAUGHT_UP);
    }

    @Test
    void aSilentMemberThatAnswersAndLaterDiesIsAnotherGap() {
        SimulatedCluster cluster = start(builder(3, 1));
        cluster.stall(0, Duration.ofSeconds(5));
        List<Object> seen = replay(topic(cluster, 2, "room"));
        cluster.advance(Duration.ofSeconds(20));

        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(Duration.ofSeconds(40));

        Gap<String> gap = new Gap<>("room", cluster.origin(0), Priority.NORMAL, 1, 0, Gap.Reason.LOST);
        assertThat(seen).containsExactly(gap, CAUGHT_UP, gap);
    }

    @Test
    void backpressureHoldsPublishersBackWhileASilentMemberDelaysTheHistory() {
        SimulatedCluster cluster = start(builder(3, 1)
                .settings(NodeSettings.defaults().withDissemination(topics -> topics.withRetainedBytes(8 << 20))));
        cluster.partition(Set.of(0), Set.of(2));
        List<Long> sequences = new ArrayList<>();
        topic(cluster, 2, "room")
                .with(SubscriberOptions.defaults().withStart(Start.RETAINED).withBackpressure(Duration.ofSeconds(30)))
                .messages()
                .subscribe(message -> sequences.add(message.sequence()));
        cluster.advance(Duration.ofMillis(100));

        topic(cluster, 1, "room")
                .publishAll(Flux.just("x".repeat(20_000)).repeat(599))
                .subscribe();
        cluster.advance(Duration.ofSeconds(15));

        assertThat(sequences).hasSize(600).isSorted();
    }

    @Test
    void aMemberThatDiesBeforeItAnswersIsAGap() {
        SimulatedCluster cluster = start(builder(3, 1));
        cluster.crash(0);

        List<Object> seen = replay(topic(cluster, 2, "room"));
        cluster.advance(Duration.ofMillis(4_200));

        assertThat(seen)
                .containsExactly(
                        new Gap<>("room", cluster.origin(0), Priority.NORMAL, 1, 0, Gap.Reason.LOST), CAUGHT_UP);
    }

    /** After 7 s only the publisher has evicted the streams, and after 20 s the reader has too. */
    @ParameterizedTest
    @ValueSource(ints = {7, 20})
    void idleTopicsAreReplayedAndContinue(int seconds) {
        SimulatedCluster cluster = start(builder(2, 1));
        String large = "x".repeat(100_000);
        publish(cluster, 0, "large", large);
        publishToInboxes(cluster, 2_000);
        cluster.advance(Duration.ofSeconds(seconds));

        List<Object> local = replay(topic(cluster, 0, "inbox.5"));
        List<Object> remote = replay(topic(cluster, 1, "inbox.5"));
        List<Object> chunked = replay(topic(cluster, 1, "large"));
        cluster.advance(SOON);
        publish(cluster, 0, "inbox.5", "next");
        cluster.advance(SOON);

        assertThat(remote)
                .containsExactly(start(cluster, 1, 2), "for 5", CAUGHT_UP, "next")
                .isEqualTo(local);
        assertThat(chunked).containsExactly(start(cluster, 1, 2), large, CAUGHT_UP);
    }

    @Test
    @Tag("full")
    void aPatternReplaysManyTopicsInOrderWithoutARoundTripForEach() {
        SimulatedCluster cluster = start(builder(3, 1).latency(Duration.ofMillis(30), Duration.ofMillis(2)));
        List<Object> written = new ArrayList<>();
        for (int round = 0; round < 6; round++) {
            for (int user = 0; user < 1_000; user++) {
                written.add(round + " for " + user);
                publish(cluster, round % 2, "inbox." + user, round + " for " + user);
            }
            cluster.advance(Duration.ofMillis(200));
        }
        cluster.advance(SOON);
        List<String> seen = new ArrayList<>();

        cluster.node(2)
                .matching("inbox.*", Codecs.utf8())
                .with(SubscriberOptions.defaults().withStart(Start.RETAINED))
                .deliveries()
                .subscribe(delivery -> seen.add(value(delivery).toString()));
        cluster.advance(Duration.ofSeconds(4));

        assertThat(seen).hasSameSizeAs(written);
        assertThat(new HashSet<Object>(seen)).isEqualTo(new HashSet<>(written));
        assertThat(seen.stream().map(value -> value.charAt(0))).isSorted();
    }

    @Test
    @Tag("full")
    void patternsThatReplayVeryManyTopicsDoNotGetTheirMemberBanned() {
        List<RejectReason> rejections = new ArrayList<>();
        SimulatedCluster cluster = start(builder(2, 1).observers(index -> new GrapevineObserver() {
            @Override
            public void rejected(RejectReason reason, String detail) {
                rejections.add(reason);
            }
        }));
        publishToInboxes(cluster, 25_000);
        cluster.advance(SOON);
        List<Object> seen = new ArrayList<>();

        for (int subscription = 0; subscription < 3; subscription++) {
            cluster.node(1)
                    .matching("inbox.*", Codecs.utf8())
                    .with(SubscriberOptions.defaults().withStart(Start.RETAINED))
                    .deliveries()
                    .subscribe(delivery -> seen.add(value(delivery)));
        }
        cluster.advance(Duration.ofSeconds(30));

        assertThat(rejections).doesNotContain(RejectReason.MISBEHAVED);
        assertThat(seen.stream().filter(String.class::isInstance).count()).isEqualTo(75_000);
    }

    @Test
    void aPatternReplaysIdleTopicsOnAMemberThatNeverKnewThem() {
        SimulatedCluster cluster = start(builder(2, 1));
        cluster.crash(1);
        cluster.awaitMembership(Duration.ofSeconds(30));
        publishToInboxes(cluster, 2_000);
        cluster.advance(Duration.ofSeconds(20));
        cluster.restart(1);
        List<Object> live = new ArrayList<>();
        List<Object> seen = new ArrayList<>();

        TopicPattern<String> inboxes = cluster.node(1).matching("inbox.*", Codecs.utf8());
        inboxes.deliveries().subscribe(live::add);
        inboxes.with(SubscriberOptions.defaults().withStart(Start.RETAINED))
                .deliveries()
                .subscribe(delivery -> seen.add(value(delivery)));
        cluster.advance(Duration.ofSeconds(10));

        assertThat(seen).hasSize(2_000).doesNotHaveDuplicates().allMatch(String.class::isInstance);
        assertThat(live).isEmpty();
    }

    /** The reader has room for 64 streams, and two publishers use 60 each. */
    @ParameterizedTest
    @ValueSource(ints = {10, 60})
    void aFullTableAtTheReaderLosesNothingSilently(int subscribed) {
        SimulatedCluster cluster = start(
                builder(3, 1).settings(NodeSettings.defaults().withDissemination(topics -> topics.withMaxStreams(64))));
        List<Delivery<String>> live = new ArrayList<>();
        for (int user = 60 - subscribed; user < 60; user++) {
            topic(cluster, 2, "inbox." + user).deliveries().subscribe(live::add);
        }
        cluster.advance(SOON);
        publishToInboxes(cluster, 60);
        cluster.advance(SOON);
        assertThat(live).hasSize(subscribed).allMatch(Message.class::isInstance);

        for (int user = 0; user < 60; user++) {
            publish(cluster, 1, "inbox." + user, "again");
        }
        cluster.advance(SOON);

        assertThat(live).hasSize(2 * subscribed).doesNotHaveDuplicates().anyMatch(Gap.class::isInstance);
        for (int user : List.of(45, 59)) {
            List<Object> seen = replay(topic(cluster, 2, "inbox." + user));
            cluster.advance(SOON);
            assertThat(withoutStarts(seen)).containsExactly("for " + user, "again", CAUGHT_UP);
        }
    }

    @Test
    @Tag("full")
    void among100000TopicsEachIsReplayedOrReportedAsNoLongerRetained() {
        SimulatedCluster cluster = start(builder(2, 1).encoding(false));
        publishToInboxes(cluster, 100_000);
        cluster.advance(Duration.ofSeconds(20));
        Map<Integer, List<Object>> seen = new TreeMap<>();

        for (int user = 0; user < 110_000; user += 100) {
            seen.put(user, replay(topic(cluster, 1, "inbox." + user)));
        }
        cluster.advance(SOON);
        seen.keySet().forEach(user -> publish(cluster, 0, "inbox." + user, "next"));
        cluster.advance(SOON);

        List<Object> forgotten = List.of(start(cluster, 2, 2), CAUGHT_UP, "next");
        seen.forEach((user, items) -> {
            List<Object> replayed = List.of(start(cluster, 1, 2), "for " + user, CAUGHT_UP, "next");
            if (user >= 100_000) {
                assertThat(items).containsExactly(CAUGHT_UP, "next");
            } else {
                assertThat(items).isIn(replayed, user < 90_000 ? forgotten : replayed);
            }
        });
        assertThat(seen.get(0)).isEqualTo(forgotten);
    }
}
