package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;
import reactor.test.publisher.TestPublisher;

/** Each call does what it says or fails at once: before the start, in a subscriber, twice, and after the stop. */
class CallsAtAnyTimeTest extends LoopbackNodes {

    private static final String DONE = "done";
    private static final String WAITS = "waits for the start";
    private static final String NOT_BOUND = "The node is not bound";
    private static final String STOPPED = "The node has stopped";

    private record Call(String name, Function<Grapevine, Mono<?>> of, String early, String late) {
        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<Call> calls() {
        return Stream.of(
                new Call("join", Grapevine::join, NOT_BOUND, STOPPED),
                new Call("ready", Grapevine::ready, WAITS, DONE),
                new Call("updateMetadata", node -> node.updateMetadata(Map.of("a", "b")), DONE, STOPPED),
                new Call("publish", node -> topic(node).publish("a"), WAITS, STOPPED),
                new Call("publishAll", node -> topic(node).publishAll(Flux.just("a", "b")), WAITS, STOPPED),
                new Call("put", node -> map(node).put("a", "b"), DONE, STOPPED),
                new Call("remove", node -> map(node).remove("a"), DONE, STOPPED),
                new Call("put to", node -> map(node).put("a", "b", Replicas.to(1), PATIENCE), NOT_BOUND, STOPPED),
                new Call("remove at", node -> map(node).remove("a", Replicas.all(), PATIENCE), NOT_BOUND, STOPPED),
                new Call("caughtUp", node -> map(node).caughtUp(Replicas.majority(), PATIENCE), NOT_BOUND, STOPPED),
                new Call("awaitConverged", node -> map(node).awaitConverged(PATIENCE), NOT_BOUND, STOPPED),
                new Call("update", node -> map(node).update("a", value -> "b"), WAITS, STOPPED),
                new Call("putIfAbsent", node -> map(node).putIfAbsent("a", "b"), WAITS, STOPPED),
                new Call("visible put", node -> map(node).withReadYourWrites().put("a", "b"), WAITS, STOPPED),
                new Call("putAll", node -> map(node).putAll(Map.of("a", "b")), DONE, STOPPED),
                new Call("removeAll", node -> map(node).removeAll(List.of("a")), DONE, STOPPED),
                new Call("put for a time", node -> leases(node).put("a", "b", PATIENCE), DONE, STOPPED),
                new Call("add", node -> node.set("set", Codecs.utf8()).add("a"), DONE, STOPPED),
                new Call("enable", node -> node.flag("flag").enable(), DONE, STOPPED),
                new Call("count", node -> node.counter("counter").add(1), DONE, STOPPED),
                new Call("reset", node -> node.counter("counter").reset(), DONE, STOPPED),
                new Call("set", node -> node.register("register", Codecs.utf8()).set("a"), DONE, STOPPED),
                new Call("enter", node -> users(node).enter("a", "b"), DONE, STOPPED),
                new Call("leave", node -> users(node).leave("a"), DONE, STOPPED),
                new Call(
                        "majorityOnly", node -> map(node).majorityOnly().put("a", "b"), "has not joined yet", STOPPED));
    }

    @ParameterizedTest
    @MethodSource("calls")
    void aCallEndsWheneverItIsMade(Call call) {
        Grapevine node = alone();
        CompletableFuture<?> early = call.of.apply(node).toFuture();
        assertThat(early.isDone()).isEqualTo(!call.early.equals(WAITS));
        node.start().block(PATIENCE);
        assertThat(outcome(Mono.fromFuture(early))).contains(call.early.equals(WAITS) ? DONE : call.early);
        Mono<?> twice = call.of.apply(node);
        assertThat(node.views().map(view -> outcome(twice) + outcome(twice)).blockFirst(PATIENCE))
                .isEqualTo(DONE + DONE);
        node.stop().block(PATIENCE);
        assertThat(outcome(call.of.apply(node))).isEqualTo(call.late);
    }

    @Test
    void aStopFailsAPutAllWhoseSourceIsIdleAndCancelsTheSource() {
        Grapevine node = alone();
        node.start().block(PATIENCE);
        TestPublisher<Map.Entry<String, String>> source = TestPublisher.create();
        StepVerifier.create(map(node).majorityOnly().putAll(source.flux()))
                .then(() -> node.stop().block(PATIENCE))
                .expectErrorMessage(STOPPED)
                .verify(PATIENCE);
        source.assertCancelled();
    }

    @Test
    void comparisonsCompleteAfterTheStop() {
        Grapevine node = alone();
        node.start().then(node.stop()).block(PATIENCE);
        StepVerifier.create(node.comparisons()).expectComplete().verify(PATIENCE);
    }

    private static ReplicatedMap<String, String> leases(Grapevine node) {
        MapOptions<String> hour = MapOptions.<String>defaults().withTimeToLive(Duration.ofHours(1));
        return node.map("leases", Codecs.utf8(), Codecs.utf8(), hour);
    }

    private static Presence<String, String> users(Grapevine node) {
        return node.presence("users", Codecs.utf8(), Codecs.utf8());
    }

    @Test
    void whatDataTypesWereToldBeforeTheStartIsThereAfterIt() {
        Grapevine node = alone();
        leases(node).put("k", "v").block(PATIENCE);
        node.set("set", Codecs.utf8()).add("e").block(PATIENCE);
        node.flag("flag").enable().block(PATIENCE);
        node.counter("counter").add(5).block(PATIENCE);
        node.counter("counter").add(-2).block(PATIENCE);
        node.register("register", Codecs.utf8()).set("v").block(PATIENCE);
        users(node).enter("ann", "phone").block(PATIENCE);
        assertThat(node.counter("counter").value()).isZero();
        node.start().block(PATIENCE);
        node.counter("counter").add(1).block(PATIENCE); // comes after those before it
        assertThat(node.counter("counter").value()).isEqualTo(4);
        assertThat(leases(node).get("k")).isEqualTo("v");
        assertThat(node.set("set", Codecs.utf8()).contains("e")).isTrue();
        assertThat(node.flag("flag").isEnabled()).isTrue();
        assertThat(node.register("register", Codecs.utf8()).get()).isEqualTo("v");
        assertThat(users(node).snapshot()).extracting(Present::key).containsExactly("ann");
    }

    @Test
    void aNodeThatStoppedBeforeItsStartSaysSo() {
        Grapevine node = alone();
        assertThat(outcome(node.leave())).isEqualTo(DONE);
        assertThat(outcome(node.stop().then(node.stop()).then(node.leave()))).isEqualTo(DONE);
        for (Mono<?> late : List.of(node.start(), node.bind(), node.join(), node.updateMetadata(Map.of()))) {
            assertThat(outcome(late)).isEqualTo(STOPPED);
        }
    }

    @Test
    void streamsMayBeOpenedAtAnyTimeAndEndWithTheNode() {
        Grapevine node = alone();
        List<Flux<?>> streams = List.of(
                node.membership(),
                node.views(),
                node.joinState(),
                node.health(),
                node.tuning(),
                node.quorum(),
                topic(node).messages(),
                topic(node).deliveries(),
                topic(node).acknowledgeable(),
                topic(node).handle(message -> Mono.empty()),
                topic(node).with(SubscriberOptions.defaults()).messages(),
                topic(node).from(Start.RETAINED).messages(),
                map(node).changes(),
                map(node).majorityOnly().changes());
        List<CompletableFuture<Void>> early =
                streams.stream().map(stream -> stream.then().toFuture()).toList();
        node.start().block(PATIENCE);
        assertThat(early).noneMatch(CompletableFuture::isDone);
        node.stop().block(PATIENCE);
        assertThat(early)
                .allSatisfy(end -> assertThat(outcome(Mono.fromFuture(end))).isEqualTo(DONE));
        assertThat(streams).allSatisfy(late -> assertThat(outcome(late.then())).isEqualTo(DONE));
    }

    private Grapevine alone() {
        return keep(Grapevine.builder("test").bind("127.0.0.1:0").expectedMembers(1));
    }

    private static Topic<String> topic(Grapevine node) {
        return node.topic("topic", Codecs.utf8());
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("map", Codecs.utf8());
    }

    private static String outcome(Mono<?> call) {
        try {
            call.block(PATIENCE);
            return DONE;
        } catch (RuntimeException failure) {
            return String.valueOf(failure.getMessage());
        }
    }
}
