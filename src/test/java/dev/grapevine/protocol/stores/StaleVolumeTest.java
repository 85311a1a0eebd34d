package dev.grapevine.protocol.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Inventory;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Restore.Syncing;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.protocol.stores.replica.HorizonTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members that return after the tombstones of their stores were evicted. There is capacity for 100 tombstones. */
@Tag("ci")
class StaleVolumeTest {

    private static final int MEMBERS = 4;
    private static final OriginPruner.Limits FEW = new OriginPruner.Limits(8192, 4096, 200);
    private static final String FLAG = "flag";

    private CoreNetwork net = network(FEW, 1);
    private int jobs;

    private static CoreNetwork network(OriginPruner.Limits limits, long seed) {
        CoreNetwork network =
                new CoreNetwork(MEMBERS, AntiEntropySettings.defaults(), limits, new SplittableRandom(seed));
        network.maxLatencyMillis = 1; // links keep the order
        network.linkAll();
        network.run(1500);
        return network;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void aRemovedEntryStaysRemovedAcrossDeploysWhoeverWroteIt(int writer) {
        List<StoredState> volume = removeFlagAfterStopOf3(writer);
        for (int round = 0; round < 3; round++) {
            churn(150, 0, 1, 2);
            deploy(3);
        }
        start(3, volume);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    @Test
    void aMemberThatKnowsOfTheRemovalNeverShowsTheEntry() {
        List<StoredState> volume = removeFlagAfterStopOf3(0);
        churn(300, 0, 1, 2);
        assertThat(isKnown(0, FLAG)).isFalse();
        start(3, volume);
        List<Effect> dropped = new ArrayList<>();
        net.observer = (at, effect) -> {
            if (at < 3) {
                assertThat(net.content(at, FLAG)).isEmpty();
            }
            if (effect instanceof Effect.StaleEntriesDropped) {
                dropped.add(effect);
            }
        };
        heal();
        assertEverywhere(FLAG, Map.of());
        assertThat(dropped).containsOnly(new Effect.StaleEntriesDropped(FLAG, 1));
    }

    @Test
    void aPartitionedMemberBringsItsOwnWritesAndNothingThatWasRemoved() {
        net.write(0, FLAG, "on", "v");
        net.run(1000);
        isolate(3);
        net.write(0, FLAG, "on", null);
        net.write(3, FLAG, "meanwhile", "v");
        net.run(60_000);
        churn(300, 0, 1, 2, 3);
        net.observer = (at, effect) ->
                assertThat(at < 3 && net.content(at, FLAG).containsKey("on")).isFalse();
        heal();
        assertEverywhere(FLAG, Map.of("meanwhile", "v"));
    }

    @Test
    void twoOldVolumesThatStartFirstAfterAFullRestartBringNothingBack() {
        List<StoredState> volume = removeFlagAfterStopOf3(0);
        churn(300, 0, 1, 2);
        List<StoredState> current = stop(0);
        stop(1);
        stop(2);
        start(2, volume);
        start(3, volume);
        net.link(2, 3);
        net.link(1, 2);
        run(5000);
        assertThat(net.content(1, FLAG)).containsKey("on");
        start(0, current);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aNameThatWasReusedKeepsOnlyItsNewEntries(int writer) {
        List<StoredState> volume = removeFlagAfterStopOf3(0);
        churn(300, 0, 1, 2);
        net.write(writer, FLAG, "new", "v");
        churn(300, 0, 1, 2);
        start(3, volume);
        heal();
        assertEverywhere(FLAG, Map.of("new", "v"));
    }

    @Test
    void storesThatOutliveTheirWritersDoNotUseUpTheCapacity() {
        net.write(3, FLAG, "on", "v");
        net.run(1000);
        List<StoredState> volume = net.core(3).registry.capture();
        net.replace(3); // a crash: only the tombstone can tell that this entry was removed
        net.write(0, FLAG, "on", null);
        churn(20, 0, 1, 2);
        for (int round = 0; round < 12; round++) {
            String prefix = "long job " + round + "/";
            IntStream.range(0, 20).forEach(i -> net.write(i % 3, prefix + i, "k", "v"));
            deploy(3);
            IntStream.range(0, 20).forEach(i -> net.write(i % 3, prefix + i, "k", null));
            churn(40, 0, 1, 2);
        }
        assertThat(isKnown(0, "long job 0/0")).isFalse();
        start(3, volume);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    @Test
    void anEntryFromBeforeTheClockWasSetBackStaysRemoved() {
        List<StoredState> volume = removeFlagAfterStopOf3(0);
        Arrays.fill(net.skewMillis, -3_600_000);
        churn(300, 0, 1, 2);
        Arrays.fill(net.skewMillis, 0);
        churn(300, 0, 1, 2);
        assertThat(isKnown(0, FLAG)).isFalse();
        start(3, volume);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    @Test
    void aWriteAfterTheClockWasSetBackBehindTheHorizonSurvives() {
        churn(20, 0);
        assertThat(net.core(1).registry.entries(HorizonTable.STORE).size()).isOne();
        net.skewMillis[0] = -86_400_000;
        net.write(0, FLAG, "on", "v");
        churn(300, 0);
        net.write(0, "later", "k", "v");
        run(3000);
        assertEverywhere(FLAG, Map.of("on", "v"));
        assertEverywhere("later", Map.of("k", "v"));
    }

    @ParameterizedTest
    @CsvSource({"30, true", "30, false", "3600, true", "3600, false"})
    void theLastWriteOfALostMemberWithAFastClockStaysRemoved(int secondsAhead, boolean isKilled) {
        int writer = isKilled ? 2 : 3;
        writeFlagWithFastClock(writer, secondsAhead);
        if (isKilled) {
            net.replace(writer);
        }
        net.write(0, FLAG, "on", null);
        churn(300, 0, 1);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    /** A log that ends with the removal has no time for the tombstone. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theWriteOfAFastClockStaysRemovedAfterARestartFromDisk(boolean isRemovedBefore) {
        writeFlagWithFastClock(2, 3600);
        if (isRemovedBefore) {
            net.write(2, FLAG, "on", null);
            net.run(2);
        }
        List<StoredState> volume = net.core(0).registry.capture();
        IntStream.range(0, 3).forEach(net::replace);
        start(0, volume);
        if (!isRemovedBefore) {
            net.write(0, FLAG, "on", null);
        }
        churn(300, 0);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    @Test
    void theWriteOfAFastClockStaysRemovedIfOnlyADigestReportedTheRemoval() {
        net.skewMillis[2] = 3_600_000;
        churn(20, 2);
        isolate(1);
        net.write(2, FLAG, "on", "v");
        net.run(10);
        isolate(3);
        net.write(2, FLAG, "on", null);
        net.link(1, 2);
        net.run(2);
        List.of(0, 2).forEach(net::replace);
        churn(300, 1);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    @Test
    void aSlowClockDoesNotUseUpTheCapacity() {
        List<StoredState> volume = removeFlagAfterCrashOf3();
        net.skewMillis[1] = -3_600_000;
        net.replace(1);
        heal();
        churn(300, 1);
        stop(1);
        start(3, volume);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    @Test
    void crashedWritersDoNotUseUpTheCapacity() {
        List<StoredState> volume = removeFlagAfterCrashOf3();
        for (int crash = 0; crash < 4; crash++) {
            churn(60, 1);
            net.replace(1);
            heal();
        }
        start(3, volume);
        heal();
        assertEverywhere(FLAG, Map.of());
    }

    @Test
    void runsWithConsecutiveEpochsKeepTheirWritesWhileTheClockIsBehind() {
        Map<String, String> written = new TreeMap<>();
        net.epochOfNextStart = net.core(0).registry.writer().epoch();
        for (int run = 0; run < 4; run++) {
            churn(20, 0);
            net.skewMillis[0] -= 3_600_000;
            net.write(0, FLAG, "late " + run, "v");
            run(100);
            net.epochOfNextStart++;
            net.restart(0);
            net.write(0, FLAG, "early " + run, "v");
            heal();
            written.putAll(Map.of("late " + run, "v", "early " + run, "v"));
        }
        assertEverywhere(FLAG, written);
    }

    @Test
    void aNewMemberFetchesTheHorizonsBeforeTheTombstones() {
        churn(50, 0, 1, 2);
        stop(3);
        List<Boolean> hadHorizons = new ArrayList<>();
        net.observer = (at, effect) -> {
            if (effect instanceof Effect.Send send
                    && send.frame() instanceof Inventory page
                    && page.items().size() > 2) {
                hadHorizons.add(net.core(3).registry.entries(HorizonTable.STORE).size() > 0);
            }
        };
        heal();
        assertThat(hadHorizons).containsOnly(true);
    }

    @Test
    void aClusterThatEmptiesFewStoresWritesNoHorizons() {
        churn(5, 0, 1);
        deploy(MEMBERS);
        assertThat(isKnown(0, HorizonTable.STORE)).isFalse();
    }

    @Test
    void malformedHorizonsRemoveNothing() {
        net.write(0, FLAG, "on", "v");
        net.write(1, HorizonTable.STORE, "short", "v");
        net.write(1, HorizonTable.STORE, "k".repeat(24), "v");
        net.write(2, HorizonTable.STORE, "k".repeat(24), "v".repeat(30));
        run(1000);
        assertEverywhere(FLAG, Map.of("on", "v"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300})
    void aVolumeWhoseWritersWerePrunedBringsNothingBack(int jobsMeanwhile) {
        net = network(new OriginPruner.Limits(4, 2, 200), 1);
        churn(20, 0, 1, 2);
        net.write(0, FLAG, "kept", "v");
        List<StoredState> volume = removeFlagAfterStopOf3(1);
        for (int round = 0; round < 4; round++) {
            deploy(3);
            IntStream.range(0, 3).forEach(at -> net.write(at, FLAG, "last", "v"));
            run(5000);
        }
        assertThat(net.core(0).named(FLAG)).isLessThanOrEqualTo(4);
        if (jobsMeanwhile > 0) {
            net.write(0, FLAG, "kept", null);
            net.write(0, FLAG, "last", null);
            churn(jobsMeanwhile, 0, 1, 2);
        }
        start(3, volume);
        heal();
        assertEverywhere(FLAG, jobsMeanwhile > 0 ? Map.of() : Map.of("kept", "v", "last", "v"));
    }

    /** Every volume returns in the end, so exactly the entries that nobody has removed must remain. */
    @Test
    @Tag("full")
    void afterRandomHistoriesExactlyTheEntriesThatNobodyRemovedRemain() {
        for (int seed = 0; seed < TestScale.seeds(10); seed++) {
            net = network(new OriginPruner.Limits(8192, 4096, 400), seed);
            History history = new History(new SplittableRandom(seed));
            for (int step = 0; step < 120; step++) {
                history.actAtRandom(step);
            }
            net.loss = 0;
            heal();
            for (List<StoredState> volume : history.volumes) {
                stop(3);
                start(3, volume);
                heal();
            }
            for (Map.Entry<String, Set<String>> store : history.live.entrySet()) {
                for (int at = 0; at < MEMBERS; at++) {
                    assertThat(net.content(at, store.getKey()).keySet())
                            .as("seed %d, member %d, %s", seed, at, store.getKey())
                            .isEqualTo(store.getValue());
                }
            }
        }
    }

    private final class History {
        private final SplittableRandom random;
        private final Map<String, Set<String>> live = new TreeMap<>();
        private final List<List<StoredState>> volumes = new ArrayList<>();

        History(SplittableRandom random) {
            this.random = random;
        }

        void actAtRandom(int step) {
            int at = random.nextInt(MEMBERS);
            String store = "store " + random.nextInt(step / 8, step / 8 + 3);
            Set<String> keys = live.computeIfAbsent(store, none -> new TreeSet<>());
            switch (random.nextInt(24)) {
                case 0 -> swapVolume(at, stop(at));
                case 1 -> swapVolume(at, net.core(at).registry.capture()); // a crash
                case 2 -> isolate(at);
                case 3 -> List.of(0, 1).forEach(one -> List.of(2, 3).forEach(other -> net.cut(one, other)));
                case 4, 5 -> net.linkAll();
                case 6 -> net.loss = random.nextInt(3) == 0 ? 0.1 : 0;
                case 7 -> net.skewMillis[at] = random.nextLong(-7_200_000, 7_200_000);
                case 8, 9, 10, 11 -> churn(60, at, random.nextInt(MEMBERS));
                case 12, 13, 14, 15, 16, 17 -> {
                    net.write(at, store, "k" + step, "v");
                    keys.add("k" + step);
                }
                default ->
                    net.content(at, store).keySet().forEach(key -> {
                        net.write(at, store, key, null);
                        keys.remove(key);
                    });
            }
            run(random.nextInt(500));
        }

        /** Restarts a member with its own volume, an older one or none. */
        private void swapVolume(int at, List<StoredState> own) {
            volumes.add(own);
            int next = random.nextInt(volumes.size() + 2);
            start(at, next < volumes.size() ? volumes.remove(next) : List.of());
        }
    }

    private List<StoredState> removeFlagAfterStopOf3(int writer) {
        net.write(writer, FLAG, "on", "v");
        net.run(1000);
        List<StoredState> volume = stop(3);
        net.write(0, FLAG, "on", null);
        net.run(1000);
        return volume;
    }

    /** No horizon covers the entry, so only its tombstone can tell that it was removed. */
    private List<StoredState> removeFlagAfterCrashOf3() {
        net.write(3, FLAG, "on", "v");
        net.run(1000);
        List<StoredState> volume = net.core(3).registry.capture();
        net.replace(3);
        net.write(0, FLAG, "on", null);
        net.run(1000);
        return volume;
    }

    /** Writes after the writer's last horizon, and cuts off member 3 with the entry. */
    private void writeFlagWithFastClock(int writer, int secondsAhead) {
        net.skewMillis[writer] = secondsAhead * 1000L;
        churn(20, writer);
        net.write(writer, FLAG, "on", "v");
        net.run(10);
        isolate(3);
    }

    /** Creates and empties a store per job. */
    private void churn(int count, int... members) {
        for (int i = 0; i < count; i++, jobs++) {
            net.write(members[i % members.length], "job " + jobs, "k", "v");
            net.write(members[i % members.length], "job " + jobs, "k", null);
            net.run(25);
        }
        run(2500);
    }

    /** Replaces the first members in turn by empty ones with new ids. */
    private void deploy(int members) {
        for (int at = 0; at < members; at++) {
            stop(at);
            for (int other = 0; other < members; other++) {
                net.link(at, other);
            }
            run(2000);
        }
    }

    /** Stops a member gracefully and returns its volume. An empty, unlinked member takes its place. */
    private List<StoredState> stop(int at) {
        net.stopWriting(at);
        net.run(50);
        List<StoredState> volume = net.core(at).registry.capture();
        net.replace(at);
        return volume;
    }

    private void start(int at, List<StoredState> volume) {
        net.replace(at);
        net.step(at, (core, now, out) -> core.restore(new Input.Restore(volume, Syncing.IN_BACKGROUND), now, out));
    }

    private void isolate(int at) {
        IntStream.range(0, MEMBERS).forEach(other -> net.cut(at, other));
    }

    private void heal() {
        net.linkAll();
        run(15_000);
    }

    private void run(long millis) {
        for (long left = millis; left > 0; left -= 100) {
            net.run(Math.min(left, 100));
            IntStream.range(0, MEMBERS).forEach(at -> net.step(at, (core, now, out) -> core.stores.proceed(now, out)));
        }
    }

    private boolean isKnown(int at, String store) {
        return net.core(at).registry.capture().stream()
                .anyMatch(state -> state.store().equals(store));
    }

    private void assertEverywhere(String store, Map<String, String> content) {
        assertThat(IntStream.range(0, MEMBERS).mapToObj(at -> net.content(at, store)))
                .containsOnly(content);
    }
}
