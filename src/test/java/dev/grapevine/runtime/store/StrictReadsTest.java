package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.UnreadableEntryException;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import tools.jackson.databind.exc.InvalidFormatException;

/** An old instance meets values with an enum constant that it does not know. */
@NullMarked
class StrictReadsTest {

    enum OldStatus {
        ACTIVE
    }

    enum NewStatus {
        ACTIVE,
        FROZEN
    }

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).start();
    private final ReplicatedMap<String, OldStatus> strict =
            older(MapOptions.defaults()).withReadYourWrites();
    private final ReplicatedMap<String, OldStatus> lenient =
            older(MapOptions.defaults()).withLenientReads();
    private final ReplicatedMap<String, NewStatus> newer = cluster.node(1).map("m", JsonCodec.of(NewStatus.class));

    @BeforeEach
    void fill() {
        cluster.awaitMembership(LIMIT);
        settle(newer.putAll(Map.of("a", NewStatus.ACTIVE, "b", NewStatus.ACTIVE)));
    }

    @Test
    void readsOfAnUnreadableValueFailUnlessTheyAreLenient() {
        settle(newer.put("a", NewStatus.FROZEN));

        assertUnreadable(() -> strict.get("a"));
        assertUnreadable(() -> strict.siblings("a"));
        assertUnreadable(strict::snapshot);
        assertUnreadable(() -> strict.startingWith("a"));
        assertThat(strict.startingWith("b")).isEqualTo(Map.of("b", OldStatus.ACTIVE));
        assertThat(strict.get("absent")).isNull();
        assertThat(strict.containsKey("a")).isTrue();
        assertThat(lenient.get("a")).isNull();
        assertThat(lenient.snapshot()).containsOnlyKeys("b");
        assertUnreadable(() -> lenient.withStrictReads().get("a"));
    }

    @Test
    void anUnreadableRegisterIsNotEmpty() {
        ReplicatedRegister<OldStatus> old = cluster.node(0).register("r", JsonCodec.of(OldStatus.class));
        ReplicatedRegister<NewStatus> fresh = cluster.node(1).register("r", JsonCodec.of(NewStatus.class));
        settle(fresh.set(NewStatus.ACTIVE));
        List<List<OldStatus>> changes = new ArrayList<>();
        old.changes().subscribe(changes::add);
        settle(Mono.empty());

        settle(fresh.set(NewStatus.FROZEN));

        assertThatExceptionOfType(UnreadableEntryException.class).isThrownBy(old::get);
        assertThatExceptionOfType(UnreadableEntryException.class).isThrownBy(old::siblings);
        assertThat(old.withLenientReads().get()).isNull();
        assertThat(changes).containsExactly(List.of(OldStatus.ACTIVE));
        settle(fresh.clear());
        assertThat(changes).containsExactly(List.of(OldStatus.ACTIVE), List.of());
    }

    @Test
    void anUnreadablePresenceIsNotAbsent() {
        Presence<String, OldStatus> old = cluster.node(0).presence("p", Codecs.utf8(), JsonCodec.of(OldStatus.class));

        settle(cluster.node(1)
                .presence("p", Codecs.utf8(), JsonCodec.of(NewStatus.class))
                .enter("a", NewStatus.FROZEN));

        assertUnreadable(() -> old.get("a"));
        assertUnreadable(old::snapshot);
        assertThat(old.withLenientReads().get("a")).isEmpty();
    }

    @Test
    void changesSkipAnUnreadableValueAndStillReportItsRemoval() {
        List<String> changes = new ArrayList<>();
        strict.changes().subscribe(change -> changes.add(change.key() + "=" + change.value()));
        settle(Mono.empty());

        settle(newer.put("a", NewStatus.FROZEN));
        assertThat(changes).containsExactly("a=ACTIVE", "b=ACTIVE");

        settle(newer.remove("a"));
        assertThat(changes).containsExactly("a=ACTIVE", "b=ACTIVE", "a=null");
    }

    @Test
    void putIfAbsentAndUpdateLeaveAnUnreadableValueUnchanged() {
        settle(newer.put("a", NewStatus.FROZEN));

        assertThat(cluster.await(lenient.putIfAbsent("a", OldStatus.ACTIVE), LIMIT))
                .isFalse();
        assertThat(cluster.await(lenient.putIfAbsent("c", OldStatus.ACTIVE), LIMIT))
                .isTrue();
        settle(lenient.update("a", status -> OldStatus.ACTIVE).onErrorComplete(UnreadableEntryException.class));

        assertThat(newer.snapshot())
                .isEqualTo(Map.of("a", NewStatus.FROZEN, "b", NewStatus.ACTIVE, "c", NewStatus.ACTIVE));
    }

    @Test
    void aMergeFailsIfOneOfItsValuesIsUnreadable() {
        ReplicatedMap<String, OldStatus> merging =
                older(MapOptions.<OldStatus>defaults().withConflicts(Conflicts.merged((one, other) -> one)));

        settle(Mono.when(newer.put("a", NewStatus.FROZEN), merging.put("a", OldStatus.ACTIVE)));

        assertThat(merging.withLenientReads().get("a")).isEqualTo(OldStatus.ACTIVE);
        assertUnreadable(() -> merging.get("a"));
        assertUnreadable(() -> settle(merging.withLenientReads().update("a", status -> status)));
    }

    @Test
    void putIfAbsentReplacesAnExpiredEntryAndNeedsNoCapacityForAPresentOne() {
        MapOptions<String> options =
                MapOptions.<String>defaults().withTimeToLive(LIMIT).withMaxEntries(1);
        ReplicatedMap<String, String> map = cluster.node(0).map("e", Codecs.utf8(), Codecs.utf8(), options);
        settle(map.put("k", "old"));
        assertThat(cluster.await(map.putIfAbsent("k", "early"), LIMIT)).isFalse();

        cluster.advance(LIMIT);

        assertThat(cluster.await(map.putIfAbsent("k", "new"), LIMIT)).isTrue();
        assertThat(map.get("k")).isEqualTo("new");
    }

    private ReplicatedMap<String, OldStatus> older(MapOptions<OldStatus> options) {
        return cluster.node(0).map("m", Codecs.utf8(), JsonCodec.of(OldStatus.class), options);
    }

    private void settle(Mono<?> write) {
        cluster.await(write, LIMIT);
        cluster.advance(Duration.ofSeconds(1));
    }

    private static void assertUnreadable(ThrowingCallable read) {
        assertThatExceptionOfType(UnreadableEntryException.class)
                .isThrownBy(read)
                .satisfies(error -> assertThat(error.key()).isEqualTo("a"))
                .havingCause()
                .withMessageStartingWith(InvalidFormatException.class.getName());
    }
}
