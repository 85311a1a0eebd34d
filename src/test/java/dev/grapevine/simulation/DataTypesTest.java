package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** The data types at several members, cut off from each other and together again. */
class DataTypesTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static SimulatedCluster start(int members) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(members)
                .replay(Seeds.replay("DataTypesTest", members))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        return cluster;
    }

    private static void call(SimulatedCluster cluster, Mono<?> call) {
        List<Object> end = new ArrayList<>();
        call.subscribe(nothing -> {}, end::add, () -> end.add("done"));
        assertThat(cluster.runUntil(() -> !end.isEmpty(), PATIENCE)).isTrue();
        assertThat(end).containsExactly("done");
    }

    private static void await(SimulatedCluster cluster, BooleanSupplier condition) {
        assertThat(cluster.runUntil(condition, PATIENCE)).isTrue();
    }

    @Test
    void anElementThatIsAddedWhileAnotherMemberRemovesItStays() {
        SimulatedCluster cluster = start(2);
        ReplicatedSet<String> here = cluster.node(0).set("tags", Codecs.utf8());
        ReplicatedSet<String> there = cluster.node(1).set("tags", Codecs.utf8());
        List<String> told = new ArrayList<>();
        there.changes().subscribe(change -> told.add((change.isRemoval() ? "-" : "+") + change.element()));
        call(cluster, here.add("a"));
        call(cluster, here.add("b"));
        await(cluster, () -> there.size() == 2);
        call(cluster, here.add("b")); // is there already, so nobody is told
        cluster.advance(Duration.ofSeconds(1));

        Partition cut = cluster.partition(Set.of(0), Set.of(1));
        call(cluster, here.add("a"));
        call(cluster, there.remove("a"));
        call(cluster, there.remove("b"));
        assertThat(there.snapshot()).isEmpty();
        cut.heal();

        await(cluster, () -> there.contains("a") && !here.contains("b"));
        cluster.advance(Duration.ofSeconds(1));
        assertThat(here.snapshot()).containsExactly("a");
        assertThat(told).containsExactly("+a", "+b", "-a", "-b", "+a");
    }

    @Test
    void aFlagThatIsTurnedOnAndOffAtTheSameTimeIsOn() {
        SimulatedCluster cluster = start(2);
        ReplicatedFlag here = cluster.node(0).flag("dark");
        ReplicatedFlag there = cluster.node(1).flag("dark");
        List<Boolean> told = new ArrayList<>();
        there.changes().subscribe(told::add);
        call(cluster, here.enable());
        await(cluster, () -> there.isEnabled() && told.size() % 2 == 0 && !told.isEmpty());
        Partition cut = cluster.partition(Set.of(0), Set.of(1));
        call(cluster, here.enable());
        call(cluster, there.disable());
        cut.heal();
        await(cluster, () -> there.isEnabled() && told.size() % 2 == 0 && !told.isEmpty());
        assertThat(here.isEnabled()).isTrue();
        call(cluster, there.disable());
        await(cluster, () -> !here.isEnabled());
        assertThat(told).containsExactly(false, true, false, true, false);
    }

    @Test
    void whatIsAddedWhileTwoMembersResetTheCounterIsCounted() {
        SimulatedCluster cluster = start(3);
        List<ReplicatedCounter> counters = IntStream.range(0, 3)
                .mapToObj(node -> cluster.node(node).counter("visits"))
                .toList();
        List<Long> told = new ArrayList<>();
        counters.get(2).changes().subscribe(told::add);
        for (ReplicatedCounter counter : counters) {
            call(cluster, counter.add(10));
        }
        call(cluster, counters.get(0).add(-4));
        await(cluster, () -> counters.stream().allMatch(counter -> counter.value() == 26));

        Partition cut = cluster.partition(Set.of(0), Set.of(1, 2));
        call(cluster, counters.get(0).reset());
        call(cluster, counters.get(1).reset());
        await(cluster, () -> counters.get(2).value() == 0);
        call(cluster, counters.get(2).add(1));
        call(cluster, counters.get(0).add(5));
        cut.heal();

        await(cluster, () -> counters.stream().allMatch(counter -> counter.value() == 6));
        await(cluster, () -> told.contains(6L));
        assertThat(told).startsWith(0L).endsWith(6L);
        for (int i = 1; i < told.size(); i++) {
            assertThat(told.get(i)).isNotEqualTo(told.get(i - 1));
        }
    }

    @Test
    void aCounterThatWouldRunOverStaysAsItIs() {
        SimulatedCluster cluster = start(1);
        ReplicatedCounter counter = cluster.node(0).counter("n");
        call(cluster, counter.add(Long.MAX_VALUE));
        List<Throwable> errors = new ArrayList<>();
        counter.add(1).subscribe(nothing -> {}, errors::add);
        await(cluster, () -> !errors.isEmpty());
        assertThat(errors.get(0)).isInstanceOf(ArithmeticException.class);
        assertThat(counter.value()).isEqualTo(Long.MAX_VALUE);
        call(cluster, counter.reset());
        call(cluster, counter.add(5));
        assertThat(counter.value()).isEqualTo(5);
    }

    @Test
    void aCounterGoesOnWhereItStoodWhenItsMembersAreReplaced() {
        SimulatedCluster cluster = start(2);
        call(cluster, cluster.node(0).counter("n").add(3));
        await(cluster, () -> cluster.node(1).counter("n").value() == 3);
        for (int life = 0; life < 3; life++) {
            for (int node = 0; node < 2; node++) {
                cluster.crash(node);
                cluster.restart(node);
                int restarted = node;
                long expected = 3 + 2L * life + node;
                await(cluster, () -> cluster.node(restarted).counter("n").value() == expected);
                call(cluster, cluster.node(node).counter("n").add(1));
                await(cluster, () -> cluster.node(1 - restarted).counter("n").value() == expected + 1);
            }
        }
    }

    @Test
    void aRegisterShowsWhatWasSetAtTheSameTime() {
        SimulatedCluster cluster = start(2);
        ReplicatedRegister<String> here = cluster.node(0).register("leader", Codecs.utf8());
        ReplicatedRegister<String> there = cluster.node(1).register("leader", Codecs.utf8());
        List<List<String>> told = new ArrayList<>();
        here.changes().subscribe(told::add);
        Partition cut = cluster.partition(Set.of(0), Set.of(1));
        call(cluster, here.set("one"));
        cluster.advance(Duration.ofMillis(10));
        call(cluster, there.set("two"));
        cut.heal();
        await(cluster, () -> here.siblings().size() == 2 && there.siblings().size() == 2);
        assertThat(here.siblings()).containsExactly("two", "one").isEqualTo(there.siblings());
        assertThat(here.get()).isEqualTo("two");
        call(cluster, here.set("three"));
        await(cluster, () -> there.siblings().equals(List.of("three")));
        assertThat(told).containsExactly(List.of(), List.of("one"), List.of("two", "one"), List.of("three"));
    }

    @Test
    void presencesGoWithTheirMemberAndReturnWithIt() {
        SimulatedCluster cluster = start(3);
        Presence<String, String> users = cluster.node(0).presence("users", Codecs.utf8(), Codecs.utf8());
        Presence<String, String> seen = cluster.node(1).presence("users", Codecs.utf8(), Codecs.utf8());
        List<String> told = new ArrayList<>();
        seen.changes().subscribe(change -> told.add((change.isGone() ? "-" : "+") + change.key()));
        call(cluster, users.enter("ann", "phone"));
        call(
                cluster,
                cluster.node(2).presence("users", Codecs.utf8(), Codecs.utf8()).enter("ann", "desk"));
        await(cluster, () -> seen.snapshot().size() == 2);

        Partition cut = cluster.partition(Set.of(0), Set.of(1, 2));
        await(cluster, () -> seen.snapshot()
                .equals(List.of(new Present<>("ann", "desk", cluster.origin(2).id()))));
        await(cluster, () -> users.snapshot()
                .equals(List.of(new Present<>("ann", "phone", cluster.origin(0).id()))));
        cluster.advance(Duration.ofMinutes(3)); // the others have removed it for good
        cut.heal();
        await(cluster, () -> seen.snapshot().size() == 2 && users.snapshot().size() == 2);

        cluster.crash(0);
        await(cluster, () -> seen.snapshot().size() == 1);
        cluster.restart(0);
        cluster.awaitMembership(PATIENCE);
        cluster.advance(Duration.ofSeconds(5));
        assertThat(seen.snapshot())
                .containsExactly(new Present<>("ann", "desk", cluster.origin(2).id()));
        cluster.stop(2);
        await(cluster, () -> seen.snapshot().isEmpty() && told.size() == 6);
        assertThat(told).containsExactly("+ann", "+ann", "-ann", "+ann", "-ann", "-ann");
    }

    @Test
    @Tag("full")
    void anEntryIsHiddenByAllWhenItsTimeIsOverAlsoWithoutItsWriter() {
        for (int members : List.of(1, 2, TestScale.size(3, 10))) {
            SimulatedCluster cluster = start(members);
            MapOptions<String> hour = MapOptions.<String>defaults().withTimeToLive(Duration.ofHours(1));
            List<ReplicatedMap<String, String>> maps = IntStream.range(0, members)
                    .mapToObj(node -> cluster.node(node).map("sessions", Codecs.utf8(), Codecs.utf8(), hour))
                    .toList();
            List<String> told = new ArrayList<>();
            maps.get(0).changes().subscribe(change -> told.add(change.key() + "=" + change.value()));
            ReplicatedMap<String, String> last = maps.get(members - 1);
            call(cluster, last.put("short", "1", Duration.ofSeconds(5)));
            call(cluster, last.put("long", "2"));
            call(cluster, last.put("renewed", "3", Duration.ofSeconds(5)));
            await(cluster, () -> maps.get(0).size() == 3);
            call(cluster, maps.get(0).put("renewed", "4"));
            if (members > 1) {
                cluster.crash(members - 1);
            }
            cluster.advance(Duration.ofSeconds(6));
            for (int node = 0; node < Math.max(1, members - 1); node++) {
                assertThat(maps.get(node).snapshot()).isEqualTo(Map.of("long", "2", "renewed", "4"));
                assertThat(maps.get(node).get("short")).isNull();
            }
            assertThat(told).endsWith("short=null").containsOnlyOnce("short=null");
            cluster.advance(Duration.ofHours(1));
            assertThat(maps.get(0).size()).isZero();
        }
    }

    @Test
    void aMapMergesWhatWasWrittenAtTheSameTimeAsItsUserSays() {
        SimulatedCluster cluster = start(2);
        MapOptions<String> greatest = MapOptions.<String>defaults()
                .withConflicts(Conflicts.merged((one, other) -> one.compareTo(other) > 0 ? one : other));
        ReplicatedMap<String, String> here = cluster.node(0).map("m", Codecs.utf8(), Codecs.utf8(), greatest);
        ReplicatedMap<String, String> there = cluster.node(1).map("m", Codecs.utf8(), Codecs.utf8(), greatest);
        Partition cut = cluster.partition(Set.of(0), Set.of(1));
        call(cluster, here.put("k", "z"));
        cluster.advance(Duration.ofMillis(10));
        call(cluster, there.put("k", "a"));
        cut.heal();
        await(cluster, () -> "z".equals(there.get("k")));
        assertThat(here.get("k")).isEqualTo("z");
        assertThat(cluster.node(0).map("m", Codecs.utf8()).get("k")).isEqualTo("a");
    }

    @Test
    void updatesOfOneMemberLoseNothing() {
        SimulatedCluster cluster = start(2);
        ReplicatedMap<String, String> map = cluster.node(0).map("m", Codecs.utf8());
        List<String> given = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            map.update("k", value -> value == null ? "1" : String.valueOf(Integer.parseInt(value) + 1))
                    .subscribe(given::add);
        }
        await(cluster, () -> "100"
                .equals(cluster.node(1).map("m", Codecs.utf8()).get("k")));
        assertThat(given).hasSize(100).endsWith("100").doesNotHaveDuplicates();
        call(cluster, map.update("k", value -> null));
        assertThat(map.containsKey("k")).isFalse();
    }

    @Test
    void aNameStandsForOneType() {
        SimulatedCluster cluster = start(2);
        Grapevine here = cluster.node(0);
        call(cluster, here.counter("x").add(1));
        assertThatThrownBy(() -> here.set("x", Codecs.utf8()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("'x' is a counter, and cannot be opened as a set");
        assertThatThrownBy(() -> here.map("x", Codecs.utf8()))
                .hasMessage("'x' is a counter, and cannot be opened as a map");
        cluster.advance(Duration.ofSeconds(2));
        assertThatThrownBy(() -> cluster.node(1).flag("x"))
                .hasMessage("'x' is a counter, and cannot be opened as a flag");
        call(cluster, here.map("y", Codecs.utf8()).put("k", "v"));
        cluster.advance(Duration.ofSeconds(2));
        assertThatThrownBy(() -> cluster.node(1).counter("y"))
                .hasMessage("'y' is a map, and cannot be opened as a counter");
    }

    /** Two members that mix up a name do not see each other; whoever came first goes on. */
    @Test
    void aNameStaysWhatItIsHereWhateverAnotherMemberWritesUnderIt() {
        SimulatedCluster cluster = start(2);
        List<String> log = LogLines.of("dev.grapevine.runtime.store.StoreViews", () -> {
            ReplicatedSet<String> set = cluster.node(0).set("x", Codecs.utf8());
            ReplicatedMap<String, String> map = cluster.node(1).map("x", Codecs.utf8());
            call(cluster, map.put("k", "v"));
            cluster.advance(Duration.ofSeconds(2));
            call(cluster, set.add("e"));
        });
        assertThat(cluster.node(0).set("x", Codecs.utf8()).snapshot()).containsExactly("e");
        assertThat(log)
                .containsExactly("'x' is open as a set on this member, but as a different data type on another;"
                        + " neither sees the other's writes. Use the same type on all members");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    void aMapNeverHoldsMoreThanItsLimitHoweverManyWritesAreUnderWay(int limit) {
        SimulatedCluster cluster = start(2);
        for (MapOptions<String> options : List.of(
                MapOptions.<String>defaults().withMaxEntries(limit),
                MapOptions.<String>defaults().withMaxBytes(8L * limit))) {
            ReplicatedMap<String, String> map =
                    cluster.node(0).map("to " + options.maxBytes(), Codecs.utf8(), Codecs.utf8(), options);
            List<Throwable> refused = new ArrayList<>();
            for (int i = 1000; i < 1200; i++) {
                map.put("k" + i, "abc").subscribe(nothing -> {}, refused::add);
            }
            cluster.advance(Duration.ofSeconds(1));
            assertThat(map.size()).isEqualTo(limit);
            assertThat(refused).hasSize(200 - limit).allMatch(error -> error.getMessage()
                    .contains("its limit at this member is"));
        }
    }

    /** Others would refuse it, and nobody would hear of what was written. */
    @Test
    void whateverWouldBeAMapTooManyIsRefusedHere() {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(1)
                .settings(NodeSettings.defaults().withAntiEntropy(maps -> maps.withMaxStores(1)))
                .start();
        Grapevine node = cluster.node(0);
        cluster.advance(Duration.ofSeconds(1));
        call(cluster, node.counter("first").add(1));
        call(cluster, node.counter("first").add(1));
        for (Mono<Void> second : List.of(
                node.counter("counter").add(1),
                node.set("set", Codecs.utf8()).add("e"),
                node.flag("flag").enable(),
                node.register("register", Codecs.utf8()).set("v"),
                node.presence("presence", Codecs.utf8(), Codecs.utf8()).enter("k", "v"))) {
            assertThatThrownBy(() -> cluster.await(second, PATIENCE))
                    .hasMessageMatching("Cannot write to '[^']+': the limit of 1 non-empty maps is reached.*");
        }
    }

    /** As when an instance of a later version writes something new: no subscriber goes on with what was there before. */
    @Test
    void aLenientStreamReportsAKeyWhoseValueBecomesUnreadableAsRemoved() {
        SimulatedCluster cluster = start(2);
        List<String> told = new ArrayList<>();
        cluster.node(1)
                .map("m", JsonCodec.of(Integer.class))
                .withLenientReads()
                .changes()
                .subscribe(change -> told.add(change.key() + "=" + change.value()));
        ReplicatedMap<String, String> map = cluster.node(0).map("m", Codecs.utf8());
        for (String value : List.of("1", "text", "2")) {
            call(cluster, map.put("k", value));
            call(cluster, map.put("new " + value, value));
            cluster.advance(Duration.ofSeconds(1));
        }
        assertThat(told).containsExactly("k=1", "new 1=1", "k=null", "k=2", "new 2=2");
    }
}
