package dev.grapevine.spring.hibernate;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.runtime.support.StopHook;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import dev.grapevine.spring.support.ManagedNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;

/** When a member may use its cache, in virtual time. */
@NullMarked
@Tag("ci")
class CacheLeaseTest {

    private static final Duration LENGTH = ofMillis(250);
    private static final int PRODUCTS = "products".hashCode();
    private static final int RATES = "rates".hashCode();

    private final Map<Integer, CacheLease> leases = new HashMap<>();
    private final Map<Integer, ChangeTracker> trackers = new HashMap<>();
    private SimulatedCluster cluster;
    private boolean checksMembers = true;
    private Duration evictionWait = LENGTH;
    private Duration wallClockStep = Duration.ZERO;

    private void start(SimulatedClusterBuilder builder) {
        cluster = builder.start();
        cluster.awaitMembership(ofSeconds(20));
        cluster.advance(ofSeconds(6));
    }

    private void open(int member, String... roles) {
        SharedCaches caches = new SharedCaches(cluster.node(member), cluster.scheduler(member));
        ChangeTracker tracker =
                new ChangeTracker(cluster.node(member), caches, evictionWait, Duration.ZERO, schedulerOf(member));
        CacheLease lease = new CacheLease(new ManagedNode(cluster.node(member)), caches, tracker, checksMembers, false);
        List.of(roles).forEach(lease::add);
        trackers.put(member, tracker);
        cluster.await(lease.serve(), ofSeconds(1));
        leases.put(member, lease);
    }

    /** Reactor's schedulers read the monotonic clock for nanoseconds, and the wall clock for any other unit. */
    private Scheduler schedulerOf(int member) {
        Scheduler real = cluster.scheduler(member);
        return new Scheduler() {
            @Override
            public long now(TimeUnit unit) {
                return real.now(unit) + (unit == TimeUnit.NANOSECONDS ? 0 : unit.convert(wallClockStep));
            }

            @Override
            public Disposable schedule(Runnable task) {
                return real.schedule(task);
            }

            @Override
            public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
                return real.schedule(task, delay, unit);
            }

            @Override
            public Worker createWorker() {
                return real.createWorker();
            }
        };
    }

    private void startThree(SimulatedClusterBuilder builder) {
        start(builder.members(3));
        for (int member = 0; member < 3; member++) {
            open(member, "products");
        }
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(1))).isTrue();
    }

    private boolean covers(int member, int role) {
        return leases.get(member).coversAt(role, trackers.get(member).nanos());
    }

    private long cutoff(int member, int slot) {
        return trackers.get(member)
                .slots
                .cutoff(slot, true, trackers.get(member).nanos());
    }

    /** Reads steadily, and returns whether the last read could use the cache. */
    private boolean coversAfter(int member, int role, Duration duration) {
        for (long step = 0; step < duration.toMillis() / 50; step++) {
            covers(member, role);
            cluster.advance(ofMillis(50));
        }
        return covers(member, role);
    }

    @Test
    void aMemberThatWakesFromAPauseAppliesTheEvictionsBeforeItUsesTheCache() {
        startThree(SimulatedCluster.builder());
        int slot = SlotTable.slot(PRODUCTS, 1L);
        long loaded = trackers.get(0).now();
        cluster.stall(0, ofSeconds(1));
        trackers.get(1).publish(List.of(slot), List.of());
        cluster.advance(LENGTH);

        assertThat(cutoff(0, slot)).isLessThan(loaded);
        assertThat(covers(0, PRODUCTS)).isFalse();
        assertThat(cluster.runUntil(() -> covers(0, PRODUCTS), ofSeconds(2))).isTrue();
        assertThat(cutoff(0, slot)).isGreaterThan(loaded);
    }

    /** A suspended machine's monotonic clock stops, so only its wall clock shows that the lease has ended. */
    @ParameterizedTest
    @ValueSource(longs = {250, 3_600_000, -3_600_000})
    void aStepOfTheWallClockEndsTheLeaseUntilItIsRenewed(long millis) {
        startThree(SimulatedCluster.builder());

        wallClockStep = ofMillis(millis);

        assertThat(covers(0, PRODUCTS)).isFalse();
        assertThat(coversAfter(0, PRODUCTS, ofMillis(100))).isTrue();
    }

    @Test
    void aRenewalFromBeforeASuspensionGivesNoLease() {
        startThree(SimulatedCluster.builder());
        cluster.advance(ofSeconds(1));
        assertThat(covers(0, PRODUCTS)).as("starts a renewal").isFalse();

        wallClockStep = LENGTH;
        cluster.advance(ofMillis(50));

        assertThat(covers(0, PRODUCTS)).isFalse();
        assertThat(coversAfter(0, PRODUCTS, ofMillis(50))).isTrue();
    }

    @Test
    void aMinorityBypassesTheCacheUntilThePartitionHeals() {
        start(SimulatedCluster.builder().members(5));
        for (int member = 0; member < 5; member++) {
            open(member, "products");
        }
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(1))).isTrue();
        cluster.partition(Set.of(0, 1), Set.of(2, 3, 4));

        assertThat(coversAfter(0, PRODUCTS, LENGTH)).isFalse();
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(40))).isFalse();
        assertThat(coversAfter(2, PRODUCTS, ofSeconds(1))).isTrue();
        cluster.heal();
        cluster.awaitMembership(ofSeconds(60));
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(3))).isTrue();
    }

    @Test
    void aMinorityReadsTheDatabaseAndStillCommits() {
        start(SimulatedCluster.builder().members(5));
        List<SimulatedCache> caches = IntStream.range(0, 5)
                .mapToObj(member -> new SimulatedCache(cluster.node(member), cluster.scheduler(member), Duration.ZERO))
                .toList();
        SimulatedCache cache = caches.get(0);
        Runnable load = () -> cache.load(1, "old").run();
        cluster.advance(ofSeconds(2));
        load.run(); // renews the lease
        cluster.advance(ofMillis(50));
        load.run();
        assertThat(cache.get(1)).isEqualTo("old");

        cluster.partition(Set.of(0, 1), Set.of(2, 3, 4));
        cluster.advance(ofSeconds(60));
        load.run();
        cluster.advance(ofMillis(50));
        load.run();

        assertThat(cache.get(1)).isNull();
        assertThat(cluster.await(cache.commit(1, Mono.just("committed")).cast(String.class), ofSeconds(1)))
                .isEqualTo("committed");
    }

    @Test
    void anIsolatedMemberBypassesTheCache() {
        startThree(SimulatedCluster.builder());
        cluster.partition(Set.of(0), Set.of(1, 2));

        assertThat(coversAfter(0, PRODUCTS, ofSeconds(40))).isFalse();
    }

    @Test
    void theLastMemberKeepsCachingWhenTheOthersHaveLeft() {
        startThree(SimulatedCluster.builder());
        cluster.stop(1);
        cluster.stop(2);

        assertThat(coversAfter(0, PRODUCTS, ofSeconds(2))).isTrue();
    }

    @Test
    void aCommitAfterItsNodeHasStoppedIsReportedAndEvictedWithin30Seconds() {
        startThree(SimulatedCluster.builder());
        cluster.stop(1);
        coversAfter(0, PRODUCTS, ofSeconds(5));
        int slot = SlotTable.slot(PRODUCTS, 1L);
        long loaded = trackers.get(0).now();

        List<String> warnings =
                LogLines.of(ChangeTracker.class.getName(), () -> trackers.get(1).publishAndAwait(List.of(slot)));

        assertThat(warnings).singleElement().asString().contains("after Grapevine was stopped");
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(26))).isTrue();
        assertThat(cutoff(0, slot)).isGreaterThan(loaded);
    }

    /** A peer that is cut off misses the lock and its release. */
    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "100, false", "100, true"})
    void aCommitOfADetachedNodeIsEvictedOnAPeerAndAJoiner(int seconds, boolean isCutOff) {
        startThree(SimulatedCluster.builder());
        StopHook hook = new StopHook(Mono.empty(), () -> 0, true);
        cluster.await(cluster.node(1).stop().contextWrite(Context.of(StopHook.class, hook)), ofSeconds(5));
        cluster.advance(ofSeconds(seconds));
        List<Integer> readers = List.of(0, join("products"));
        assertThat(readers).allMatch(reader -> coversAfter(reader, PRODUCTS, ofSeconds(1)));
        int slot = SlotTable.slot(PRODUCTS, 1L);
        List<Long> loaded =
                readers.stream().map(reader -> trackers.get(reader).now()).toList();
        if (isCutOff) {
            cluster.partition(Set.of(1), Set.copyOf(readers));
        }

        ChangeTracker writer = trackers.get(1);
        SlotTable.Lock lock = writer.slots.lock(List.of(slot), writer.nanos());
        cluster.await(writer.sendLocks(), ofSeconds(1));
        assertThat(readers).allMatch(reader -> !covers(reader, PRODUCTS) || cutoff(reader, slot) == Long.MAX_VALUE);
        writer.commit(lock, lock.slots(), List.of());
        cluster.advance(ofMillis(500));
        cluster.heal();

        for (int index = 0; index < readers.size(); index++) {
            int reader = readers.get(index);
            assertThat(cluster.runUntil(() -> covers(reader, PRODUCTS), ofSeconds(5)))
                    .isTrue();
            assertThat(cutoff(reader, slot))
                    .isBetween(loaded.get(index), trackers.get(reader).now());
        }
    }

    @Test
    void aMemberThatHasLeftBypassesTheCache() {
        startThree(SimulatedCluster.builder());

        cluster.await(cluster.node(0).leave(), ofMillis(100));

        assertThat(covers(0, PRODUCTS)).isFalse();
    }

    @Test
    void aRoleIsCachedOnlyWhenTheMembersThatDoNotCacheItHaveGone() {
        start(SimulatedCluster.builder().members(2));
        open(0, "products", "rates");
        open(1, "products");
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(1))).isTrue();
        assertThat(coversAfter(0, RATES, ofSeconds(1))).isFalse();

        cluster.stop(1);

        assertThat(coversAfter(0, RATES, ofSeconds(20)))
                .as("while it may serve its last requests")
                .isFalse();
        assertThat(coversAfter(0, RATES, ofSeconds(11))).isTrue();
    }

    @Test
    void aMemberWithoutTheCacheCausesABypassAndOneWarning() {
        start(SimulatedCluster.builder().members(2));
        open(0, "products");

        List<String> warnings =
                LogLines.of(CacheLease.class.getName(), () -> assertThat(coversAfter(0, PRODUCTS, ofSeconds(30)))
                        .isFalse());

        assertThat(warnings)
                .singleElement()
                .asString()
                .contains(cluster.node(1).self().name(), "check-members=false");
        open(1, "products");
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(1))).isTrue();
    }

    private void startTwoWithANegativeWaitOnTheSecond() {
        start(SimulatedCluster.builder().members(2));
        open(0, "products");
        evictionWait = ofMillis(-1);
        open(1, "products");
    }

    @Test
    void aNegativeEvictionWaitCausesABypassAndOneWarning() {
        startTwoWithANegativeWaitOnTheSecond();

        List<String> lines = LogLines.of(Logger.ROOT_LOGGER_NAME, () -> {
            for (int commit = 0; commit < 3; commit++) {
                assertThat(coversAfter(1, PRODUCTS, ofSeconds(10))).isFalse();
                trackers.get(1).publishAndAwait(List.of(SlotTable.slot(PRODUCTS, 1L)));
            }
        });

        assertThat(lines).singleElement().asString().contains("bypasses", "grapevine.eviction-wait is negative");
    }

    @Test
    void thePeersOfAMemberWithANegativeEvictionWaitKeepCachingAndGetItsEvictions() {
        startTwoWithANegativeWaitOnTheSecond();
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(1))).isTrue();
        int slot = SlotTable.slot(PRODUCTS, 1L);
        long loaded = trackers.get(0).now();

        trackers.get(1).publishAndAwait(List.of(slot));

        assertThat(coversAfter(0, PRODUCTS, ofSeconds(1))).isTrue();
        assertThat(cutoff(0, slot))
                .isGreaterThan(loaded)
                .isLessThan(trackers.get(0).now());
    }

    @Test
    void membersOfAnotherApplicationAreIgnoredWithoutTheCheck() {
        checksMembers = false;
        start(SimulatedCluster.builder().members(2));
        open(0, "products");

        assertThat(coversAfter(0, PRODUCTS, ofSeconds(1))).isTrue();
    }

    @Test
    void anIdleInstanceRemembersThatAMemberWithoutTheCacheHasLeft() {
        start(SimulatedCluster.builder().members(2));
        open(0, "products");
        cluster.await(cluster.node(1).leave(), ofSeconds(1));

        assertThat(coversAfter(0, PRODUCTS, ofSeconds(5))).isFalse();
        cluster.stop(1);
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(29))).isFalse();
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(2))).isTrue();
    }

    @Test
    void aMemberWithoutTheCacheCausesABypassForAsLongAsItsShutdownTakes() {
        start(SimulatedCluster.builder().members(2));
        open(0, "products");
        cluster.await(cluster.node(1).leave(), ofSeconds(1));

        assertNeverCovers(0, PRODUCTS, ofSeconds(45));
        cluster.stop(1);
        assertNeverCovers(0, PRODUCTS, ofSeconds(29)); // for its destroy methods
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(2))).isTrue();
    }

    private int join(String... roles) {
        int joiner = cluster.size();
        cluster.grow(joiner + 1);
        open(joiner, roles);
        return joiner;
    }

    private void assertNeverCovers(int member, int role, Duration duration) {
        for (long step = 0; step < duration.toMillis() / 10; step++) {
            assertThat(covers(member, role)).as("at %s", cluster.time()).isFalse();
            cluster.advance(ofMillis(10));
        }
    }

    /** If that member is the only one, nothing but its link reveals it. */
    @ParameterizedTest
    @CsvSource({"1, 1", "1, 30", "2, 1", "2, 30"})
    void aJoinerBypassesTheCacheWhileAMemberWithoutItIsStopping(int members, int latency) {
        start(SimulatedCluster.builder().members(members).latency(ofMillis(latency), Duration.ZERO));
        IntStream.range(1, members).forEach(member -> open(member, "products"));
        cluster.await(cluster.node(0).leave(), ofSeconds(1));
        cluster.advance(ofSeconds(1));

        int joiner = join("products");

        assertNeverCovers(joiner, PRODUCTS, ofSeconds(10));
        cluster.stop(0);
        assertNeverCovers(joiner, PRODUCTS, ofSeconds(28));
        assertThat(coversAfter(joiner, PRODUCTS, ofSeconds(3))).isTrue();
    }

    @Test
    void aJoinerLearnsOfADepartureFromAMemberThatDidNotSeeItEither() {
        start(SimulatedCluster.builder().members(2));
        open(0, "products");
        open(1, "products", "rates");
        cluster.advance(ofSeconds(1));
        cluster.stop(0);
        join("products", "rates");
        cluster.advance(ofSeconds(2));
        cluster.stop(1);

        int joiner = join("products", "rates");

        assertNeverCovers(joiner, RATES, ofSeconds(27));
        assertThat(covers(joiner, PRODUCTS)).isTrue();
        assertThat(coversAfter(joiner, RATES, ofSeconds(2))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aJoinerCachesAtOnceAndGetsTheLocksOfAStoppingMemberThatHasTheCache(int members) {
        start(SimulatedCluster.builder().members(members));
        IntStream.range(0, members).forEach(member -> open(member, "products"));
        cluster.advance(ofSeconds(1));
        cluster.await(cluster.node(0).drain(), ofSeconds(5));
        int slot = SlotTable.slot(PRODUCTS, 1L);
        trackers.get(0).slots.lock(List.of(slot), trackers.get(0).nanos());

        int joiner = join("products");

        assertThat(cluster.runUntil(() -> covers(joiner, PRODUCTS), ofMillis(500)))
                .isTrue();
        assertThat(cutoff(joiner, slot)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aJoinerEvictsWhatAStoppedMemberMayHaveCommittedAndNobodyClearsTwice() {
        startThree(SimulatedCluster.builder().latency(ofMillis(40), Duration.ZERO));
        cluster.stop(1);
        cluster.advance(ofSeconds(5));
        int joiner = join("products");
        List<Integer> readers = List.of(0, 2, joiner);
        readers.forEach(reader ->
                Flux.interval(ofMillis(7), cluster.scheduler(reader)).subscribe(tick -> covers(reader, PRODUCTS)));
        cluster.advance(ofSeconds(3));
        assertThat(covers(joiner, PRODUCTS)).isTrue();
        int slot = SlotTable.slot(PRODUCTS, 1L);
        long loaded = trackers.get(joiner).now();

        cluster.advance(ofSeconds(25));
        assertThat(cutoff(joiner, slot)).isLessThan(loaded);
        cluster.advance(ofMillis(2_500));
        assertThat(cutoff(joiner, slot)).isGreaterThan(loaded);

        List<Long> cleared =
                readers.stream().map(reader -> cutoff(reader, slot)).toList();
        cluster.advance(ofSeconds(40));
        assertThat(readers).map(reader -> cutoff(reader, slot)).isEqualTo(cleared);
    }

    /** Reads steadily, and asserts that what is loaded shortly before 30 s have passed is evicted shortly afterwards. */
    private void assertClearsAfter30Seconds(int member) {
        int slot = SlotTable.slot(PRODUCTS, 1L);
        assertThat(coversAfter(member, PRODUCTS, ofSeconds(29))).isTrue();
        long loaded = trackers.get(member).now();
        assertThat(coversAfter(member, PRODUCTS, ofSeconds(2))).isTrue();
        assertThat(cutoff(member, slot)).isGreaterThan(loaded);
    }

    @Test
    void aJoinerThatNobodyInformsEvictsWhatItsPredecessorMayHaveCommittedOnce() {
        start(SimulatedCluster.builder().members(1));
        open(0, "products");
        cluster.stop(0);
        cluster.restart(0);
        open(0, "products");

        assertClearsAfter30Seconds(0);

        long cleared = cutoff(0, SlotTable.slot(PRODUCTS, 1L));
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(70))).isTrue();
        assertThat(cutoff(0, SlotTable.slot(PRODUCTS, 1L))).isEqualTo(cleared);
    }

    @Test
    void theFirstReadOfAnInstanceThatHasBeenIdleSinceItsStartIsCached() {
        start(SimulatedCluster.builder().members(1));
        open(0, "products");
        cluster.advance(ofSeconds(31));
        long began = trackers.get(0).now();

        assertThat(coversAfter(0, PRODUCTS, LENGTH)).isTrue();

        assertThat(cutoff(0, SlotTable.slot(PRODUCTS, 1L))).isLessThan(began);
    }

    @Test
    void aCommitAfterASlowStopIsEvicted() {
        startThree(SimulatedCluster.builder());
        cluster.await(cluster.node(1).leave(), ofSeconds(1));
        assertThat(coversAfter(0, PRODUCTS, ofSeconds(40))).isTrue();

        cluster.stop(1);

        assertClearsAfter30Seconds(0);
    }

    /** The joiner's seeds omit that member, so it has no link until that member dials. */
    @ParameterizedTest
    @ValueSource(ints = {1, 40})
    void aJoinerBypassesTheCacheWhileAMemberThatItCannotReachIsStopping(int secondsSinceLeave) {
        start(SimulatedCluster.builder().members(2).seedMembers(1));
        open(0, "products");
        cluster.await(cluster.node(1).leave(), ofSeconds(1));
        cluster.advance(ofSeconds(secondsSinceLeave));

        int joiner = join("products");
        cluster.faults().partition(Set.of(1), Set.of(joiner));

        assertNeverCovers(joiner, PRODUCTS, ofSeconds(40));
        cluster.stop(1);
        assertThat(coversAfter(joiner, PRODUCTS, ofSeconds(31))).isTrue();
    }

    @Test
    void aDepartureThatAnIdleClusterNoticesLateCausesNoBypass() {
        start(SimulatedCluster.builder().members(3));
        open(0, "products");
        open(1, "products");
        cluster.await(cluster.node(2).leave(), ofSeconds(1));
        cluster.stop(2);

        cluster.advance(ofSeconds(31));

        assertThat(coversAfter(0, PRODUCTS, LENGTH)).isTrue();
    }

    @Test
    void aRenewalBringsTheLocksOfAMemberThatHasLeft() {
        startThree(SimulatedCluster.builder());
        cluster.await(cluster.node(1).drain(), ofSeconds(5));
        int slot = SlotTable.slot(PRODUCTS, 1L);

        trackers.get(1).slots.lock(List.of(slot), trackers.get(1).nanos());

        assertThat(coversAfter(0, PRODUCTS, LENGTH)).isTrue();
        assertThat(cutoff(0, slot)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void theLocksOfACrashedWriterEndAfter30Seconds() {
        startThree(SimulatedCluster.builder());
        int slot = SlotTable.slot(PRODUCTS, 1L);
        trackers.get(1).slots.lock(List.of(slot), trackers.get(1).nanos());
        cluster.await(trackers.get(1).sendLocks(), LENGTH);

        cluster.crash(1);

        assertThat(coversAfter(0, PRODUCTS, ofSeconds(29))).isTrue();
        assertThat(cutoff(0, slot)).isEqualTo(Long.MAX_VALUE);
        coversAfter(0, PRODUCTS, ofSeconds(3));
        assertThat(cutoff(0, slot)).isLessThan(trackers.get(0).now());
    }

    @Test
    void theRenewalsOfOtherMembersDoNotDelayAStop() {
        startThree(SimulatedCluster.builder());
        cluster.await(cluster.node(2).leave(), ofSeconds(1));
        for (int reader : List.of(0, 1)) {
            Flux.interval(ofMillis(7 + reader), cluster.scheduler(reader)).subscribe(tick -> covers(reader, PRODUCTS));
        }
        cluster.advance(ofSeconds(1));
        Duration start = cluster.time();

        cluster.await(cluster.node(2).stop(), ofSeconds(30));

        assertThat(cluster.time().minus(start)).isLessThan(ofMillis(50));
    }

    @Test
    void anIdleInstanceKnowsWhatACrashedMemberCached() {
        start(SimulatedCluster.builder().members(3));
        List.of(0, 1, 2).forEach(member -> open(member, "products"));
        cluster.advance(ofSeconds(1));

        cluster.crash(2);

        assertThat(coversAfter(0, PRODUCTS, ofSeconds(3))).isTrue();
    }
}
