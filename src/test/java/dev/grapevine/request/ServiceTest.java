package dev.grapevine.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.test.StepVerifier;

/** Requests on simulated members with default settings. */
class ServiceTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).seed(7).start();

    @BeforeEach
    void form() {
        cluster.awaitMembership(LIMIT);
    }

    private RequestService<String, String> at(int member) {
        return cluster.node(member).service("echo", Codecs.utf8(), Codecs.utf8());
    }

    private Serving serve(int member, Function<Request<String>, Publisher<String>> handler) {
        return await(at(member).serve(handler));
    }

    private Serving serveName(int member) {
        return serve(member, request -> Mono.just("m" + member));
    }

    private <T> T await(Mono<T> call) {
        return cluster.await(call, LIMIT);
    }

    private <T> Mono<T> after(long millis, T value) {
        return Mono.delay(Duration.ofMillis(millis), cluster.scheduler()).thenReturn(value);
    }

    /** Returns the error of a call, which must arrive within the limit. */
    private Throwable errorOf(Publisher<?> call, Duration limit) {
        AtomicReference<Throwable> error = new AtomicReference<>();
        Flux.from(call).subscribe(null, error::set);
        assertThat(cluster.runUntil(() -> error.get() != null, limit)).isTrue();
        return error.get();
    }

    @Test
    void aHandlerSeesTheValueTheSenderAndTheDeadline() {
        serve(
                1,
                request -> Mono.just(request.value() + " " + request.sender().name() + " "
                        + request.timeLeft().orElseThrow().toSeconds()));
        cluster.faults().clock(1, Duration.ofHours(1));

        Mono<String> call = at(0).with(CallOptions.defaults().withTimeout(Duration.ofMillis(3_500)))
                .request("hi");

        assertThat(await(call)).isEqualTo("hi " + cluster.node(0).self().name() + " 3");
    }

    @Test
    void idleRespondersTakeTurnsAndABusyOneIsAvoided() {
        serveName(1);
        serve(2, request -> request.value().equals("hang") ? Mono.never() : Mono.just("m2"));
        assertThat(await(Flux.range(0, 4).concatMap(i -> at(0).request("")).collectList()))
                .containsExactlyInAnyOrder("m1", "m2", "m1", "m2");

        at(0).with(CallOptions.defaults().withMember(cluster.node(2).self()))
                .request("hang")
                .onErrorComplete()
                .subscribe();

        assertThat(await(Flux.range(0, 4).concatMap(i -> at(0).request("")).collectList()))
                .containsOnly("m1");
    }

    @Test
    void aResponderThatFailsFastDoesNotAttractTheCalls() {
        serve(0, request -> after(200, "ok"));
        serve(1, request -> after(200, "ok"));
        serve(2, request -> Mono.error(new IllegalStateException("database down")));

        Flux<String> replies = Flux.interval(Duration.ofMillis(10), cluster.scheduler())
                .take(1_000)
                .flatMap(tick -> at(0).request("").onErrorComplete());

        assertThat(await(replies.count())).isGreaterThan(900);
    }

    @Test
    @Tag("full")
    void anOverloadedResponderKeepsItsThroughputAndRefusesTheRestUnstarted() {
        await(at(1).serve(16, request -> after(200, "ok"))); // 80 requests per second

        Flux<String> replies = Flux.interval(Duration.ofMillis(5), cluster.scheduler())
                .take(8_000)
                .flatMap(tick -> at(0).request("").onErrorComplete(NoResponderException.class), 8_000);

        assertThat(await(replies.count())).isGreaterThan(40 * 80);
    }

    @Test
    void aResponderUnderTwiceItsLoadKeepsItsThroughputWhenCallersCancel() {
        await(at(1).serve(10, request -> after(100, "ok"))); // 100 requests per second

        Flux<String> replies = Flux.interval(Duration.ofMillis(5), cluster.scheduler())
                .take(4_000)
                .flatMap(
                        tick -> at(0).request("").timeout(Duration.ofSeconds(1), Mono.empty(), cluster.scheduler()),
                        4_000);

        assertThat(await(replies.count())).isGreaterThan(20 * 90);
    }

    @Test
    void anOverloadedResponderKeepsItsThroughputWhenARequestTakesMostOfItsTimeout() {
        await(at(1).serve(70, request -> after(700, "ok"))); // 100 requests per second
        RequestService<String, String> brief = at(0).with(CallOptions.defaults().withTimeout(Duration.ofSeconds(1)));

        Flux<String> replies = Flux.interval(Duration.ofMillis(5), cluster.scheduler())
                .take(4_000)
                .flatMap(tick -> brief.request("").onErrorComplete(), 4_000);

        assertThat(await(replies.count())).isGreaterThan(20 * 50);
    }

    @Test
    void requestsThatWaitBehindAnotherCallersStreamMoveToAnIdleResponderAndRunOnce() {
        List<String> runs = new ArrayList<>();
        await(at(1).serve(1, request -> {
            runs.add(request.value());
            return Flux.never();
        }));
        Disposable occupant = at(1).stream("occupant").subscribe();
        await(at(2).serve(4, request -> after(20, request.value()).doOnNext(runs::add)));
        List<String> values = IntStream.range(0, 40).mapToObj(String::valueOf).toList();

        cluster.await(Flux.fromIterable(values).flatMap(at(0)::request).then(), Duration.ofSeconds(1));
        occupant.dispose();
        cluster.advance(Duration.ofSeconds(1));

        assertThat(runs).first().isEqualTo("occupant");
        assertThat(runs.subList(1, runs.size())).containsExactlyInAnyOrderElementsOf(values);
    }

    @Test
    void aResponderBehindARejectingFirewallIsCalledThroughARelay() {
        serveName(1);
        cluster.faults().reject(Set.of(0), Set.of(1));
        cluster.advance(Duration.ofSeconds(30));

        assertThat(cluster.await(at(0).request(""), LIMIT)).isEqualTo(cluster.await(at(1).request(""), LIMIT));
    }

    @Test
    void aSmallFirstReplyDoesNotOpenTheWindowForLargeOnes() {
        AtomicInteger produced = new AtomicInteger();
        String chunk = "x".repeat(1 << 20);
        serve(1, request -> Flux.range(0, 100)
                .map(i -> i == 0 ? "header" : chunk)
                .doOnNext(reply -> produced.incrementAndGet()));

        await(at(0).stream("").take(2, false).then());
        cluster.advance(Duration.ofSeconds(5));

        assertThat(produced.get()).isLessThanOrEqualTo(20);
    }

    @Test
    void allMembersAgreeOnTheOwnerAndOnlyTheKeysOfALeavingResponderMove() {
        serveName(0);
        serveName(1);
        Serving last = serveName(2);
        List<String> keys = IntStream.range(0, 90).mapToObj(i -> "k" + i).toList();
        List<String> before = ownersOf(keys, 0);
        assertThat(ownersOf(keys, 2)).isEqualTo(before).contains("m0", "m1", "m2");
        assertThat(at(1).owner("k0"))
                .contains(cluster.node(before.get(0).charAt(1) - '0').self());

        await(last.drain());

        List<String> after = ownersOf(keys, 0);
        assertThat(after).doesNotContain("m2");
        IntStream.range(0, 90).filter(i -> !before.get(i).equals("m2")).forEach(i -> assertThat(after.get(i))
                .isEqualTo(before.get(i)));
    }

    @Test
    void aVanishedMemberDoesNotDelayKeyedCallsAmongTheOthers() {
        serveName(1);
        RequestService<String, String> keyed = at(0).with(CallOptions.defaults().withKey("apple"));
        await(keyed.request("price"));
        cluster.faults().isolate(2, Set.of());

        for (int call = 0; call < 100; call++) {
            cluster.await(keyed.request("price"), Duration.ofMillis(10));
            cluster.advance(Duration.ofMillis(100));
        }
    }

    private List<String> ownersOf(List<String> keys, int caller) {
        return await(Flux.fromIterable(keys)
                .flatMapSequential(key ->
                        at(caller).with(CallOptions.defaults().withKey(key)).request(""))
                .collectList());
    }

    @Test
    void withoutAResponderACallFailsAtOnce() {
        assertThat(errorOf(at(0).request(""), Duration.ofMillis(100)))
                .isInstanceOf(NoResponderException.class)
                .hasMessage("No member serves service 'echo'");
        assertThat(await(at(0).requestAll("").collectList())).isEmpty();

        serveName(1);
        RequestService<String, String> other =
                at(0).with(CallOptions.defaults().withMember(cluster.node(2).self()));

        assertThat(errorOf(other.request(""), Duration.ofMillis(100)))
                .hasMessageContaining("does not serve service 'echo'");
    }

    @Test
    void aFailingHandlerSendsOnlyPrintableTextAndOtherCallsGoOn() {
        serve(1, request -> switch (request.value()) {
            case "throw" -> throw new StackOverflowError("deep\nline" + "x".repeat(10_000));
            case "null" -> null;
            case "huge" -> Mono.just("x".repeat((4 << 20) + 1));
            case "empty" -> Mono.empty();
            default -> Flux.just("first", "second");
        });

        assertThat(errorOf(at(0).request("throw"), LIMIT))
                .isInstanceOfSatisfying(RemoteFailureException.class, error -> {
                    assertThat(error.reason())
                            .startsWith("StackOverflowError: deep?line")
                            .hasSize(512);
                    assertThat(error.responder()).isEqualTo(cluster.node(1).self());
                    assertThat(error).hasNoCause();
                });
        assertThat(errorOf(at(0).request("null"), LIMIT)).hasMessageContaining("The handler returned null");
        assertThat(errorOf(at(0).request("huge"), LIMIT)).hasMessageContaining("maxPayloadBytes");
        assertThat(await(at(0).request("empty").hasElement())).isFalse();
        assertThat(await(at(0).request("other"))).isEqualTo("first");
    }

    @Test
    void undecodableRequestsAndRepliesAreRemoteFailures() {
        Bytes invalid = Bytes.wrap(new byte[] {(byte) 0xff});
        serveName(1);
        await(cluster.node(1)
                .service("raw", Codecs.bytes(), Codecs.bytes())
                .serve(request -> Flux.just(invalid, invalid)));
        RequestService<String, String> raw = cluster.node(0).service("raw", Codecs.utf8(), Codecs.utf8());

        assertThat(errorOf(
                        cluster.node(0)
                                .service("echo", Codecs.bytes(), Codecs.bytes())
                                .request(invalid),
                        LIMIT))
                .isInstanceOf(RemoteFailureException.class)
                .hasMessageContaining("Cannot decode the payload");
        assertThat(errorOf(raw.request(""), LIMIT))
                .isInstanceOf(RemoteFailureException.class)
                .hasMessageContaining("unreadable reply");
        assertThat(errorOf(raw.stream(""), LIMIT)).isInstanceOf(RemoteFailureException.class);
    }

    @Test
    void aHandlerThatNeverEndsIsCancelledAtTheDeadline() {
        AtomicInteger cancelled = new AtomicInteger();
        serve(1, request -> Mono.<String>never().doOnCancel(cancelled::incrementAndGet));

        assertThat(errorOf(at(0).request(""), Duration.ofMillis(10_200)))
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessageContaining("timed out after 10000 ms");
        cluster.advance(Duration.ofMillis(100));

        assertThat(cancelled).hasValue(1);
    }

    @Test
    void aKilledResponderMakesTheOutcomeUnknownLongBeforeTheDeadline() {
        AtomicInteger runs = new AtomicInteger();
        serve(1, request -> Mono.<String>never().doOnSubscribe(subscription -> runs.incrementAndGet()));
        Mono<String> call = at(0).request("").cache();
        call.onErrorComplete().subscribe();
        serveName(2);

        cluster.crash(1);

        assertThat(errorOf(call, Duration.ofSeconds(2))).isInstanceOf(OutcomeUnknownException.class);
        assertThat(runs).hasValue(1);
    }

    @Test
    void demandAndCancellationReachTheHandler() {
        List<String> signals = new ArrayList<>();
        serve(1, request -> Flux.range(0, 100)
                .map(String::valueOf)
                .doOnRequest(n -> signals.add("request " + n))
                .doOnCancel(() -> signals.add("cancel")));
        Runnable run = () -> cluster.advance(Duration.ofSeconds(30));

        StepVerifier.create(at(0).stream(""), 2)
                .then(run)
                .expectNext("0", "1")
                .thenRequest(1)
                .then(run)
                .expectNext("2")
                .thenCancel()
                .verify(LIMIT);
        run.run();

        assertThat(signals).containsExactly("request 2", "request 1", "cancel");
    }

    @Test
    void anUnboundedSubscriberGetsALongStreamInOrderWithBoundedDemand() {
        List<Long> requests = new ArrayList<>();
        serve(1, request -> Flux.range(0, 10_000).map(String::valueOf).doOnRequest(requests::add));

        assertThat(await(at(0).stream("").map(Integer::valueOf).collectList()))
                .isEqualTo(IntStream.range(0, 10_000).boxed().toList());
        assertThat(requests).allMatch(n -> n <= 1_024);
    }

    @Test
    void aHandlerThatIgnoresDemandFailsItsStream() {
        serve(1, request -> subscriber -> {
            subscriber.onSubscribe(Operators.emptySubscription());
            IntStream.range(0, 100).forEach(i -> subscriber.onNext("x"));
        });

        assertThat(errorOf(at(0).stream(""), LIMIT)).hasMessageContaining("more replies than were requested");
    }

    @Test
    void requestAllAnswersOncePerResponder() {
        serveName(0);
        serve(1, request -> Mono.error(new IllegalStateException("broken")));
        serve(2, request -> Mono.never());

        List<Answer<String>> answers = await(at(0).requestAll("").collectList());

        assertThat(answers)
                .extracting(Answer::member)
                .containsExactly(
                        cluster.node(0).self(),
                        cluster.node(1).self(),
                        cluster.node(2).self());
        assertThat(answers.get(0).value()).isEqualTo("m0");
        assertThat(answers.get(1).error()).isInstanceOf(RemoteFailureException.class);
        assertThat(answers.get(2).error()).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void payloadsMayBeAsLargeAsOnTopics() {
        serve(1, request -> Mono.just(request.value()));
        String largest = "0123456789abcde!".repeat(1 << 18);

        assertThat(await(at(0).request(largest)).equals(largest)).isTrue();
        assertThat(errorOf(at(0).request(largest + "x"), LIMIT)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aDrainFinishesRunningRequestsAndPassesWaitingOnesOn() {
        Serving serving = await(at(1).serve(1, request -> after(1_000, "m1")));
        Mono<List<String>> replies =
                Flux.range(0, 3).flatMap(i -> at(0).request("")).collectList().cache();
        replies.subscribe();
        serveName(2);

        await(serving.drain());

        assertThat(await(replies)).containsExactly("m2", "m2", "m1");
        assertThat(serving.isDisposed()).isTrue();
    }

    @Test
    void aNameHasOneHandlerAtATime() {
        Serving first = serve(1, request -> Mono.never());
        assertThat(errorOf(at(1).serve(request -> Mono.just("")), LIMIT)).hasMessageContaining("already has a handler");
        assertThatThrownBy(() -> at(1).serve(0, request -> Mono.just(""))).isInstanceOf(IllegalArgumentException.class);
        Mono<String> call = at(0).request("").cache();
        call.onErrorComplete().subscribe();
        cluster.advance(Duration.ofMillis(100));

        first.dispose();
        serveName(1);

        assertThat(errorOf(call, Duration.ofSeconds(1))).isInstanceOf(OutcomeUnknownException.class);
        assertThat(await(at(0).request(""))).isEqualTo("m1");
        assertThat(await(at(1).request(""))).isEqualTo("m1");
    }

    @Test
    void aMemberThatHasLeftStillCallsButIsNotCalled() {
        serveName(0);
        serveName(1);

        await(cluster.node(0).leave());

        assertThat(await(Flux.just(0, 0, 2, 2)
                        .concatMap(caller -> at(caller).request(""))
                        .collectList()))
                .containsOnly("m1");
    }

    @Test
    @Tag("full")
    void withPartialViewsANewHandlerIsFoundAtAMemberWhoseLinkWasJustReleased() {
        SimulatedCluster large = SimulatedCluster.builder()
                .members(24)
                .seed(7)
                .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(12)))
                .start();
        large.awaitMembership(LIMIT);
        Function<String, Mono<Long>> serveAndCallAll = name -> Flux.range(1, 23)
                .flatMap(member -> large.node(member)
                        .service(name, Codecs.utf8(), Codecs.utf8())
                        .serve(request -> Mono.just("")))
                .then(Mono.delay(Duration.ofSeconds(2), large.scheduler()))
                .thenMany(large.node(0)
                        .service(name, Codecs.utf8(), Codecs.utf8())
                        .requestAll(""))
                .filter(Answer::isSuccess)
                .count();
        assertThat(large.await(serveAndCallAll.apply("first"), LIMIT)).isEqualTo(23);

        large.advance(Duration.ofSeconds(6)); // idle links are released, and their sessions remain for 10 s

        assertThat(large.await(serveAndCallAll.apply("second"), LIMIT)).isEqualTo(23);
    }

    @Test
    void aStopLetsAHandlerFinishItsNestedCallsAndRefusesOthers() {
        await(cluster.node(2).service("inner", Codecs.utf8(), Codecs.utf8()).serve(request -> Mono.just("inner")));
        RequestService<String, String> inner = cluster.node(1).service("inner", Codecs.utf8(), Codecs.utf8());
        serve(1, request -> after(2_000, "").flatMap(inner::request));
        Mono<String> call = at(0).request("").cache();
        call.subscribe();
        cluster.advance(Duration.ofMillis(100));

        await(cluster.node(1).stop());

        assertThat(await(call)).isEqualTo("inner");
        assertThat(errorOf(inner.request(""), LIMIT))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("The node has stopped");
    }

    @Test
    void anInfiniteStreamDelaysAStopByFiveSecondsAtMost() {
        serve(1, request -> Flux.never());
        Mono<String> call = at(0).stream("").next().cache();
        call.onErrorComplete().subscribe();
        cluster.advance(Duration.ofMillis(100));

        cluster.await(cluster.node(1).stop(), Duration.ofSeconds(6));

        assertThat(errorOf(call, Duration.ofSeconds(1))).isInstanceOf(OutcomeUnknownException.class);
    }

    @Tag("ci")
    @Test
    void callsThatAwaitALinkWhenTheirNodeStopsFailAsNotRun() {
        SimulatedCluster large = SimulatedCluster.builder()
                .members(12)
                .seed(7)
                .settings(NodeSettings.defaults()
                        .withOverlay(overlay -> overlay.withMaxPeers(4).withViews(views -> views.withViews(4, 12))))
                .start();
        large.awaitMembership(LIMIT);
        Function<Integer, RequestService<String, String>> echo =
                member -> large.node(member).service("echo", Codecs.utf8(), Codecs.utf8());
        large.await(echo.apply(11).serve(request -> Mono.just("")), LIMIT);
        RequestService<String, String> patient =
                echo.apply(0).with(CallOptions.defaults().withTimeout(LIMIT));
        large.advance(Duration.ofSeconds(30));
        large.partition(Set.of(0), Set.copyOf(IntStream.range(1, 12).boxed().toList()));
        List<Throwable> errors = new ArrayList<>();
        patient.stream("").subscribe(null, errors::add);
        patient.request("").subscribe(null, errors::add);
        patient.requestAll("").subscribe(answer -> errors.add(answer.error()), errors::add);
        large.advance(Duration.ofMillis(100));

        large.await(large.node(0).stop(), LIMIT);
        large.advance(Duration.ofMillis(100));

        assertThat(errors).hasSize(3).allSatisfy(error -> assertThat(error)
                .isInstanceOf(NoResponderException.class)
                .hasMessage("No responder of service 'echo' was reachable before the deadline of this node's stop"));
    }

    @Test
    void callsBeyondTheInFlightLimitFailAndTheLimitRecovers() {
        serve(1, request -> after(1_000, ""));
        String large = "x".repeat(4 << 20);
        List<Disposable> calls = IntStream.range(0, 16)
                .mapToObj(i -> at(0).request(large).subscribe())
                .toList();

        assertThat(errorOf(at(0).request("x"), LIMIT)).hasMessageContaining("In-flight limit");
        calls.forEach(Disposable::dispose);
        cluster.advance(Duration.ofMillis(10));

        assertThat(await(at(0).request("x"))).isEmpty();
    }
}
