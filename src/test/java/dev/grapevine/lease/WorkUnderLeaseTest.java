package dev.grapevine.lease;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.InstrumentedRun;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;
import reactor.util.context.Context;

/** Cancelled and nested work. */
@NullMarked
@Tag("ci")
class WorkUnderLeaseTest {

    private static final Duration SOON = ofSeconds(40);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).expectedMembers(3).seed(7).start();
    private final List<Duration> cancellations = new ArrayList<>();
    private final Mono<Long> endless = Mono.<Long>never().doOnCancel(() -> cancellations.add(elapsed()));
    private final Duration start;
    private int acting;
    private int mostActing;

    WorkUnderLeaseTest() {
        cluster.awaitMembership(SOON);
        cluster.advance(ofSeconds(3));
        start = cluster.time();
    }

    private Leases at(int member) {
        return cluster.node(member).leases(Replicas.majority());
    }

    private <T> Mono<T> locked(String name, Mono<T> work) {
        return at(0).run(name, SOON, lease -> work);
    }

    private Duration elapsed() {
        return cluster.time().minus(start);
    }

    private Mono<Long> after(Duration delay) {
        return Mono.delay(delay, cluster.scheduler());
    }

    /** Goes on after a cancellation, like a JDBC statement or a commit. */
    private Mono<Long> statement(Duration length) {
        return Mono.defer(() -> {
            mostActing = Math.max(mostActing, ++acting);
            return after(length).doOnNext(done -> acting--).cache();
        });
    }

    private void cancelAfterASecond(Mono<?> call) {
        Disposable caller = call.subscribe();
        cluster.advance(ofSeconds(1));
        caller.dispose();
    }

    private Duration successorStart(int member) {
        return cluster.await(at(member).<Duration>run("a", SOON, lease -> Mono.just(elapsed())), SOON);
    }

    private Throwable failure(Mono<?> call) {
        return cluster.await(call.then(Mono.<Throwable>empty()).onErrorResume(Mono::just), SOON);
    }

    private static void assertAt(int second, Duration time) {
        assertThat(time).isBetween(ofSeconds(second), ofSeconds(second).plusMillis(300));
    }

    private void assertCancelledAt(int second) {
        assertThat(cancellations).singleElement().satisfies(time -> assertAt(second, time));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aCancelledCallersLockIsReleasedWhenItsWorkEnds(int successor) {
        cancelAfterASecond(locked("a", statement(ofSeconds(3))));

        assertAt(3, successorStart(successor));
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "10, 5", "3600, 5"})
    void endlessWorkIsCancelledAfterOneGracePeriodAndReleasedAfterAnother(int leaseTime, int grace) {
        cancelAfterASecond(at(0).withLeaseTime(ofSeconds(leaseTime)).tryRun("a", lease -> endless));

        assertAt(1 + 2 * grace, successorStart(1));
        assertCancelledAt(1 + grace);
    }

    @Test
    void aTimeoutWithinTheWorkFailsImmediatelyAndKeepsTheLock() {
        assertThat(failure(locked("a", endless.timeout(after(ofSeconds(1)))))).isInstanceOf(TimeoutException.class);

        assertAt(1, elapsed());
        assertAt(6, successorStart(1));
    }

    /** Built like Spring's reactive transactions. */
    private <T> Flux<T> transaction(Flux<T> statements, Duration commit) {
        return Flux.usingWhen(Mono.just("connection"), connection -> statements, connection -> statement(commit));
    }

    private <T> Mono<T> failingAfterASecond() {
        return after(ofSeconds(1)).then(Mono.error(new IllegalStateException()));
    }

    static List<String> cancellers() {
        return List.of("zip", "flatMap", "timeout with an error", "timeout with a value", "first of a merge");
    }

    /** Returns work that ends after a second, and cancels a commit that takes three. */
    private Mono<Long> cancelledCommit(String canceller, UnaryOperator<Mono<Long>> wrapper) {
        Mono<Long> commit =
                wrapper.apply(transaction(Flux.just(1L), ofSeconds(3)).single());
        return switch (canceller) {
            case "zip" -> Mono.zip(commit, failingAfterASecond()).thenReturn(1L);
            case "flatMap" ->
                Flux.just(commit, this.<Long>failingAfterASecond())
                        .flatMap(branch -> branch)
                        .last();
            case "timeout with an error" ->
                commit.timeout(after(ofSeconds(1)), Mono.error(new IllegalStateException()));
            case "first of a merge" -> Flux.merge(commit, after(ofSeconds(1))).next();
            default -> commit.timeout(after(ofSeconds(1)), Mono.just(0L));
        };
    }

    @ParameterizedTest
    @MethodSource("cancellers")
    void aProtectedCommitThatTheWorkCancelsKeepsTheLockUntilItEnds(String canceller) {
        failure(at(0).run("a", SOON, lease -> cancelledCommit(canceller, lease::protect)));

        assertAt(1, elapsed());
        assertAt(3, successorStart(1));
    }

    @ParameterizedTest
    @MethodSource("cancellers")
    void anUnprotectedBranchDoesNotDelayTheRelease(String canceller) {
        failure(locked("a", cancelledCommit(canceller, commit -> commit)));

        assertAt(1, successorStart(1));
    }

    @ParameterizedTest
    @MethodSource("cancellers")
    void aReleaseDelayCoversAnUnprotectedBranchWithoutDelayingTheCaller(String canceller) {
        failure(at(0).withReleaseDelay(ofSeconds(15))
                .run("a", SOON, lease -> cancelledCommit(canceller, commit -> commit)));

        assertAt(1, elapsed());
        assertAt(16, successorStart(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"future", "callback", "connection", "other library"})
    void anEndlessProtectedCallIsCancelledAndReleasedAfterTheGracePeriod(String kind) {
        Mono<Object> call = Mono.defer(() -> switch (kind) {
                    case "future" -> Mono.fromFuture(new CompletableFuture<>());
                    case "callback" -> Mono.create(sink -> {});
                    case "connection" ->
                        Mono.usingWhen(Mono.just("connection"), connection -> Mono.never(), Mono::just);
                    default -> Mono.from(subscriber -> Mono.never().subscribe(subscriber));
                })
                .doOnCancel(() -> cancellations.add(elapsed()));

        assertThat(failure(at(0).run("a", SOON, lease -> Mono.when(lease.protect(call), failingAfterASecond()))))
                .isInstanceOf(IllegalStateException.class);

        assertAt(1, elapsed());
        assertAt(6, successorStart(1));
        assertCancelledAt(6);
    }

    @Test
    void aProtectedBranchPassesOnItsContextAndItsResult() {
        Mono<String> user = Mono.deferContextual(context -> after(ofMillis(5)).thenReturn(context.get("user")));
        Mono<String> call = at(0).run("a", Duration.ZERO, lease -> lease.protect(user));

        assertThat(cluster.await(call.repeat(1).collectList().contextWrite(Context.of("user", "ada")), SOON))
                .containsExactly("ada", "ada");
        assertThat(failure(call)).isInstanceOf(NoSuchElementException.class);
        assertAt(0, successorStart(1));
    }

    @Test
    void theLeaseStaysValidUntilItsLastProtectedBranchEnds() {
        List<Boolean> validity = new ArrayList<>();
        Lease held = cluster.await(
                at(0).withReleaseDelay(SOON).<Lease>run("a", SOON, lease -> lease.protect(
                                after(ofSeconds(2)).doOnNext(tick -> validity.add(lease.isValid())))
                        .or(after(ofSeconds(1)))
                        .thenReturn(lease)),
                SOON);

        cluster.advance(ofSeconds(2));

        assertThat(validity).containsExactly(true);
        assertThat(held.isValid()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aProtectedBranchThatTimesOutKeepsTheLockForTheGracePeriod(int timeout) {
        Mono<Long> write = endless.timeout(after(ofSeconds(timeout)));

        failure(at(0).run("a", SOON, lease -> lease.protect(write)
                .onErrorComplete()
                .or(after(ofMillis(1_050)))));

        assertAt(6, successorStart(1));
    }

    @Test
    void aProtectedBranchDoesNotStartAfterTheRelease() {
        Lease ended = cluster.await(at(0).<Lease>run("a", SOON, Mono::just), SOON);

        assertThat(failure(ended.protect(statement(ofSeconds(1))))).isInstanceOf(LeaseLostException.class);
        assertThat(mostActing).isZero();
    }

    @Test
    void aLossCancelsAProtectedBranchImmediately() {
        failure(at(0).run("a", SOON, lease -> lease.protect(endless).or(after(ofSeconds(1)))));

        cluster.faults().clock(0, ofSeconds(30)); // noticed at the next renewal
        cluster.advance(ofMillis(1_500));

        assertCancelledAt(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 15})
    void theGracePeriodIsIndependentOfTheLeaseTime(int grace) {
        Leases leases = at(0).withGracePeriod(ofSeconds(grace)).withLeaseTime(ofSeconds(2));
        cancelAfterASecond(
                leases.tryRun("a", lease -> lease.protect(Mono.never()).retry().and(endless)));

        assertAt(1 + 2 * grace, successorStart(1));
        assertCancelledAt(1 + grace);
    }

    @Test
    void aStopHandsOverTheRestOfALongReleaseDelay() {
        at(1).holder("a");
        cluster.await(at(0).withReleaseDelay(ofSeconds(30)).run("a", SOON, Mono::just), SOON);

        cluster.advance(ofSeconds(10));
        cluster.await(cluster.node(0).stop(), SOON);

        assertAt(10, elapsed());
        assertAt(30, successorStart(1));
    }

    @Test
    void periodsOutOfRangeAreRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> at(0).withGracePeriod(ofSeconds(-1)))
                .withMessage("gracePeriod must be between 0 s and 1 h, but was PT-1S");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> at(0).withReleaseDelay(ofHours(2)))
                .withMessage("releaseDelay must be between 0 s and 1 h, but was PT2H");
    }

    @ParameterizedTest
    @ValueSource(strings = {"first row", "first match", "error in a row", "error after the query"})
    void workThatWaitsForNoCancelledCallReleasesImmediately(String kind) {
        Flux<Long> rows = Flux.defer(() -> transaction(after(ofMillis(10)).repeat(5), Duration.ZERO));
        Flux<Long> work =
                switch (kind) {
                    case "first row" -> rows.next().flux();
                    case "first match" ->
                        rows.concatMap(row -> after(ofMillis(10))).take(1);
                    case "error in a row" ->
                        rows.concatMap(row -> after(ofMillis(10)).then(Mono.error(new IllegalStateException())));
                    default -> rows.thenMany(Mono.error(new IllegalStateException()));
                };

        failure(locked("a", work.then()));

        assertAt(0, successorStart(1));
    }

    @Test
    void aNestedCallThatIsCancelledWhileItWaitsDoesNotDelayTheRelease() {
        at(2).run("b", SOON, lease -> endless).subscribe();
        cluster.advance(ofMillis(100));

        failure(locked("a", Mono.when(locked("b", endless), failingAfterASecond())));

        assertAt(1, successorStart(1));
    }

    @Test
    void aHotLockKeepsItsRateWhenEveryCallerCancels() {
        for (int i = 0; i < 60; i++) {
            List<Lease> granted = new ArrayList<>();
            Disposable caller = at(i % 3)
                    .run("a", SOON, lease -> {
                        granted.add(lease);
                        return statement(ofMillis(100));
                    })
                    .subscribe();
            assertThat(cluster.runUntil(() -> !granted.isEmpty(), SOON)).isTrue();
            caller.dispose();
        }

        assertThat(mostActing).isOne();
        assertThat(elapsed()).isLessThan(ofSeconds(8));
    }

    @Test
    void aLeadersLastBatchEndsBeforeItsSuccessorsFirst() {
        for (int member = 0; member < 2; member++) {
            at(member).lead("a", lease -> statement(ofSeconds(4)).repeat()).subscribe();
            cluster.advance(ofMillis(500));
        }

        cluster.stop(0);
        cluster.advance(ofSeconds(6));

        assertThat(acting).isOne();
        assertThat(mostActing).isOne();
    }

    @Test
    void aLeaderEmitsOnlyOnDemand() {
        List<Integer> produced = new ArrayList<>();

        StepVerifier.create(at(0).<Integer>lead("a", lease -> Flux.range(0, 100).doOnNext(produced::add)), 2)
                .then(() -> cluster.advance(ofSeconds(1)))
                .expectNext(0, 1)
                .thenCancel()
                .verify(SOON);

        assertThat(produced).hasSize(2);
    }

    @Test
    void workCancelledAtTheDrainTimeoutKeepsItsLockWithoutDelayingTheStop() {
        at(0).withLeaseTime(ofHours(1))
                .tryRun("a", lease -> endless)
                .onErrorComplete()
                .subscribe();
        at(1).holder("a");
        cluster.advance(ofSeconds(1));

        cluster.await(cluster.node(0).stop(), SOON);

        assertCancelledAt(21);
        assertAt(21, elapsed());
        assertAt(26, successorStart(1));
    }

    @Test
    void aRunCancelledAtTheDrainTimeoutEndsBeforeTheNext() {
        for (int member = 0; member < 2; member++) {
            at(member)
                    .schedule("a", Schedule.fixedRate(ofSeconds(1)), (lease, planned) -> statement(ofSeconds(27)))
                    .subscribe();
            cluster.advance(ofSeconds(2));
        }

        cluster.stop(0);
        cluster.advance(SOON);

        assertThat(acting).isOne();
        assertThat(mostActing).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLossCancelsImmediatelyAndALocalWaiterWaitsForTheGracePeriod(boolean hasCallerGone) {
        Disposable caller = locked("a", locked("b", endless))
                .onErrorComplete(LeaseLostException.class)
                .subscribe();
        cluster.advance(ofSeconds(1));
        if (hasCallerGone) {
            caller.dispose();
        }

        cluster.faults().clock(0, ofSeconds(30)); // noticed at the next renewal
        cluster.advance(ofMillis(1_500));

        assertThat(caller.isDisposed()).isTrue();
        assertCancelledAt(2);
        assertAt(7, successorStart(0));
    }

    @Test
    void nestingDoesNotAddGracePeriods() {
        cancelAfterASecond(locked("a", locked("b", locked("c", endless))));

        assertAt(11, successorStart(1));
        assertCancelledAt(6);
    }

    @Test
    void aLockOutlastsTheNestedCallThatItsWorkCancelled() {
        cluster.await(locked("a", locked("b", statement(ofSeconds(3))).or(after(ofSeconds(1)))), SOON);

        assertAt(1, elapsed());
        assertAt(3, successorStart(1));
    }

    @Test
    void aNestedLockThatMayBeDetachedFailsAfterItsWait() {
        Mono<Long> same = at(0).run("a", ofSeconds(3), lease -> endless);

        assertThat(failure(locked("a", same.cache())))
                .isInstanceOf(LeaseHeldException.class)
                .hasMessageContaining("nested in the holder's work");
        assertAt(3, elapsed());

        assertThat(failure(locked("a", at(0).lead("a", lease -> endless).then().cache())))
                .hasMessageContaining("nested in the holder's work");
        assertAt(23, elapsed());
    }

    @Test
    void aDetachedCallWithACopiedContextAndAWrappedSubscriberTakesItsTurn() {
        List<String> results = new ArrayList<>();
        Mono<String> same = locked("a", Mono.just("ran")).doOnNext(results::add);

        failure(locked("a", Mono.deferContextual(context -> {
            same.contextWrite(context).subscribe(new BaseSubscriber<>() {});
            return after(ofSeconds(1));
        })));
        cluster.advance(ofSeconds(1));

        assertThat(results).containsExactly("ran");
    }

    @Test
    void aNestedLockOfTheSameNameFailsImmediately() {
        Mono<Long> same = at(0).run("a", ofSeconds(2), lease -> endless);

        for (Mono<?> call : List.of(
                locked("a", same),
                locked("a", locked("b", after(ofMillis(1)).flatMap(tick -> same).retry(1))),
                locked("a", at(0).lead("a", lease -> endless).then()),
                at(0).tryRun("a", lease -> same),
                at(0).lead("a", lease -> same).then())) {
            assertThat(failure(call)).isInstanceOf(LeaseHeldException.class).hasMessageContaining("not reentrant");
        }
        assertThat(cluster.await(locked("a", at(0).tryRun("a", lease -> endless)), SOON))
                .isFalse();
        assertThat(cluster.await(locked("a", at(0).once("a", SOON)), SOON)).isTrue();
        assertThat(elapsed()).isLessThan(ofSeconds(InstrumentedRun.isActive() ? 5 * 2 + 20 + 1 : 1));
    }

    @Test
    void detachedAndLaterCallsOfTheSameNameTakeTheirTurns() {
        List<String> results = new ArrayList<>();
        Mono<String> same = locked("a", Mono.just("ran")).doOnNext(results::add);

        locked("a", Mono.deferContextual(context -> {
                    same.subscribe();
                    same.contextWrite(context).subscribe();
                    Mono.fromFuture(same.contextWrite(context).toFuture()).subscribe();
                    locked("b", same).contextWrite(context).subscribe();
                    return after(ofSeconds(2))
                            .then(same)
                            .cache()
                            .then()
                            .or(after(ofSeconds(1)).then());
                }))
                .then(same)
                .subscribe();
        cluster.advance(ofSeconds(3));

        assertThat(results).hasSize(6);
    }
}
