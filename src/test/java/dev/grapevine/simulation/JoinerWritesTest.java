package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.network.FrameCarrier;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Writes on a node whose initial sync has not ended. */
@NullMarked
@Tag("ci")
class JoinerWritesTest {

    private static final Duration HOUR = Duration.ofHours(1);

    private final SimulationContext context =
            new SimulationContext(1, "run the test again", LinkLimits.defaults(), FrameCarrier.encoding());
    private final Grapevine first = builder().epoch(5).build();
    private final Grapevine joiner = builder().seeds("node-0").build();

    @BeforeEach
    void fill() {
        context.network().conditions().latency(Duration.ofMillis(20), Duration.ZERO);
        completes(1000, first.start().then(map(first).putAll(Map.of("a", "1", "b", "2", "c", "3"))));
    }

    @Test
    void removalsAndUpdatesActOnTheClustersValues() {
        completes(1, joiner.start());
        completes(
                2000,
                Mono.when(
                        map(joiner).remove("a"),
                        map(joiner).removeAll(List.of("b")),
                        map(joiner).update("c", value -> value + "!")));
        assertThat(map(first).snapshot()).isEqualTo(Map.of("c", "3!"));
    }

    @Test
    void theOtherTypesActOnTheClustersValues() {
        completes(
                100,
                Mono.when(
                        first.set("s", Codecs.utf8()).add("x"),
                        first.flag("f").enable(),
                        first.counter("n").add(5),
                        first.register("r", Codecs.utf8()).set("x"),
                        first.counters("k", Codecs.utf8(), HOUR).add("x", 5),
                        expiring(first).put("x", "x")));
        completes(1, joiner.start());
        completes(
                2000,
                Mono.when(
                        joiner.set("s", Codecs.utf8()).remove("x"),
                        joiner.flag("f").disable(),
                        joiner.counter("n").reset(),
                        joiner.counter("n").add(2),
                        joiner.register("r", Codecs.utf8()).clear(),
                        joiner.counters("k", Codecs.utf8(), HOUR).reset("x"),
                        expiring(joiner).touch("x").doOnNext(found -> assertThat(found)
                                .isTrue()),
                        joiner.dropStore("m")));
        assertThat(first.set("s", Codecs.utf8()).size()).isZero();
        assertThat(first.flag("f").isEnabled()).isFalse();
        assertThat(first.counter("n").value()).isEqualTo(2);
        assertThat(first.register("r", Codecs.utf8()).get()).isNull();
        assertThat(first.counters("k", Codecs.utf8(), HOUR).value("x")).isZero();
        assertThat(map(first).size()).isZero();
    }

    @Test
    void aPutWaitsOnlyBehindARemovalOfItsKey() {
        completes(1, joiner.start());
        StepVerifier ordered = StepVerifier.create(
                        Mono.when(map(joiner).remove("a"), map(joiner).put("a", "new")))
                .expectComplete()
                .verifyLater();
        completes(1, map(joiner).put("b", "new"));
        completes(
                2000,
                Mono.when(map(joiner).putAll(Map.of("c", "new")), map(joiner).remove("c")));
        ordered.verify(Duration.ofSeconds(1));
        assertThat(map(first).snapshot()).isEqualTo(Map.of("a", "new", "b", "new"));
    }

    @Test
    void aCancelledRemovalIsDropped() {
        completes(1, joiner.start());
        map(joiner).remove("a").subscribe().dispose();
        completes(2000, joiner.ready());
        assertThat(map(first).get("a")).isEqualTo("1");
    }

    @Test
    void removalsBeforeTheJoinCompleteImmediatelyAndReachTheClustersValues() {
        completes(
                1, map(joiner).remove("a").then(joiner.bind()).then(map(joiner).remove("b")));
        completes(2000, joiner.join().then(joiner.ready()));
        assertThat(map(first).snapshot()).isEqualTo(Map.of("c", "3"));
    }

    @Test
    void aRemovalBeforeTheJoinSparesLaterWrites() {
        completes(
                10,
                joiner.bind()
                        .then(map(joiner).removeAll(List.of("a", "b")))
                        .then(map(joiner).put("a", "new")));
        completes(2000, map(first).put("b", "new").then(joiner.join()).then(joiner.ready()));
        assertThat(map(first).snapshot()).isEqualTo(Map.of("a", "new", "b", "new", "c", "3"));
    }

    @Test
    void anUpdateThatPrecedesTheStartWaitsForTheSync() {
        completes(2000, Mono.when(map(joiner).update("c", value -> value + "!"), joiner.start()));
        assertThat(map(first).get("c")).isEqualTo("3!");
    }

    @Test
    void anUpdateThatPrecedesTheBindWaitsForALaterJoin() {
        map(joiner).update("c", value -> value + "!").subscribe();
        completes(1000, joiner.bind());
        completes(2000, joiner.join().then(joiner.ready()));

        assertThat(map(first).get("c")).isEqualTo("3!");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "!"})
    void anUpdateBetweenBindAndJoinActsOnTheClustersValue(String suffix) {
        completes(
                2000,
                joiner.bind()
                        .then(map(joiner).update("c", value -> value + suffix))
                        .then(joiner.join()));

        assertThat(map(first).get("c")).isEqualTo("3" + suffix);
    }

    @Test
    void anUpdateBetweenBindAndJoinDoesNotDeadlockBehindAnEarlierOne() {
        Mono<String> update = map(joiner).update("c", value -> value + "!");
        update.subscribe();
        completes(2000, joiner.bind().then(update).then(joiner.join()));

        assertThat(map(first).get("c")).isEqualTo("3!!");
    }

    @Test
    void aWriteThatFollowsAnUpdateFromBeforeTheBindDoesNotDeadlockTheStart() {
        map(joiner).update("c", value -> value + "!").subscribe();
        completes(1, map(joiner).put("c", "early").then(map(joiner).putAll(Map.of("c", "bulk"))));
        completes(2000, joiner.bind().then(map(joiner).put("c", "last")).then(joiner.join()));

        assertThat(map(first).get("c")).isEqualTo("last");
    }

    @Test
    void aVisibleWriteFromBeforeTheStartCompletesWhenOtherMembersReadIt() {
        ReplicatedMap<String, String> visible = map(joiner).withReadYourWrites();
        Mono<Void> writes = Mono.when(
                visible.put("a", "new").then(assertLatest("a", "new")),
                visible.remove("b").then(assertLatest("b", null)));

        completes(10_000, Mono.when(writes, joiner.start()));
    }

    @Test
    void aVisibleWriteBetweenBindAndJoinCompletesWhenOtherMembersReadIt() {
        Mono<Void> put = map(joiner).withReadYourWrites().put("a", "new");

        completes(10_000, joiner.bind().then(put).then(assertLatest("a", "new")).then(joiner.join()));
    }

    @Test
    void aNodeWithoutSeedsJoinsForACallThatNeedsAMajority() {
        Grapevine writer = builder().build();
        Grapevine counter = builder().build();

        completes(1000, writer.bind().then(map(writer).withReadYourWrites().put("a", "1")));
        completes(
                1000, counter.bind().then(counter.atomicMap("n", Codecs.utf8()).put("a", "1")));
    }

    private Mono<Void> assertLatest(String key, @Nullable String expected) {
        return Mono.defer(() -> map(first).getLatest(key))
                .doOnSuccess(value -> assertThat(value).isEqualTo(expected))
                .then();
    }

    @Test
    void putIfAbsentSeesTheClustersValues() {
        completes(1, joiner.start());
        completes(
                2000, Mono.when(map(joiner).putIfAbsent("a", "new"), map(joiner).putIfAbsent("d", "4")));

        assertThat(map(first).snapshot()).isEqualTo(Map.of("a", "1", "b", "2", "c", "3", "d", "4"));
    }

    @Test
    void aResetBetweenBindAndJoinActsOnTheClustersValue() {
        completes(100, first.counter("n").add(5));
        completes(2000, joiner.bind().then(joiner.counter("n").reset()).then(joiner.join()));

        assertThat(first.counter("n").value()).isZero();
    }

    @Test
    void aStopRightAfterTheStartKeepsARemovalFromBeforeIt() {
        completes(3000, map(joiner).remove("a").then(joiner.start()).then(joiner.stop()));

        assertThat(map(first).snapshot()).isEqualTo(Map.of("b", "2", "c", "3"));
    }

    @Test
    void aNodeWithoutSeedsDoesNotWait() {
        Grapevine lone = builder().build();
        completes(1, lone.start().then(map(lone).remove("a")));
    }

    @Test
    void aNodeThatCannotReachItsClusterWritesAfterTheGracePeriod() {
        context.network().crash(context.network().hosts().get(0));
        completes(15_000, joiner.start().then(map(joiner).remove("a")));
    }

    @Test
    void aRefusedNodeFailsTheCallAfterTheTimeout() {
        Grapevine refused = builder()
                .seeds("node-0")
                .memberId(first.self().origin().id())
                .epoch(1)
                .build();
        fails(126_000, refused.start().then(map(refused).remove("a")), "not ready after readyTimeout");
        completes(1, map(refused).put("a", "new"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLeaveOrStopFailsTheWaitingCallAndKeepsAcknowledgedWrites(boolean stops) {
        completes(1, joiner.start().then(map(joiner).put("b", "new")));
        fails(
                20_000,
                Mono.whenDelayError(map(joiner).remove("a"), stops ? joiner.stop() : joiner.leave()),
                "nothing was written");
        assertThat(map(first).snapshot()).isEqualTo(Map.of("a", "1", "b", "new", "c", "3"));
    }

    private void completes(long millis, Mono<?> call) {
        verify(millis, StepVerifier.create(call.then()).expectComplete());
    }

    private void fails(long millis, Mono<?> call, String message) {
        verify(millis, StepVerifier.create(call).expectErrorSatisfies(error -> assertThat(error)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(message)));
    }

    private void verify(long millis, StepVerifier steps) {
        StepVerifier subscribed = steps.verifyLater();
        context.runUntil(() -> false, Duration.ofMillis(millis));
        subscribed.verify(Duration.ofSeconds(1));
    }

    private GrapevineBuilder builder() {
        return SimulatedBuilders.onNextHost(context);
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("m", Codecs.utf8());
    }

    private static ReplicatedMap<String, String> expiring(Grapevine node) {
        return node.map(
                "e", Codecs.utf8(), Codecs.utf8(), MapOptions.<String>defaults().withTimeToLive(HOUR));
    }
}
