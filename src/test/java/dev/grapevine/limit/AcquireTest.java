package dev.grapevine.limit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;

/** Callers that wait for permits, on three members. */
@NullMarked
class AcquireTest {

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).start();

    /** The second in which each caller got its permit, in that order. */
    private final Map<Integer, Long> served = new LinkedHashMap<>();

    private final List<Throwable> errors = new ArrayList<>();
    private List<RateLimiter> limiters = List.of();
    private Duration start = Duration.ZERO;

    private void open(RateLimit limit) {
        cluster.awaitMembership(ofSeconds(20));
        limiters = IntStream.range(0, 3)
                .mapToObj(member -> cluster.node(member).rateLimiter("api", limit))
                .toList();
        cluster.advance(ofSeconds(2));
        start = cluster.time();
    }

    private void openOnePerSecond(boolean isWindow) {
        open(isWindow ? RateLimit.perWindow(1, ofSeconds(1)) : RateLimit.of(1, ofSeconds(1)));
    }

    private Disposable acquire(int caller, int member) {
        Disposable call = limiters.get(member)
                .acquire("key")
                .subscribe(
                        null,
                        errors::add,
                        () -> served.put(caller, cluster.time().minus(start).toSeconds()));
        cluster.advance(ofMillis(10));
        return call;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void callersAreServedAtTheRateAndInOrderOnEachMember(boolean isWindow) {
        openOnePerSecond(isWindow);

        IntStream.range(0, 20).forEach(caller -> acquire(caller, caller % 3));
        cluster.advance(ofSeconds(20));

        assertThat(served.values())
                .containsExactlyElementsOf(LongStream.range(0, 20).boxed().toList());
        for (int member : List.of(0, 1, 2)) {
            assertThat(served.keySet().stream().filter(caller -> caller % 3 == member))
                    .isSorted();
        }
    }

    @Test
    void eachWindowServesItsPermitsTogether() {
        open(RateLimit.perWindow(3, ofSeconds(10)));

        IntStream.range(0, 7).forEach(caller -> acquire(caller, caller % 3));
        cluster.advance(ofSeconds(30));

        assertThat(served.values()).containsExactly(0L, 0L, 0L, 10L, 10L, 10L, 20L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void callersMoveUpAfterACancellationAndTheSparePermitsAreReturned(boolean isWindow) {
        openOnePerSecond(isWindow);
        List<Disposable> calls =
                IntStream.range(0, 30).mapToObj(caller -> acquire(caller, 0)).toList();

        calls.subList(1, 29).forEach(Disposable::dispose);
        cluster.advance(ofMillis(100));
        acquire(30, 1);
        cluster.advance(ofSeconds(40));

        assertThat(served).containsExactly(Map.entry(0, 0L), Map.entry(29, 1L), Map.entry(30, 2L));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCancellationNeverLetsTwoCallersShareAPermit(boolean isWindow) {
        openOnePerSecond(isWindow);
        acquire(0, 0);
        Disposable cancelled = acquire(1, 0);
        acquire(2, 1);

        cancelled.dispose();
        cluster.advance(ofMillis(100));
        acquire(3, 2);
        cluster.advance(ofSeconds(10));

        assertThat(served).containsOnlyKeys(0, 2, 3);
        assertThat(served.values()).containsExactly(0L, 1L, 2L);
    }

    @Test
    void waitsThatHaveTimedOutLeaveTheKeyFreeOnEveryMember() {
        open(RateLimit.of(10, ofSeconds(1)));
        for (int caller = 0; caller < 300; caller++) {
            cluster.scheduler().schedule(acquire(caller, caller % 3)::dispose, 2, TimeUnit.SECONDS);
        }

        cluster.advance(ofMillis(2_000 + 1_100));

        for (int call = 0; call < 30; call++) {
            assertThat(cluster.await(limiters.get(call % 3).tryAcquire("key"), ofSeconds(1)))
                    .matches(RateLimiter.Verdict::isGranted);
            cluster.advance(ofMillis(100));
        }
    }

    @Test
    void timeoutsBelowTheHorizonWasteFewPermits() {
        open(RateLimit.of(10, ofSeconds(1)).withBurst(1));

        for (int caller = 0; caller < 2_000; caller++) {
            cluster.scheduler().schedule(acquire(caller, caller % 3)::dispose, 300, TimeUnit.MILLISECONDS);
        }

        assertThat(served).hasSizeBetween(195, 201);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aStopJustBeforeAWindowReturnsThePermitsThatWereReservedInIt(int member) {
        open(RateLimit.perWindow(20, ofSeconds(50)));
        IntStream.range(0, 40).forEach(caller -> acquire(caller, member));
        cluster.advance(start.plusMillis(49_700).minus(cluster.time()));

        cluster.await(cluster.node(member).stop(), ofSeconds(5));
        cluster.advance(ofSeconds(1));

        assertThat(errors).hasSize(20);
        assertThat(cluster.await(limiters.get((member + 1) % 3).tryAcquire("key", 20), ofSeconds(1)))
                .matches(RateLimiter.Verdict::isGranted);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aLaterBatchOnAnotherMemberDoesNotTakeACallersPlaceInAWindow(int member) {
        open(RateLimit.perWindow(100, ofSeconds(10)));
        IntStream.range(0, 101).forEach(caller -> acquire(caller, member));
        cluster.advance(ofSeconds(1));

        IntStream.range(101, 400).forEach(caller -> acquire(caller, (member + 1) % 3));
        cluster.advance(ofSeconds(7));

        assertThat(served).hasSize(200).containsEntry(100, 10L);
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aBatchThatFitsItsBoundIsNotDisplacedByLaterCallersOfOtherMembers(int member) {
        open(RateLimit.of(10, ofSeconds(1)).withBurst(1));
        var batch = Flux.range(0, 590)
                .flatMap(call -> limiters.get(member).acquire("key"), 590)
                .then()
                .toFuture();

        for (int caller = 0; caller < 300; caller++) {
            cluster.advance(ofMillis(190));
            acquire(caller, (member + 1 + caller % 2) % 3);
        }

        assertThat(batch).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aWaitOfExactlyOnePeriodMeetsTheDefaultBound(int member) {
        open(RateLimit.perWindow(10, Duration.ofMinutes(1)));

        cluster.await(
                Flux.range(0, 50)
                        .flatMap(call -> limiters.get(member).acquire("key"), 10)
                        .then(),
                ofSeconds(241));

        assertThat(cluster.time().minus(start)).isGreaterThanOrEqualTo(Duration.ofMinutes(4));
    }

    @Tag("ci")
    @Test
    void aHighRateIsReachedOverDistantLinks() {
        open(RateLimit.of(1_000, ofSeconds(1)).withBurst(1));
        cluster.faults().latency(ofMillis(10), Duration.ZERO);

        cluster.await(
                Flux.range(0, 15_000)
                        .flatMap(call -> limiters.get(call % 3).acquire("key"), 3_000)
                        .then(),
                ofSeconds(20));

        assertThat(cluster.time().minus(start)).isBetween(ofMillis(14_990), ofMillis(15_200));
    }

    @Test
    void aCallerBehindOtherMembersQueuesFailsWithinItsBound() {
        openOnePerSecond(false);
        IntStream.range(0, 20).forEach(caller -> acquire(caller, 0));
        Flux<Void> callers = Flux.range(0, 5).flatMap(call -> limiters.get(1).acquire("key", ofSeconds(6)));

        assertThatThrownBy(() -> cluster.await(callers.then(), ofSeconds(6)))
                .hasStackTraceContaining(RateLimitExceededException.class.getName());
    }

    @Test
    void aResetServesTheNextCallerOfAMemberThatHasAQueue() {
        open(RateLimit.of(2, ofSeconds(50)));
        IntStream.range(0, 3).forEach(caller -> acquire(caller, 0));
        cluster.advance(ofSeconds(3));

        cluster.await(limiters.get(1).reset("key"), ofSeconds(1));
        acquire(3, 0);
        cluster.advance(ofMillis(50));

        assertThat(served.values()).containsExactly(0L, 0L, 3L, 3L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void callersThatTimeOutOnAllMembersWasteNoPermits(boolean isWindow) {
        openOnePerSecond(isWindow);

        for (int caller = 0; caller < 120; caller++) {
            cluster.scheduler().schedule(acquire(caller, caller % 3)::dispose, 2, TimeUnit.SECONDS);
            cluster.advance(ofMillis(490));
        }

        assertThat(served.values()).doesNotHaveDuplicates().hasSizeBetween(59, 61);
    }

    @Test
    void aWaitBeyondTheBoundFailsAtOnceAndTakesNoPermit() {
        open(RateLimit.of(1, ofSeconds(40)));

        IntStream.range(0, 4).forEach(caller -> acquire(caller, 0));

        assertThat(errors).hasSize(2).allSatisfy(error -> assertThat(error)
                .isInstanceOfSatisfying(RateLimitExceededException.class, exceeded -> assertThat(exceeded.retryAfter())
                        .isBetween(ofSeconds(79), ofSeconds(80)))
                .hasMessageContaining("'api'"));
        cluster.await(limiters.get(1).acquire("key", ofSeconds(80)), ofSeconds(80));
        assertThat(served.values()).containsExactly(0L, 40L);
    }

    @Test
    void tryAcquireDoesNotOvertakeAWaitingCaller() {
        openOnePerSecond(false);
        IntStream.range(0, 3).forEach(caller -> acquire(caller, 0));
        cluster.advance(ofSeconds(1));

        assertThat(cluster.await(limiters.get(1).tryAcquire("key"), ofSeconds(1)))
                .matches(verdict -> !verdict.isGranted() && verdict.remaining() == 0);
    }

    @Test
    void aStopFailsTheWaitingCallers() {
        open(RateLimit.of(1, ofSeconds(50)));
        acquire(0, 0);
        acquire(1, 0);

        cluster.await(cluster.node(0).stop(), ofSeconds(5));

        assertThat(errors).singleElement().isInstanceOf(IllegalStateException.class);
    }

    @Test
    void theWaitingCallersOfANodeAreLimited() {
        open(RateLimit.of(1, ofSeconds(1)));
        Flux<Void> callers = Flux.range(0, 70_000)
                .flatMap(caller -> limiters.get(0).acquire("key", Duration.ofDays(1)), Integer.MAX_VALUE);

        assertThatThrownBy(() -> cluster.await(callers.then(), ofSeconds(1)))
                .hasStackTraceContaining("65536 callers are waiting");
    }

    @Test
    void theManualsExamplePacesAFlux() {
        open(RateLimit.of(10, ofSeconds(1)).withBurst(1));

        cluster.await(
                Flux.range(0, 51)
                        .delayUntil(mail -> limiters.get(0).acquire("provider"))
                        .then(),
                ofSeconds(6));

        assertThat(cluster.time().minus(start)).isBetween(ofSeconds(5), ofMillis(5_050));
    }
}
