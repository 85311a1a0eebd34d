package dev.grapevine.simulation;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Schedule;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** A member whose clock is over a minute away from the others' uses their time. */
@NullMarked
@Tag("ci")
class ClockCorrectionTest {

    private static final Duration DEADLINE = ofSeconds(60);
    private static final Duration HOUR = ofHours(1);
    private static final Duration TTL = ofMinutes(2);

    private SimulatedCluster cluster = SimulatedCluster.builder().members(1).start();

    private void start(int members) {
        start(SimulatedCluster.builder().members(members));
    }

    private void start(SimulatedClusterBuilder builder) {
        cluster = builder.seed(1).start();
        cluster.awaitMembership(DEADLINE);
        cluster.advance(ofSeconds(10));
    }

    private ReplicatedMap<String, String> map(int member) {
        MapOptions<String> options = MapOptions.<String>defaults().withTimeToLive(TTL);
        return cluster.node(member).map("logins", Codecs.utf8(), Codecs.utf8(), options);
    }

    private void await(Mono<?> call) {
        cluster.await(call, DEADLINE);
    }

    private void assertCorrection(int member, Duration expected) {
        assertThat(cluster.node(member).clockCorrection()).isCloseTo(expected, ofMillis(expected.isZero() ? 0 : 100));
    }

    private List<Integer> holders(String key) {
        return IntStream.range(0, cluster.size())
                .filter(member -> cluster.isRunning(member) && map(member).containsKey(key))
                .boxed()
                .toList();
    }

    @ParameterizedTest
    @ValueSource(longs = {70, -70, 3_600, -3_600, 31_536_000})
    void entriesLastForTheirTimeToLiveWhileAClockIsWrongAndAfterItsRepair(long secondsAhead) {
        start(3);
        await(map(2).put("before", "v"));
        await(cluster.node(0).atomicMap("codes", Codecs.utf8()).putIfAbsent("before", "v", TTL));

        cluster.faults().clock(2, ofSeconds(secondsAhead));
        assertThat(map(2).get("before")).isEqualTo("v");
        await(map(2).put("after", "v"));
        cluster.advance(TTL.minusSeconds(5));

        assertThat(holders("before")).containsExactly(0, 1, 2);
        assertThat(holders("after")).containsExactly(0, 1, 2);
        assertThat(cluster.await(
                        cluster.node(2).atomicMap("codes", Codecs.utf8()).get("before"), DEADLINE))
                .isEqualTo("v");

        cluster.faults().clock(2, ZERO);
        assertCorrection(2, ZERO);
        assertThat(holders("after")).containsExactly(0, 1, 2);
        cluster.advance(ofSeconds(6));
        assertThat(holders("before")).isEmpty();
        assertThat(holders("after")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600, -3_600})
    void jobsAndTasksRunOnTimeAlsoIfTheirMemberRestartsWithAWrongClock(long secondsAhead) {
        start(3);
        List<Duration> jobs = new ArrayList<>();
        List<Duration> runs = new ArrayList<>();
        cluster.onStart((member, node) -> {
            node.queue("reminders", Codecs.utf8())
                    .work(job -> Mono.fromRunnable(() -> jobs.add(cluster.time())))
                    .subscribe();
            if (member == 2) {
                node.leases()
                        .schedule(
                                "report",
                                Schedule.fixedRate(ofMinutes(3)),
                                (lease, planned) -> Mono.fromRunnable(() -> runs.add(cluster.time())))
                        .subscribe();
            }
        });
        Duration due = cluster.time().plusMinutes(3);
        JobOptions delayed = JobOptions.defaults().withDelay(ofMinutes(3));
        await(cluster.node(2).queue("reminders", Codecs.utf8()).enqueue("before", delayed));

        cluster.faults().clock(2, ofSeconds(secondsAhead));
        await(cluster.node(2).queue("reminders", Codecs.utf8()).enqueue("after", delayed));
        cluster.advance(ofSeconds(30));
        cluster.crash(2);
        cluster.restart(2);
        cluster.advance(ofMinutes(3));

        assertThat(jobs).hasSize(2).allSatisfy(at -> assertThat(at).isBetween(due, due.plusSeconds(2)));
        assertThat(runs).singleElement().satisfies(at -> assertThat(at).isCloseTo(ofMinutes(3), ofSeconds(2)));
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600, -3_600})
    void aMemberThatStartsWithAWrongClockIsRightWhenItIsReady(long secondsAhead) {
        start(SimulatedCluster.builder().members(3).storage(SyncPolicy.EVERY_SECOND));
        await(map(2).put("stored", "v"));
        await(map(0).put("removed", "v"));
        cluster.stop(2);
        cluster.advance(ofSeconds(5));
        await(map(0).put("unseen", "v"));
        cluster.advance(ofSeconds(1));

        cluster.faults().clock(2, ofSeconds(secondsAhead)).distantLink(2, ofMillis(100));
        cluster.restart(2);
        map(2).put("early", "v").then(map(2).remove("unseen")).subscribe();
        await(cluster.node(2).ready());

        assertCorrection(2, ofSeconds(-secondsAhead));
        assertThat(map(2).snapshot()).containsOnlyKeys("stored", "removed", "early");
        cluster.advance(TTL.minusSeconds(20));
        assertThat(holders("stored")).containsExactly(0, 1, 2);
        assertThat(holders("early")).containsExactly(0, 1, 2);
        cluster.advance(ofSeconds(25));
        assertThat(holders("early")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600, -3_600})
    void callsBeforeTheFirstComparisonGetRightDeadlines(long secondsAhead) {
        start(3);
        List<Duration> jobs = new ArrayList<>();
        cluster.node(0)
                .queue("reminders", Codecs.utf8())
                .work(job -> Mono.fromRunnable(() -> jobs.add(cluster.time())))
                .subscribe();
        cluster.stop(2);
        cluster.advance(ofSeconds(5));
        cluster.faults().clock(2, ofSeconds(secondsAhead)).distantLink(2, ofMillis(100));
        cluster.restart(2);
        await(cluster.node(2).bind());
        Duration due = cluster.time().plus(TTL);

        await(Mono.when(
                cluster.node(2)
                        .queue("reminders", Codecs.utf8())
                        .enqueue("job", JobOptions.defaults().withDelay(TTL)),
                cluster.node(2).atomicMap("codes", Codecs.utf8()).putIfAbsent("code", "v", TTL),
                cluster.node(2).leases().once("mail", TTL)));

        Mono<String> code = cluster.node(0).atomicMap("codes", Codecs.utf8()).get("code");
        cluster.advance(TTL.minusSeconds(15));
        assertThat(cluster.await(code, DEADLINE)).isEqualTo("v");
        assertThat(cluster.await(cluster.node(0).leases().once("mail", TTL), DEADLINE))
                .isFalse();
        cluster.advance(ofSeconds(20));
        assertThat(cluster.await(code, DEADLINE)).isNull();
        assertThat(cluster.await(cluster.node(0).leases().once("mail", TTL), DEADLINE))
                .isTrue();
        assertThat(jobs).singleElement().satisfies(at -> assertThat(at).isBetween(due, due.plusSeconds(10)));
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600, -3_600})
    void anEarlyWriteThatMergesWithAnotherLastsForItsOwnTimeToLive(long secondsAhead) {
        start(3);
        MapOptions<String> merging = MapOptions.<String>defaults()
                .withTimeToLive(TTL)
                .withConflicts(Conflicts.merged((one, other) -> "both"));
        ReplicatedMap<String, String> carts = cluster.node(0).map("carts", Codecs.utf8(), Codecs.utf8(), merging);
        await(carts.put("ann", "apple"));
        cluster.stop(2);
        cluster.advance(ofSeconds(30));

        cluster.faults().clock(2, ofSeconds(secondsAhead)).distantLink(2, ofMillis(100));
        cluster.restart(2);
        await(cluster.node(2)
                .map("carts", Codecs.utf8(), Codecs.utf8(), merging)
                .put("ann", "pear"));
        cluster.advance(ofMillis(200));
        cluster.stall(1, ofSeconds(3)); // the data then arrives before the comparison ends

        cluster.advance(ofSeconds(10));
        assertThat(carts.get("ann")).isEqualTo("both");
        cluster.advance(TTL.minusSeconds(20));
        assertThat(carts.get("ann")).isEqualTo("pear");
        cluster.advance(ofSeconds(20));
        assertThat(carts.get("ann")).isNull();
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600, -3_600})
    void additionsAroundTheFirstComparisonCountForTheirWindow(long secondsAhead) {
        start(3);
        KeyedCounters<String> attempts = cluster.node(0).counters("attempts", Codecs.utf8(), TTL);
        cluster.stop(2);
        cluster.advance(ofSeconds(5));

        cluster.faults().clock(2, ofSeconds(secondsAhead)).distantLink(2, ofMillis(100));
        cluster.restart(2);
        KeyedCounters<String> joiners = cluster.node(2).counters("attempts", Codecs.utf8(), TTL);
        for (int i = 0; i < 300; i++) {
            joiners.add("ann", 1).subscribe();
            cluster.advance(ofMillis(10));
        }

        cluster.advance(TTL.minusSeconds(10));
        assertThat(attempts.value("ann")).isEqualTo(300);
        cluster.advance(ofSeconds(10));
        assertThat(attempts.value("ann")).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600, -3_600})
    void aTaskThatAWrongClockScheduledBeforeTheOthersStartedRunsOnTime(long secondsAhead) {
        start(SimulatedCluster.builder().members(3).storage(SyncPolicy.CONFIRMED));
        await(cluster.node(0).leases().once("mail", TTL));
        IntStream.range(0, 3).forEach(cluster::crash);
        cluster.faults().clock(2, ofSeconds(secondsAhead)).restart(2);
        List<Duration> runs = scheduleEveryTenMinutes(2);
        cluster.await(cluster.node(2).ready(), ofMinutes(2));
        cluster.advance(ofSeconds(5));

        cluster.restart(0);
        cluster.restart(1);
        cluster.advance(ofMinutes(21));

        assertThat(runs).map(Duration::toMinutes).containsExactly(10L, 20L);
    }

    @Test
    void aTaskThatALoneMemberRecordedButNeverRanFollowsTheCorrection() {
        start(1);
        cluster.faults().clock(0, HOUR);
        List<Duration> runs = scheduleEveryTenMinutes(0);
        cluster.advance(ofSeconds(30));

        cluster.grow(3);
        cluster.advance(ofMinutes(21));

        assertThat(runs).map(Duration::toMinutes).containsExactly(10L, 20L);
    }

    private List<Duration> scheduleEveryTenMinutes(int member) {
        List<Duration> runs = new ArrayList<>();
        cluster.node(member)
                .leases()
                .schedule(
                        "report",
                        Schedule.fixedRate(ofMinutes(10)),
                        (lease, planned) -> Mono.fromRunnable(() -> runs.add(cluster.time())))
                .subscribe();
        return runs;
    }

    @Test
    void aMemberThatLoadsItsStorageWithAWrongClockOutOfReachRemovesNothing() {
        start(SimulatedCluster.builder().members(3).storage(SyncPolicy.EVERY_SECOND));
        IntStream.range(0, 3).forEach(member -> await(map(member).put("k" + member, "v", ofMinutes(30))));
        cluster.advance(ofSeconds(5));
        cluster.crash(2);
        cluster.partition(Set.of(0, 1), Set.of(2));

        cluster.faults().clock(2, HOUR);
        cluster.restart(2);
        map(2);
        cluster.advance(ofMinutes(4));
        cluster.heal();
        cluster.advance(DEADLINE);

        IntStream.range(0, 3)
                .forEach(member -> assertThat(map(member).snapshot()).containsOnlyKeys("k0", "k1", "k2"));
    }

    @Test
    void anAddedTimeToLiveCountsFromTheDeployOfAMemberWhoseClockIsBehind() {
        start(SimulatedCluster.builder().members(3).storage(SyncPolicy.EVERY_SECOND));
        ReplicatedMap<String, String> plain = cluster.node(0).map("logins", Codecs.utf8());
        await(plain.put("old", "v"));
        cluster.advance(ofMinutes(16));
        cluster.crash(2);

        cluster.faults().clock(2, HOUR.negated()).distantLink(2, ofMillis(100));
        cluster.restart(2);
        cluster.node(2)
                .map(
                        "logins",
                        Codecs.utf8(),
                        Codecs.utf8(),
                        MapOptions.<String>defaults().withTimeToLive(ofMinutes(15)));

        cluster.advance(ofMinutes(14));
        assertThat(plain.get("old")).isEqualTo("v");
        cluster.advance(ofMinutes(4));
        assertThat(plain.get("old")).isNull();
    }

    /** The member cannot tell the jump from a suspension, in which its leases would have ended. */
    @Test
    void aJumpThatIsHeldBackStillEndsLeases() {
        start(3);
        List<String> events = new ArrayList<>();
        cluster.node(2)
                .leases()
                .run("lock", DEADLINE, lease -> Mono.never().doOnCancel(() -> events.add("lost")))
                .onErrorComplete()
                .subscribe();
        cluster.advance(ofSeconds(5));
        await(map(2).put("k", "v").then(map(2).getLatest("k")));
        cluster.partition(Set.of(0, 1), Set.of(2));

        cluster.faults().clock(2, HOUR);
        map(2).getLatest("k").onErrorComplete().subscribe(events::add);
        cluster.advance(ofSeconds(3));

        assertThat(events).containsExactly("lost");
    }

    @Test
    void everyMembersHealthNamesTheWrongClockUntilItIsRepaired() {
        start(3);
        cluster.faults().clock(2, HOUR);
        cluster.advance(ofSeconds(2));
        for (int member = 0; member < 3; member++) {
            assertThat(cluster.node(member).currentHealth().clocksAhead())
                    .extracting(Member::name)
                    .containsExactly("node-2");
            assertThat(cluster.node(member).currentHealth().clocksBehind()).isEmpty();
        }

        cluster.faults().clock(2, HOUR.negated());
        cluster.advance(ofSeconds(2));
        for (int member = 0; member < 3; member++) {
            assertThat(cluster.node(member).currentHealth().clocksAhead()).isEmpty();
            assertThat(cluster.node(member).currentHealth().clocksBehind())
                    .extracting(Member::name)
                    .containsExactly("node-2");
        }

        cluster.faults().clock(2, ZERO);
        cluster.advance(ofSeconds(2));
        IntStream.range(0, 3).forEach(member -> assertThat(cluster.node(member).currentHealth())
                .isEqualTo(NodeHealth.GOOD));
    }

    /** A suspended machine looks the same: its system clock has advanced, and its monotonic clock has not. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5})
    void aCommonJumpIsHeldBackOnlyUntilItIsCompared(int members) {
        start(members);
        IntStream.range(0, members).forEach(member -> cluster.faults().clock(member, HOUR));
        assertCorrection(0, HOUR.negated());

        cluster.advance(ofMillis(1_100));

        IntStream.range(0, members).forEach(member -> assertCorrection(member, ZERO));
    }

    @Test
    void theTimeMovesWhenMostClocksHave() {
        start(3);
        cluster.faults().clock(0, HOUR);
        cluster.advance(ofSeconds(20));
        assertCorrection(0, HOUR.negated());

        cluster.faults().clock(1, HOUR);
        cluster.advance(ofSeconds(2));

        assertCorrection(0, ZERO);
        assertCorrection(1, ZERO);
        assertCorrection(2, HOUR);
    }

    @Test
    void aPausedMemberDelaysACommonJumpByAFewSeconds() {
        start(3);
        cluster.stall(2, ofSeconds(20));
        IntStream.range(0, 3).forEach(member -> cluster.faults().clock(member, HOUR));
        cluster.advance(ofSeconds(4));
        assertCorrection(0, ZERO);
    }

    @Test
    void aLongPauseIsNoWrongClock() {
        start(3);
        cluster.faults().clock(0, ofSeconds(20)).clock(1, ofSeconds(20)).stall(2, ofSeconds(90));
        assertThat(cluster.runUntil(() -> !cluster.node(2).clockCorrection().isZero(), ofMinutes(2)))
                .isFalse();
    }

    @Test
    void aLoneMemberFollowsItsClockImmediately() {
        start(1);
        cluster.faults().clock(0, HOUR);
        assertCorrection(0, ZERO);
    }

    @Test
    void theLastMemberFollowsItsClockIfTheOthersWereSeenToEnd() {
        start(3);
        cluster.stop(1);
        cluster.advance(ofSeconds(10));
        cluster.crash(2);
        cluster.advance(ofSeconds(20));
        cluster.faults().clock(0, HOUR);
        assertCorrection(0, ZERO);
    }

    @Test
    void aMemberThatIsCutOffHoldsBackAJumpForAnHour() {
        start(3);
        cluster.partition(Set.of(0, 1), Set.of(2));
        cluster.advance(ofMinutes(1));
        cluster.faults().clock(2, ofDays(1));

        cluster.advance(ofMinutes(55));
        assertCorrection(2, ofDays(-1));

        cluster.advance(ofMinutes(10));
        assertCorrection(2, ZERO);

        cluster.heal();
        cluster.advance(DEADLINE);
        assertCorrection(2, ofDays(-1));
    }

    @Test
    void aRollingRestartKeepsTheRightTimeWhileAThirdMemberIsDown() {
        start(3);
        cluster.crash(0);
        cluster.faults().clock(2, HOUR);
        for (int member : List.of(1, 2, 1, 2)) {
            cluster.advance(ofSeconds(20));
            cluster.stop(member);
            cluster.advance(ofSeconds(5));
            cluster.restart(member);
            await(cluster.node(member).ready());

            assertCorrection(1, ZERO);
            assertCorrection(2, HOUR.negated());
        }
    }

    @Test
    void twoMembersWhoseClocksNeverAgreedKeepTheirOwnAndNameEachOther() {
        start(1);
        cluster.grow(2);
        cluster.faults().clock(1, HOUR);
        cluster.advance(ofSeconds(20));

        assertCorrection(0, ZERO);
        assertCorrection(1, ZERO);
        assertThat(cluster.node(0).currentHealth().clocksAhead()).hasSize(1);
        assertThat(cluster.node(1).currentHealth().clocksBehind()).hasSize(1);

        cluster.grow(3);
        cluster.advance(ofSeconds(20));
        assertCorrection(1, HOUR.negated());
    }

    @Test
    void aClockThatCreepsAwayIsCorrectedAndDoesNotDragTheOthers() {
        start(3);
        for (int seconds = 1; seconds <= 300; seconds++) {
            cluster.faults().clock(2, ofSeconds(seconds));
            cluster.advance(ofSeconds(1));
        }
        assertCorrection(0, ZERO);
        assertCorrection(2, ofMinutes(-5));
    }

    @Test
    void partialViewsCorrectAClockByTheNeighbours() {
        start(SimulatedCluster.builder()
                .members(10)
                .settings(NodeSettings.defaults()
                        .withOverlay(overlay -> overlay.withMaxPeers(4).withViews(views -> views.withViews(4, 12)))));
        cluster.crash(9);
        cluster.faults().clock(8, HOUR).clock(9, HOUR.negated());
        cluster.restart(9);
        await(cluster.node(9).ready());

        assertCorrection(9, HOUR);
        cluster.advance(DEADLINE);
        assertCorrection(8, HOUR.negated());
        IntStream.range(0, 8).forEach(member -> assertCorrection(member, ZERO));
    }
}
