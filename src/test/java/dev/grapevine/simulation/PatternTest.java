package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import dev.grapevine.LogLines;
import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Member 1 subscribes to patterns, and member 0 publishes unless a test says otherwise. */
@Tag("ci")
class PatternTest {

    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final SubscriberOptions BACKPRESSURE =
            SubscriberOptions.defaults().withBackpressure(Duration.ofSeconds(30));

    private final SimulatedCluster cluster = start();

    @ParameterizedTest
    @CsvSource({
        "'', it must have 1 to",
        "' ', it must have 1 to",
        "orders., it must not start or end with a dot",
        "a..b, it must not start or end with a dot",
        "orders*, must each be a whole token",
        "a.>.b, > must be the last token"
    })
    void aMalformedPatternFailsAtTheCall(String pattern, String problem) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> pattern(pattern))
                .withMessageStartingWith("Malformed topic pattern '" + pattern + "': ")
                .withMessageContaining(problem);
    }

    @Test
    void nullsAndReservedPrefixesFailAtTheCall() {
        assertThatNullPointerException().isThrownBy(() -> pattern(null));
        assertThatNullPointerException().isThrownBy(() -> cluster.node(1).matching("a.*", null));
        assertThatIllegalArgumentException().isThrownBy(() -> pattern("\u0001a.*"));
        assertThatIllegalArgumentException().isThrownBy(() -> pattern("\u0002a.*"));
    }

    @Test
    void aTopicNameCannotStartALogLine() {
        pattern("orders.*")
                .with(SubscriberOptions.defaults()
                        .withBackoff(Duration.ZERO, Duration.ZERO)
                        .withMaxAttempts(1))
                .handle(message -> Mono.error(new IllegalStateException("down")))
                .subscribe();

        List<String> lines =
                LogLines.of("dev.grapevine.topic.HandlerInvoker", () -> publish("orders.a\r\nFORGED", "x"));

        assertThat(lines)
                .anyMatch(line -> line.contains("on topic orders.a??FORGED after"))
                .noneMatch(line -> line.contains("\nFORGED"));
    }

    @Test
    void topicsThatAppearLaterAreMatched() {
        List<String> one = values(pattern("orders.*"));
        List<String> rest = values(pattern("orders.>"));
        List<String> literal = values(pattern("orders"));

        List.of("orders", "orders.eu", "orders.eu.paid", "other.eu").forEach(name -> publish(name, "x"));

        assertThat(one).containsExactly("orders.eu=x");
        assertThat(rest).containsExactly("orders.eu=x", "orders.eu.paid=x");
        assertThat(literal).containsExactly("orders=x");
    }

    @Test
    void aTopicThatIsNamedLikeAPatternIsOnlyATopic() {
        List<String> ofPattern = values(pattern("a.*"));
        List<String> ofTopic = new ArrayList<>();
        topic(1, "a.*").messages().subscribe(message -> ofTopic.add(message.value()));

        publish("a.b", "1");
        publish("a.*", "2");

        assertThat(ofPattern).containsExactly("a.b=1", "a.*=2");
        assertThat(ofTopic).containsExactly("2");
    }

    @Test
    void bothPrioritiesAndCausalTopicsAreMatchedButInternalTopicsAreNot() {
        List<Delivery<String>> received = collect(pattern(">"));

        List.of("grapevine.cache.users", "spring.events", "springCloudBus").forEach(name -> publish(name, "x"));
        await(topic(0, "a").publish("normal"));
        await(topic(0, "a").publish("critical", Priority.CRITICAL));
        await(cluster.node(0).causalTopic("b", Codecs.utf8()).publish("causal"));

        assertThat(received)
                .containsExactly(
                        new Message<>("a", cluster.origin(0), Priority.NORMAL, 1, "normal"),
                        new Message<>("a", cluster.origin(0), Priority.CRITICAL, 1, "critical"),
                        new Message<>("b", cluster.origin(0), Priority.NORMAL, 1, "causal"));
    }

    @Test
    void ownMessagesAreDeliveredUnlessTheOptionsExcludeThem() {
        List<String> all = values(pattern("a.*"));
        List<String> remote =
                values(pattern("a.*").with(SubscriberOptions.defaults().withOwnMessages(false)));

        await(topic(1, "a.own").publish("x"));
        publish("a.remote", "x");

        assertThat(all).containsExactly("a.own=x", "a.remote=x");
        assertThat(remote).containsExactly("a.remote=x");
    }

    @Test
    void eachSubscriberOfAPatternHasItsOwnCodecAndUndecodableMessagesNameTheirTopic() {
        List<Delivery<String>> texts = collect(pattern("a.*"));
        List<Delivery<Envelope<Bytes>>> raw =
                collect(cluster.node(1).matching("a.*", Codecs.bytes()).envelopes());
        Envelope<Bytes> invalid = new Envelope<>(Bytes.wrap(new byte[] {-1}), Headers.of("tenant", "acme"));

        await(cluster.node(0).topic("a.b", Codecs.bytes()).envelopes().publish(invalid));

        assertThat(texts).containsExactly(gap("a.b", 1, 1, Gap.Reason.UNDECODABLE));
        assertThat(raw).containsExactly(new Message<>("a.b", cluster.origin(0), Priority.NORMAL, 1, invalid));
    }

    @Test
    void aMessageThatIsGivenUpNamesItsTopic() {
        List<Delivery<String>> gaps = new ArrayList<>();
        pattern("a.*")
                .with(SubscriberOptions.defaults()
                        .withBackoff(Duration.ZERO, Duration.ZERO)
                        .withMaxAttempts(2))
                .acknowledgeable()
                .filter(attempt -> !attempt.reject())
                .subscribe(attempt -> gaps.add(attempt.delivery()));

        publish("a.b", "x");

        assertThat(gaps).containsExactly(gap("a.b", 1, 1, Gap.Reason.GIVEN_UP));
    }

    @Test
    void messagesThatThePublisherNoLongerRetainsAreAGapOfTheirTopic() {
        List<Delivery<String>> received = collect(pattern("a.*"));
        publish("a.b", "1");
        Partition partition = cluster.partition(Set.of(0), Set.of(1));
        cluster.advance(Duration.ofSeconds(30));
        publish("a.b", "2".repeat(200_000)); // too much for a quiet topic
        await(topic(0, "other").publishAll(texts(20, 1 << 20)));

        partition.heal();
        cluster.advance(Duration.ofSeconds(60));

        assertThat(received)
                .containsExactly(
                        new Message<>("a.b", cluster.origin(0), Priority.NORMAL, 1, "1"),
                        gap("a.*", 1, 0, Gap.Reason.LOST),
                        gap("a.b", 2, 1, Gap.Reason.LOST),
                        gap("a.b", 2, 2, Gap.Reason.LOST));
    }

    @ParameterizedTest
    @EnumSource
    void aCrashIsAnOpenEndedGapOfEachMatchingTopic(Start start) {
        List<Delivery<String>> received =
                collect(pattern("a.*").with(SubscriberOptions.defaults().withStart(start)));
        List.of("a.b", "a.b", "other").forEach(name -> publish(name, "x"));
        await(cluster.node(0).causalTopic("a.c", Codecs.utf8()).publish("x"));
        received.clear();

        cluster.crash(0);
        cluster.advance(Duration.ofSeconds(30));

        assertThat(received)
                .containsExactlyInAnyOrder(gap("a.b", 3, 2, Gap.Reason.LOST), gap("a.c", 2, 1, Gap.Reason.LOST));
    }

    @ParameterizedTest
    @ValueSource(strings = {"BACKLOG", "DROP_OLDEST", "DROP_NEWEST"})
    void overflowAccountsForEveryMessageOfEachTopicInOrder(String queue) {
        SubscriberOptions options = queue.equals("BACKLOG")
                ? SubscriberOptions.defaults()
                : SubscriberOptions.defaults().withBuffer(10, Overflow.valueOf(queue));
        Sinks.Empty<Void> gate = Sinks.empty();
        List<Delivery<String>> received = gated(pattern("a.*").with(options), gate);

        await(Flux.range(0, 600).concatMap(i -> topic(0, "a." + i % 3).publishAll(texts(1, 10_000))));
        gate.tryEmitEmpty().orThrow();
        cluster.advance(Duration.ofSeconds(1));

        assertThat(positions(received)).isEqualTo(Map.of("a.0", 200L, "a.1", 200L, "a.2", 200L));
        assertThat(gaps(received)).extracting(Gap::reason).containsOnly(Gap.Reason.OVERFLOW);
        assertThat(gaps(received)).extracting(Gap::topic).containsOnly("a.0", "a.1", "a.2");
    }

    @Test
    void aRetainedStartReplaysAllMatchingTopicsAndThenFollowsThem() {
        await(Flux.range(0, 50).concatMap(i -> topic(0, "a." + i % 5).publish("x".repeat(1_000))));
        await(topic(1, "a.own").publish("x", Priority.CRITICAL));
        publish("other", "x");

        List<Delivery<String>> received = collect(pattern("a.*").with(BACKPRESSURE.withStart(Start.RETAINED)));
        publish("a.0", "x");
        publish("a.new", "x");

        assertThat(gaps(received)).isEmpty();
        assertThat(positions(received))
                .isEqualTo(
                        Map.of("a.0", 11L, "a.1", 10L, "a.2", 10L, "a.3", 10L, "a.4", 10L, "a.own", 1L, "a.new", 1L));
    }

    /** The messages take several times the backlog, and the publisher ends only shortly before the handler. */
    @ParameterizedTest
    @CsvSource({"0, 10, 256", "0, 3000, 1000", "1, 3000, 256"})
    void backpressureCoversAllMatchingTopicsTogether(int publisher, int topics, int concurrency) {
        int count = 3_000;
        String value = "x".repeat(10_000);
        List<Delivery<String>> gaps = new ArrayList<>();
        int[] handled = {0};
        pattern("a.*")
                .with(BACKPRESSURE)
                .handle(message ->
                        Mono.delay(Duration.ofMillis(2), cluster.scheduler()).doOnNext(done -> handled[0]++))
                .subscribe(unhandled -> gaps.add(unhandled.delivery()));
        cluster.advance(Duration.ofMillis(100));

        Flux<Void> calls = Flux.range(0, count)
                .flatMap(i -> topic(publisher, "a." + i % topics).publish(value), concurrency);
        cluster.await(calls.then(), PATIENCE);

        assertThat(handled[0]).isGreaterThan(count - 1_500);
        assertThat(cluster.runUntil(() -> handled[0] == count, PATIENCE)).isTrue();
        assertThat(gaps).isEmpty();
    }

    @Test
    void aStalledPatternHoldsBackOnlyItsTopicsAndOnlyUntilItIsCancelled() {
        Disposable stalled = pattern("a.*")
                .with(BACKPRESSURE)
                .handle(message -> Mono.never())
                .subscribe();
        cluster.advance(Duration.ofMillis(100));
        Disposable matching = topic(0, "a.b").publishAll(texts(2_000, 10_000)).subscribe();

        await(topic(0, "other").publishAll(texts(2_000, 10_000)));
        assertThat(matching.isDisposed()).isFalse();

        stalled.dispose();
        assertThat(cluster.runUntil(matching::isDisposed, Duration.ofSeconds(1)))
                .isTrue();
    }

    @Test
    void aHandlerWithBackpressureMayPublishToAMatchingTopic() {
        int[] answers = {0};
        pattern("a.*")
                .with(BACKPRESSURE)
                .handle(message -> message.topic().equals("a.in")
                        ? Mono.delay(Duration.ofMillis(1), cluster.scheduler())
                                .then(topic(1, "a.out").publish("done"))
                        : Mono.fromRunnable(() -> answers[0]++))
                .subscribe();
        cluster.advance(Duration.ofMillis(100));

        topic(0, "a.in").publishAll(texts(2_000, 10_000)).subscribe();

        assertThat(cluster.runUntil(() -> answers[0] == 2_000, Duration.ofSeconds(10)))
                .isTrue();
    }

    @Test
    void aSubscriptionFromBeforeTheStartGetsEverythingAndCompletesWithTheStop() {
        cluster.crash(1);
        cluster.restart(1);
        List<String> signals = new ArrayList<>();
        pattern("a.*").messages().map(Message::topic).concatWithValues("end").subscribe(signals::add);
        cluster.awaitMembership(PATIENCE);
        await(Flux.range(0, 3).concatMap(i -> topic(0, "a.b").publishAll(texts(1, 5_000))));

        cluster.stop(1);
        pattern("b.*").messages().then(Mono.just("end")).subscribe(signals::add);
        cluster.advance(Duration.ofSeconds(10));
        pattern("c.*").messages().then(Mono.just("end")).subscribe(signals::add);
        cluster.advance(Duration.ofSeconds(1));

        assertThat(signals).containsExactly("a.b", "a.b", "a.b", "end", "end", "end");
    }

    @Test
    void eachOfThousandsOfPatternsGetsOnlyItsMessagesAndIsReleasedWhenCancelled() {
        int count = TestScale.size(1_000, 10_000);
        await(Flux.range(0, 1_000).flatMap(i -> topic(0, i + ".b").publish("before")));
        List<String> received = new ArrayList<>();
        List<Disposable> subscriptions = IntStream.range(0, count)
                .mapToObj(i -> pattern(i + ".*").messages().subscribe(each -> received.add(i + "=" + each.topic())))
                .toList();

        await(Flux.range(0, count).concatMap(i -> topic(0, i + ".b").publish("x")));
        assertThat(received.stream().sorted().toList())
                .isEqualTo(IntStream.range(0, count)
                        .mapToObj(i -> i + "=" + i + ".b")
                        .sorted()
                        .toList());
        assertThat(patternEntries()).isGreaterThan(count);

        subscriptions.forEach(Disposable::dispose);
        cluster.advance(Duration.ofSeconds(1));
        assertThat(patternEntries()).isZero();
    }

    @Test
    void theWarningCountsADeadPublisherOnceHoweverManyTopicsAndPatternsItServed() {
        await(Flux.range(0, 100).flatMap(i -> topic(0, i + ".b").publish("x")));
        IntStream.range(0, 50).forEach(i -> values(pattern(i + ".*")));
        values(pattern("*.b"));
        cluster.advance(Duration.ofSeconds(1));

        List<String> lines = LogLines.of("dev.grapevine.runtime.topic.DeliveryWarnings", () -> {
            cluster.crash(0);
            cluster.advance(Duration.ofMinutes(1));
        });

        assertThat(lines).allMatch(line -> line.contains(" of 1 publisher(s) "));
        assertThat(lines).filteredOn(line -> line.contains("topic '*.b'")).hasSize(1);
        assertThat(lines).filteredOn(line -> line.contains("further topics")).hasSize(1);
    }

    private long patternEntries() {
        return ObjectGraph.sizes(cluster.node(1)).entrySet().stream()
                .filter(size -> size.getKey().matches(".*(Node.children|Subscriptions.since|TopicViews.subscribed)"))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    private static SimulatedCluster start() {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(2).backlogBytes(4 << 20).start();
        cluster.awaitMembership(PATIENCE);
        cluster.advance(Duration.ofSeconds(10));
        return cluster;
    }

    private TopicPattern<String> pattern(String pattern) {
        return cluster.node(1).matching(pattern, Codecs.utf8());
    }

    private Topic<String> topic(int member, String name) {
        return cluster.node(member).topic(name, Codecs.utf8());
    }

    private void publish(String topic, String value) {
        await(topic(0, topic).publish(value));
    }

    /** Waits for publish calls and for the delivery of their messages. */
    private void await(Publisher<Void> calls) {
        cluster.await(Mono.when(calls), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));
    }

    private Gap<String> gap(String topic, long from, long to, Gap.Reason reason) {
        return new Gap<>(topic, cluster.origin(0), Priority.NORMAL, from, to, reason);
    }

    private static Flux<String> texts(int count, int length) {
        String text = "x".repeat(length);
        return Flux.range(0, count).map(ignored -> text);
    }

    private static List<String> values(TopicPattern<String> pattern) {
        List<String> received = new ArrayList<>();
        pattern.messages().subscribe(message -> received.add(message.topic() + "=" + message.value()));
        return received;
    }

    private static <T> List<Delivery<T>> collect(TopicPattern<T> pattern) {
        List<Delivery<T>> received = new ArrayList<>();
        pattern.deliveries().subscribe(received::add);
        return received;
    }

    /** Takes one delivery, and no more until the gate opens. */
    private static List<Delivery<String>> gated(TopicPattern<String> pattern, Sinks.Empty<Void> gate) {
        List<Delivery<String>> received = new ArrayList<>();
        pattern.deliveries().delayUntil(delivery -> gate.asMono()).subscribe(received::add);
        return received;
    }

    private static List<Gap<String>> gaps(List<Delivery<String>> received) {
        return received.stream()
                .filter(Gap.class::isInstance)
                .map(delivery -> (Gap<String>) delivery)
                .toList();
    }

    /** Returns the last sequence of each topic, after checking that messages and gaps cover it once and in order. */
    private static Map<String, Long> positions(List<Delivery<String>> received) {
        Map<String, Long> last = new TreeMap<>();
        for (Delivery<String> delivery : received) {
            if (delivery instanceof Gap<String> gap) {
                assertThat(gap.from()).isEqualTo(last.getOrDefault(gap.topic(), 0L) + 1);
                last.put(gap.topic(), gap.to());
            } else if (delivery instanceof Message<String> message) {
                assertThat(message.sequence()).isEqualTo(last.merge(message.topic(), 1L, Long::sum));
            }
        }
        return last;
    }
}
