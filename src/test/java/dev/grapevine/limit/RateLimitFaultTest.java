package dev.grapevine.limit;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.TestScale;
import dev.grapevine.limit.RateLimiter.Verdict;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Faults that repeat, and hand-overs that take long. No permit is refilled during a test. */
@NullMarked
class RateLimitFaultTest {

    private static final int PERMITS = 5;
    private static final int KEYS = 60;

    private final Map<Integer, RateLimiter> limiters = new HashMap<>();
    private SimulatedCluster cluster = start(3);

    private SimulatedCluster start(int members) {
        SimulatedCluster started = SimulatedCluster.builder().members(members).start();
        started.onStart(
                (index, node) -> limiters.put(index, node.rateLimiter("logins", RateLimit.of(PERMITS, ofDays(100)))));
        started.awaitMembership(ofSeconds(20));
        started.advance(ofSeconds(2));
        return started;
    }

    private Mono<Long> attempts(int member, int keys, int permits) {
        return Flux.range(0, keys)
                .flatMap(key -> limiters.get(member).tryAcquire("user" + key, permits), 4_096)
                .filter(Verdict::isGranted)
                .count();
    }

    private long granted(int member, int keys, int permits) {
        return Objects.requireNonNull(cluster.await(attempts(member, keys, permits), ofSeconds(60)));
    }

    private List<Long> remaining(int member) {
        return Objects.requireNonNull(cluster.await(
                Flux.range(0, KEYS)
                        .flatMap(key -> limiters.get(member).peek("user" + key))
                        .map(Verdict::remaining)
                        .collectList(),
                ofSeconds(5)));
    }

    private void resetAll(int member) {
        cluster.await(
                Flux.range(0, KEYS)
                        .flatMap(key -> limiters.get(member).reset("user" + key))
                        .then(),
                ofSeconds(5));
    }

    @Test
    void repeatedPausesOfEachMemberGrantNothingAgain() {
        assertThat(granted(0, KEYS, PERMITS)).isEqualTo(KEYS);

        for (int pause = 0; pause < 9; pause++) {
            cluster.advance(ofSeconds(1));
            cluster.stall(pause % 3, ofMillis(1_500));
            assertThat(granted((pause + 1) % 3, KEYS, 1)).isZero();
        }
    }

    @Test
    void aMemberThatWakesDoesNotGrantItsBacklogWhatTheOthersHaveUsed() {
        assertThat(granted(0, KEYS, 1)).isEqualTo(KEYS);
        cluster.advance(ofSeconds(1));
        cluster.stall(2, ofSeconds(3));
        var backlog = attempts(2, KEYS, 1).subscribeOn(cluster.scheduler(2)).toFuture();

        assertThat(granted(0, KEYS, PERMITS - 1)).isEqualTo(KEYS);
        cluster.advance(ofSeconds(3));

        assertThat(backlog).isCompletedWithValue(0L);
    }

    @Test
    void aMemberThatWasDeclaredDeadGrantsNothingWhileItRejoins() {
        granted(0, KEYS, PERMITS);
        cluster.faults().latency(ofMillis(20), ofMillis(10)); // as slow as the answers of a starved JVM
        cluster.advance(ofSeconds(1));
        cluster.stall(2, ofSeconds(10));
        cluster.advance(ofSeconds(10));
        assertThat(cluster.node(0).members()).hasSize(2);

        Long granted = cluster.await(
                Flux.interval(ofMillis(10), cluster.scheduler(2))
                        .take(100)
                        .flatMap(tick -> attempts(2, KEYS, 1))
                        .reduce(Long::sum),
                ofSeconds(5));

        assertThat(granted).isZero();
    }

    @Test
    void aCallThatTimedOutIsNotChargedAgainWhenItsOwnerWakes() {
        cluster.stall(2, ofSeconds(2));

        assertThat(granted(0, KEYS, 1)).isEqualTo(KEYS);
        cluster.advance(ofSeconds(3));

        assertThat(remaining(1)).containsOnly(PERMITS - 1L);
    }

    @Test
    void twoMembersThatPauseTogetherCostTheLimitOnlyOnce() {
        granted(0, KEYS, PERMITS);
        long[] again = new long[3];

        for (int pause = 0; pause < again.length; pause++) {
            cluster.advance(ofSeconds(3));
            cluster.stall(1, ofMillis(2_500));
            cluster.stall(2, ofMillis(2_500));
            again[pause] = granted(0, KEYS, PERMITS);
        }

        assertThat(again[0]).isBetween(1L, KEYS / 2L);
        assertThat(again).endsWith(0, 0);
    }

    @Test
    void aPauseDuringAnotherMembersStopGrantsNothingAgain() {
        granted(0, KEYS, PERMITS);
        cluster.advance(ofSeconds(1));

        cluster.stall(2, ofSeconds(3));
        cluster.node(1).stop().subscribe();

        assertThat(granted(0, KEYS, 1)).isZero();
    }

    @Test
    void aBadLinkBetweenTwoMembersGrantsNothingAgain() {
        granted(0, KEYS, PERMITS);
        cluster.advance(ofSeconds(1));

        cluster.partition(Set.of(0), Set.of(1));

        for (int round = 0; round < 6; round++) {
            assertThat(granted(round % 3, KEYS, 1)).isZero();
        }
    }

    @Test
    void aNewInstanceThatCrashesInALoopErasesNoQuota() {
        granted(0, KEYS, PERMITS);
        cluster.grow(4);

        for (int start = 0; start < 4; start++) {
            cluster.advance(ofSeconds(3));
            cluster.crash(3);
            cluster.advance(ofSeconds(10));
            cluster.replace(3);
        }

        assertThat(granted(0, KEYS, 1)).isZero();
    }

    @Test
    void idleBucketsSurviveTheCrashesOfAllButOneMember() {
        granted(0, KEYS, PERMITS);

        for (int member = 0; member < 2; member++) {
            cluster.advance(ofSeconds(10));
            cluster.crash(member);
        }

        assertThat(granted(2, KEYS, 1)).isZero();
    }

    @Test
    void aResetSurvivesTheImmediateCrashOfItsOwner() {
        granted(0, KEYS, PERMITS);

        resetAll(0);
        cluster.crash(0);

        assertThat(remaining(1)).containsOnly((long) PERMITS);
    }

    @Test
    void aResetIsNotUndoneByAMemberThatWasPausedOrByAScaleOut() {
        granted(0, KEYS, PERMITS);
        cluster.advance(ofSeconds(1));
        cluster.stall(2, ofSeconds(3));

        resetAll(0);
        cluster.advance(ofSeconds(5));
        cluster.grow(5);
        cluster.advance(ofSeconds(3));

        assertThat(remaining(2)).containsOnly((long) PERMITS);
    }

    @Test
    void aResetOnOneSideOfAPartitionReachesTheOtherWhenItHeals() {
        granted(0, KEYS, PERMITS);
        cluster.advance(ofSeconds(1));
        cluster.partition(Set.of(0, 1), Set.of(2));
        cluster.advance(ofSeconds(20));

        resetAll(0);
        cluster.heal();
        cluster.awaitMembership(ofSeconds(60));

        assertThat(remaining(2)).containsOnly((long) PERMITS);
    }

    @Test
    void callersThatGiveUpEarlyStillGetTheSilentOwnerExcluded() {
        cluster.stall(2, ofSeconds(4));
        AtomicInteger late = new AtomicInteger();

        for (int call = 0; call < 300; call++) {
            limiters.get(0)
                    .tryAcquire("user" + call)
                    .timeout(ofMillis(100), cluster.scheduler(0))
                    .subscribe(null, timeout -> late.incrementAndGet());
            cluster.advance(ofMillis(10));
        }

        assertThat(late).as("a third of one second's calls").hasValueBetween(1, 50);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("ci")
    void aSickMemberDelaysNoCallOfTheOthersBeyondASecondAndAtMostDoublesTheLimit(boolean isStarved) {
        if (isStarved) {
            cluster.faults().starve(2, ofMillis(50));
        } else {
            cluster.faults().lossyLink(2, 0.2);
        }
        int[] granted = new int[150];
        List<Duration> times = new ArrayList<>();

        for (int call = 0; call < 3_000; call++) {
            int member = call % 3;
            int user = call / 20;
            Duration start = cluster.time();
            limiters.get(member).tryAcquire("user" + user).subscribe(verdict -> {
                granted[user] += verdict.isGranted() ? 1 : 0;
                if (member != 2) {
                    times.add(cluster.time().minus(start));
                }
            });
            cluster.advance(ofMillis(15));
        }
        cluster.advance(ofSeconds(30));

        assertThat(times).hasSize(2_000).allMatch(time -> time.compareTo(ofSeconds(1)) <= 0);
        assertThat(times.stream().filter(time -> time.toMillis() > 50))
                .as("only the calls for its own third of the keys are slow")
                .hasSizeBetween(1, 800);
        assertThat(IntStream.of(granted).max().orElseThrow()).isBetween(PERMITS, 2 * PERMITS);
    }

    @Test
    void aCallHasOneDeadlineHoweverManyMembersAreFrozen() {
        cluster = start(6);
        IntStream.range(1, 6).forEach(member -> cluster.stall(member, ofSeconds(4)));

        assertThat(cluster.await(attempts(0, KEYS, 1), ofMillis(1_001))).isEqualTo(KEYS);
    }

    @Test
    @Tag("ci")
    void aStopOverAThinLinkLosesNoBucket() {
        int keys = TestScale.size(30_000, 200_000);
        cluster = start(1);
        assertThat(granted(0, keys, PERMITS)).isEqualTo(keys);
        cluster.grow(2);
        cluster.faults().thinLink(1, keys * 10L); // the hand-over takes five seconds
        cluster.awaitMembership(ofSeconds(20));
        cluster.await(cluster.node(1).ready(), ofSeconds(20));

        cluster.await(cluster.node(0).stop(), ofSeconds(25));

        assertThat(granted(1, keys, 1)).isZero();
    }

    @Test
    @Tag("ci")
    void aScaleOutIsExactDuringItsTransfer() {
        int keys = TestScale.size(6_000, 200_000);
        assertThat(granted(0, keys, PERMITS - 1)).isEqualTo(keys);

        cluster.grow(6);
        cluster.awaitMembership(ofSeconds(20));

        assertThat(granted(5, keys, 1)).isEqualTo(keys);
        assertThat(granted(1, keys, 1)).isZero();
    }

    @Test
    void aStopLogsTheBucketsThatNoOtherMemberHas() {
        cluster = start(2);
        cluster.stall(1, ofSeconds(4));
        granted(0, KEYS, 1);

        List<String> lines = LogLines.of(
                "dev.grapevine.runtime.node.NodeShutdown",
                () -> cluster.await(cluster.node(0).stop(), ofSeconds(25)));

        assertThat(lines).anyMatch(line -> line.contains("may be lost: " + KEYS + " buckets of rate limits"));
    }
}
