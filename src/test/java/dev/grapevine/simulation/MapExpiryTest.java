package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Entries with a TTL under updates, conflicts, touches and deploys. */
@Tag("ci")
class MapExpiryTest extends StateScenario {

    private static final MapOptions<String> TTL = MapOptions.<String>defaults().withTimeToLive(Duration.ofSeconds(100));

    private ReplicatedMap<String, String> expiring(int member) {
        return cluster.node(member).map("m", Codecs.utf8(), Codecs.utf8(), TTL);
    }

    private List<Map<String, String>> contents() {
        return atAll(member -> expiring(member).snapshot());
    }

    @BeforeEach
    void startThree() {
        start(3, 1);
    }

    @Test
    void updateKeepsTheDurationOfAnEntry() {
        await(expiring(0)
                .put("short", "0", Duration.ofSeconds(10))
                .then(expiring(0).put("long", "0", Duration.ofDays(30))));
        await(expiring(0).update("short", value -> "1").then(expiring(0).update("long", value -> "1")));
        pass(11);
        assertThat(contents()).containsOnly(Map.of("long", "1"));
        pass(200);
        assertThat(contents()).containsOnly(Map.of("long", "1"));
    }

    @Test
    void updateCanDeriveTheDurationFromTheNewValueEvenIfThatIsUnchanged() {
        await(expiring(0).put("same", "500").then(expiring(0).put("removed", "500")));
        Map.of("new", "10", "same", "500")
                .forEach((key, seconds) -> await(
                        expiring(0).update(key, value -> seconds, value -> Duration.ofSeconds(Long.parseLong(value)))));
        await(expiring(0).update("removed", value -> null, value -> Duration.ofDays(1)));
        pass(9);
        assertThat(contents()).containsOnly(Map.of("new", "10", "same", "500"));
        pass(490);
        assertThat(contents()).containsOnly(Map.of("same", "500"));
        pass(2);
        assertThat(contents()).containsOnly(Map.of());
    }

    @Test
    void updateWithADurationFailsOnAMapWithoutATimeToLive() {
        ReplicatedMap<String, String> plain = cluster.node(0).map("plain", Codecs.utf8());

        assertThatIllegalStateException()
                .isThrownBy(() -> await(plain.update("k", value -> "v", value -> Duration.ofSeconds(1))))
                .withMessageContaining("opened without a time to live");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLosingValueOutlivesTheWinnerOnlyWhereConflictsAreKept(boolean kept) {
        MapOptions<String> options = kept ? TTL.withConflicts(Conflicts.kept()) : TTL;
        List<ReplicatedMap<String, String>> maps =
                atAll(member -> cluster.node(member).map("m", Codecs.utf8(), Codecs.utf8(), options));
        cluster.faults().clock(1, Duration.ofSeconds(1));
        await(Mono.when(
                maps.get(0).put("k", "loser", Duration.ofDays(1)), maps.get(1).put("k", "winner")));
        pass(1);
        assertThat(maps.get(2).siblings("k")).containsExactly("winner", "loser");
        List<String> seen = new ArrayList<>();
        maps.get(2).changes().subscribe(change -> seen.add(change.value()));
        pass(300);

        assertThat(seen).containsExactly("winner", kept ? "loser" : null);
        assertThat(atAll(member -> maps.get(member).size())).containsOnly(kept ? 1 : 0);
    }

    /** Members 0 and 1 get both writes, and member 2 only the winner. */
    private void hideALoserFromMember2() {
        contents();
        cluster.partition(Set.of(0), Set.of(1, 2));
        await(expiring(0).put("k", "loser", Duration.ofHours(1)));
        pass(1);
        await(expiring(1).put("k", "winner", Duration.ofSeconds(30)));
        pass(1);
        cluster.heal();
        cluster.partition(Set.of(2), Set.of(0, 1));
        assertThat(cluster.runUntil(() -> expiring(0).siblings("k").size() == 2, Duration.ofSeconds(20)))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, remove", "40, remove", "0, update", "40, update"})
    void anExpiredKeyStaysAbsentWhenAMemberThatMissedTheLoserRemovesTheWinner(int afterSeconds, String how) {
        hideALoserFromMember2();
        List<String> seen = new ArrayList<>();
        expiring(0).changes().subscribe(change -> seen.add(change.value()));
        pass(afterSeconds);
        await(
                how.equals("remove")
                        ? expiring(2).remove("k")
                        : expiring(2).update("k", value -> null).then());
        pass(40);
        cluster.heal();
        pass(60);

        assertThat(seen).containsExactly("winner", null);
        assertThat(contents()).containsOnly(Map.of());
    }

    @Test
    void touchExtendsAnEntryThroughRestartsAndThenItIsRemoved() {
        await(expiring(0).put("k", "v"));
        for (int i = 0; i < 6; i++) {
            pass(80);
            assertThat(await(Mono.zip(expiring(1).touch("k"), expiring(2).touch("k"), Boolean::logicalAnd)))
                    .isTrue();
            roll(i % 3);
            assertThat(atAll(member -> expiring(member).siblings("k"))).containsOnly(List.of("v"));
        }
        pass(100);

        assertThat(contents()).containsOnly(Map.of());
        assertThat(await(expiring(0).touch("k"))).isFalse();
        pass(200);
        assertThat(openStores()).isEmpty();
    }

    @Test
    void aConcurrentRemovalOrWriteWinsOverATouch() {
        await(expiring(0).putAll(Map.of("touched", "v", "updated", "v", "written", "v")));
        pass(1);
        cluster.faults().clock(0, Duration.ofSeconds(1));
        await(Mono.when(
                expiring(0).touch("touched"),
                expiring(0).update("updated", same -> same),
                expiring(0).touch("written"),
                expiring(1).removeAll(List.of("touched", "updated")),
                expiring(1).put("written", "new")));
        pass(1);

        assertThat(contents()).containsOnly(Map.of("written", "new"));
    }

    @Test
    void aPartitionedMemberNeitherExpiresNorRevivesEntriesOfTheMajority() {
        await(expiring(2).putAll(Map.of("active", "v", "removed", "v")));
        pass(1);
        cluster.partition(Set.of(2), Set.of(0, 1));
        await(expiring(0).remove("removed"));
        for (int i = 0; i < 12; i++) {
            await(Mono.when(expiring(0).touch("active"), expiring(2).touch("removed")));
            pass(50);
            if (i == 6) {
                cluster.heal();
            }
        }

        assertThat(contents()).containsOnly(Map.of("active", "v"));
    }

    @Test
    void aDeployThatAddsATtlKeepsTheEntriesForThatLong() {
        await(map(0).putAll(Flux.range(0, 1000).map(i -> Map.entry("k" + i, "v"))));
        pass(500);
        for (int member = 0; member < 3; member++) {
            roll(member);
            assertThat(expiring(member).snapshot()).hasSize(1000);
        }
        pass(60);
        assertThat(await(expiring(1).touch("k7"))).isTrue();
        assertThat(expiring(1).size()).isEqualTo(1000);
        pass(99);
        assertThat(contents()).containsOnly(Map.of("k7", "v"));
        pass(65);
        assertThat(contents()).containsOnly(Map.of());
        pass(100);
        assertThat(openStores()).isEmpty();
    }

    @Test
    void bothVersionsShareOneMapDuringTheDeploy() {
        List<String> atOld = new ArrayList<>();
        List<String> atNew = new ArrayList<>();
        map(0).changes().subscribe(change -> atOld.add(change.value()));
        expiring(1).changes().subscribe(change -> atNew.add(change.value()));
        for (Mono<?> call : List.of(
                map(0).put("k", "1"),
                expiring(1).update("k", value -> value + "2"),
                map(0).update("k", value -> value + "3"),
                expiring(1).remove("k", Replicas.majority(), LIMIT),
                expiring(1).put("k", "4"),
                map(0).remove("k"))) {
            await(call);
            pass(1);
        }

        assertThat(atOld).containsExactly("1", "12", "123", null, "4", null).isEqualTo(atNew);
    }

    @Test
    void aLocalTouchOrUpdateFollowsAPendingConfirmedWrite() {
        await(expiring(0).putAll(Map.of("login", "v", "count", "old")));
        await(Mono.when(
                expiring(0).remove("login", Replicas.majority(), LIMIT),
                expiring(0).touch("login"),
                expiring(0).put("count", "new", Replicas.majority(), LIMIT),
                expiring(0).update("count", value -> value + "!")));
        pass(1);

        assertThat(contents()).containsOnly(Map.of("count", "new!"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 200})
    void aWriterThatIsCutOffOrStalledJustBeforeExpiryKeepsATouchedEntry(int stallSeconds) {
        pass(200);
        await(expiring(2).put("k", "v").then(expiring(2).touch("k")));
        pass(98);
        if (stallSeconds == 0) {
            cluster.partition(Set.of(2), Set.of(0, 1));
        } else {
            cluster.stall(2, Duration.ofSeconds(stallSeconds));
        }
        for (int i = 0; i < 8; i++) {
            await(expiring(0).touch("k"));
            pass(50);
            if (i == 4) {
                cluster.heal();
            }
        }

        assertThat(contents()).containsOnly(Map.of("k", "v"));
    }

    record Login(String user) {}

    @Test
    void anUnchangedUpdateByAnOlderRecordKeepsNewerFields() {
        String newer = "{\"user\":\"ann\",\"admin\":true}";
        await(expiring(0).put("k", newer, Replicas.all(), LIMIT));
        await(cluster.node(1)
                .map(
                        "m",
                        Codecs.utf8(),
                        JsonCodec.of(Login.class),
                        MapOptions.<Login>defaults().withTimeToLive(LIMIT))
                .update("k", same -> same));
        pass(1);

        assertThat(expiring(0).get("k")).isEqualTo(newer);
    }

    @Test
    void aMemberThatHasNotOpenedTheMapKeepsConcurrentValues() {
        IntFunction<ReplicatedMap<String, String>> kept = member ->
                cluster.node(member).map("m", Codecs.utf8(), Codecs.utf8(), TTL.withConflicts(Conflicts.kept()));
        cluster.faults().clock(1, Duration.ofSeconds(1));
        await(Mono.when(
                kept.apply(0).put("k", "long", Duration.ofDays(1)),
                kept.apply(1).put("k", "short")));
        roll(0, 1);
        pass(400);
        ReplicatedMap<String, String> late = kept.apply(2);
        pass(1);

        assertThat(late.get("k")).isEqualTo("long");
    }

    @Test
    void aTouchOfAnEntryWithoutATtlLosesToARemovalOrWriteByEitherVersion() {
        await(map(0).putAll(Map.of("a", "v", "b", "v", "c", "v")));
        pass(1);
        cluster.faults().clock(2, Duration.ofSeconds(1));
        await(Mono.when(
                expiring(2).touch("a"),
                expiring(2).update("b", same -> same),
                expiring(2).touch("c"),
                map(0).remove("a"),
                expiring(1).remove("b"),
                expiring(1).put("c", "new")));
        pass(1);
        assertThat(List.of(
                        map(0).snapshot(), expiring(1).snapshot(), expiring(2).snapshot()))
                .containsOnly(Map.of("c", "new"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCutOffOrStalledMemberKeepsATouchedEntryWithoutATtl(boolean stalled) {
        await(map(0).put("k", "v"));
        roll(0);
        for (int i = 0; i < 3; i++) {
            await(expiring(2).touch("k"));
            pass(98);
        }
        if (stalled) {
            cluster.stall(2, Duration.ofSeconds(200));
        } else {
            cluster.partition(Set.of(2), Set.of(0, 1));
        }
        for (int i = 0; i < 8; i++) {
            await(expiring(0).touch("k"));
            pass(50);
            if (i == 4) {
                cluster.heal();
            }
        }
        assertThat(contents()).containsOnly(Map.of("k", "v"));
    }

    @Test
    @Tag("full")
    void entriesWithoutATtlExpireAlthoughNoMemberLivesThatLong() {
        MapOptions<String> options = TTL.withTimeToLive(Duration.ofSeconds(10_000));
        IntFunction<ReplicatedMap<String, String>> open =
                member -> cluster.node(member).map("m", Codecs.utf8(), Codecs.utf8(), options);
        await(map(0).putAll(Map.of("idle", "v", "touched", "v")));
        roll(0);
        await(open.apply(0).touch("touched"));
        for (int deploy = 0; deploy < 3; deploy++) {
            roll(0, 1, 2);
            assertThat(atAll(member -> open.apply(member).size())).containsOnly(2);
            pass(4000);
        }
        assertThat(atAll(member -> open.apply(member).size())).containsOnly(0);
    }

    @Test
    void aLosingValueWithoutATtlDoesNotOutliveTheWinner() {
        cluster.faults().clock(1, Duration.ofSeconds(1));
        await(Mono.when(map(0).put("k", "loser"), expiring(1).put("k", "winner", Duration.ofSeconds(10))));
        pass(11);
        assertThat(expiring(1).get("k")).isNull();
    }

    @Test
    void aCanaryThatWasRolledBackDoesNotShortenTheLifeOfEntries() {
        await(map(0).put("k", "v").then(expiring(1).put("canary", "v", Duration.ofDays(30))));
        roll(1);
        pass(500);
        ReplicatedMap<String, String> deployed = expiring(1);
        pass(99);
        assertThat(deployed.get("k")).isEqualTo("v");
    }
}
