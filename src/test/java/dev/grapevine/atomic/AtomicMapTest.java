package dev.grapevine.atomic;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.micrometer.MicrometerObserver;
import dev.grapevine.replicated.AtomicCallException;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.StateFullException;
import dev.grapevine.replicated.UnreadableEntryException;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@NullMarked
class AtomicMapTest {

    record OldOrder(String item) {}

    record NewOrder(String item, int count) {}

    private static Throwable errorOf(AtomicCluster atomic, Mono<?> call) {
        return Objects.requireNonNull(
                atomic.await(call.then(Mono.<Throwable>empty()).onErrorResume(Mono::just)));
    }

    private static void assertUndecided(Throwable error, boolean mayHaveTakenEffect, String reason) {
        assertThat(error)
                .hasMessageContaining(reason)
                .isInstanceOfSatisfying(AtomicCallException.class, failure -> assertThat(failure.mayHaveTakenEffect())
                        .isEqualTo(mayHaveTakenEffect));
    }

    @Test
    void eachCallSeesTheEarlierCallsOfOtherMembers() {
        AtomicCluster atomic = AtomicCluster.of(3);

        assertThat(atomic.await(atomic.map(0).get("key"))).isNull();
        assertThat(atomic.await(atomic.map(1).putIfAbsent("key", 1L))).isNull();
        assertThat(atomic.await(atomic.map(2).putIfAbsent("key", 2L))).isEqualTo(1);
        assertThat(atomic.await(atomic.map(0).compareAndSet("key", 2L, 3L))).isFalse();
        assertThat(atomic.await(atomic.map(0).compareAndSet("key", null, 3L))).isFalse();
        assertThat(atomic.await(atomic.map(1).compareAndSet("key", 1L, 3L))).isTrue();
        assertThat(atomic.await(atomic.increment(2, "key"))).isEqualTo(4);
        assertThat(atomic.await(atomic.map(0).getAndRemove("key"))).isEqualTo(4);
        assertThat(atomic.await(atomic.map(1).getAndRemove("key"))).isNull();
        assertThat(atomic.await(atomic.map(2).remove("key"))).isFalse();
        assertThat(atomic.await(atomic.map(0).compareAndSet("key", null, 5L))).isTrue();
        assertThat(atomic.await(atomic.map(1).compareAndSet("key", 5L, null))).isTrue();
        atomic.await(atomic.map(2).put("key", 6L));
        assertThat(atomic.await(atomic.map(0).remove("key"))).isTrue();
        atomic.await(atomic.map(2).put("key", 7L));
        assertThat(atomic.await(atomic.map(1).update("key", value -> null))).isNull();
        assertThat(atomic.await(atomic.map(0).get("key"))).isNull();
    }

    @Test
    void aFunctionThatThrowsChangesNothingAndFailsOnlyItsOwnCall() {
        AtomicCluster atomic = AtomicCluster.of(3);
        RuntimeException soldOut = new IllegalStateException("sold out");
        CompletableFuture<Long> before = atomic.increment(0, "key").toFuture();
        CompletableFuture<Long> failed = atomic.map(0)
                .update("key", value -> {
                    throw soldOut;
                })
                .toFuture();

        assertThat(atomic.await(atomic.increment(0, "key"))).isEqualTo(2);
        assertThat(before).isCompletedWithValue(1L);
        assertThat(failed).failsWithin(Duration.ZERO).withThrowableThat().withCause(soldOut);
    }

    @Test
    void compareAndSetMatchesAValueThatAnotherVersionWrote() {
        AtomicCluster atomic = AtomicCluster.of(3);
        AtomicMap<String, NewOrder> newer =
                atomic.cluster().node(0).atomicMap("orders", JsonCodec.of(NewOrder.class), atomic.rule());
        AtomicMap<String, OldOrder> older =
                atomic.cluster().node(1).atomicMap("orders", JsonCodec.of(OldOrder.class), atomic.rule());
        atomic.await(newer.put("key", new NewOrder("apple", 2)));

        assertThat(atomic.await(older.compareAndSet("key", new OldOrder("apple"), new OldOrder("pear"))))
                .isTrue();
    }

    @Test
    void aValueThatCannotBeDecodedIsNeitherChangedNorUsedUp() {
        AtomicCluster atomic = AtomicCluster.of(3);
        AtomicMap<String, String> texts = atomic.cluster().node(0).atomicMap("mixed", Codecs.utf8(), atomic.rule());
        AtomicMap<String, Long> numbers =
                atomic.cluster().node(1).atomicMap("mixed", JsonCodec.of(Long.class), atomic.rule());
        atomic.await(texts.put("key", "text"));

        assertThat(List.of(numbers.get("key"), numbers.getAndRemove("key"), numbers.update("key", value -> 1L)))
                .allSatisfy(call -> assertThat(errorOf(atomic, call)).isInstanceOf(UnreadableEntryException.class));
        assertThat(atomic.await(texts.get("key"))).isEqualTo("text");
    }

    @Test
    void putStartsATimeToLiveAndUpdateKeepsIt() {
        AtomicCluster atomic = AtomicCluster.of(3);
        AtomicMapOptions options = AtomicMapOptions.defaults().withTimeToLive(ofSeconds(60));
        AtomicMap<String, Long> map = atomic.cluster()
                .node(0)
                .atomicMap(AtomicCluster.NAME, JsonCodec.of(Long.class), atomic.rule(), options);
        List<String> keys = List.of("put", "update", "swap", "own", "renewed");
        keys.forEach(key -> atomic.await(map.put(key, 1L)));
        atomic.await(map.put("own", 1L, ofSeconds(45)));
        atomic.advanceSeconds(40);
        atomic.await(map.put("put", 2L));
        atomic.await(map.update("update", value -> 2L));
        atomic.await(map.compareAndSet("swap", 1L, 2L));
        atomic.await(map.update("renewed", value -> 2L, ofSeconds(30)));

        atomic.advanceSeconds(10);
        assertThat(keys)
                .filteredOn(key -> atomic.await(atomic.map(1).get(key)) == null)
                .containsExactly("own");
        atomic.advanceSeconds(11);
        assertThat(keys)
                .filteredOn(key -> atomic.await(atomic.map(1).get(key)) != null)
                .containsExactly("put", "renewed");
    }

    @Test
    void aKeyThatAFastClockHasFoundExpiredStaysAbsent() {
        AtomicCluster atomic = AtomicCluster.of(3);
        atomic.cluster().faults().clock(2, ofSeconds(50));
        atomic.await(atomic.map(0).put("key", 1L, ofSeconds(100)));

        atomic.advanceSeconds(60);
        assertThat(atomic.await(atomic.map(1).get("key")))
                .as("before the fast clock reads it")
                .isEqualTo(1);
        assertThat(atomic.await(atomic.map(2).get("key"))).isNull();
        assertThat(atomic.await(atomic.map(1).get("key"))).isNull();
    }

    @Test
    void aReaderWithAWrongClockDoesNotPurgeTheReceiptsOfARemovedKey() {
        AtomicCluster atomic = AtomicCluster.of(3);
        atomic.cluster().faults().clock(2, ofSeconds(55));
        atomic.await(atomic.map(0).put("key", 1L).then(atomic.map(0).remove("key")));

        assertThat(atomic.await(atomic.map(2).get("key"))).isNull();
        atomic.advanceSeconds(9);

        assertThat(atomic.storedKeys(1)).isEqualTo(1);
    }

    @Tag("ci")
    @Test
    void removedAndExpiredKeysAreFreedWithinAMinuteAlsoWithoutTheirWriter() {
        AtomicCluster atomic = AtomicCluster.of(3);
        atomic.await(atomic.map(0).put("kept", 1L));
        atomic.await(Flux.range(0, 3_000)
                .flatMap(
                        key -> key % 3 == 0
                                ? atomic.map(key % 2)
                                        .put("key" + key, 1L)
                                        .then(atomic.map(key % 2).remove("key" + key))
                                : atomic.map(key % 2).put("key" + key, 1L, ofSeconds(1)),
                        3_000)
                .then());
        assertThat(atomic.storedKeys(2)).isEqualTo(3_001);
        atomic.cluster().crash(0);

        atomic.advanceSeconds(60);

        assertThat(List.of(atomic.storedKeys(1), atomic.storedKeys(2))).containsOnly(1L);
        assertThat(atomic.await(atomic.map(2).get("kept"))).isEqualTo(1);
    }

    @Test
    void aMemberThatWakesFromALongPauseNeitherRewindsNorRestoresAKey() {
        for (int millis = 0; millis < 5; millis++) {
            AtomicCluster atomic = AtomicCluster.of(3);
            atomic.await(atomic.map(0).put("key", 100L));
            CompletableFuture<Long> paused = atomic.map(0)
                    .update("key", value -> value == null ? null : value + 1)
                    .toFuture();
            atomic.cluster().advance(Duration.ofMillis(millis));
            atomic.cluster().stall(0, ofSeconds(90));
            assertThat(atomic.await(atomic.map(1).remove("key"))).isTrue();
            atomic.advanceSeconds(80);
            assertThat(atomic.storedKeys(1)).isZero();

            atomic.advanceSeconds(90);

            assertThat(paused).isDone();
            assertThat(IntStream.range(0, 3).mapToLong(atomic::storedKeys)).containsOnly(0L);
            assertThat(atomic.await(atomic.map(0).get("key"))).isNull();
        }
    }

    @Test
    void aMinoritysCallFailsWithoutEffect() {
        AtomicCluster atomic = AtomicCluster.of(3);
        atomic.isolate(0);
        atomic.advanceSeconds(30);

        assertUndecided(errorOf(atomic, atomic.increment(0, "key")), false, "Too few members are present");
        assertThat(atomic.await(atomic.increment(1, "key"))).isEqualTo(1);
        atomic.cluster().heal();
        atomic.advanceSeconds(30);
        assertThat(atomic.await(atomic.map(0).get("key"))).isEqualTo(1);
    }

    @Test
    void aCallThatIsCutOffAfterItsProposalSaysThatItMayHaveTakenEffect() {
        AtomicCluster atomic = AtomicCluster.of(3);
        Mono<Long> call = atomic.map(0).update("key", value -> {
            atomic.isolate(0);
            return 1L;
        });

        assertUndecided(errorOf(atomic, call), true, "may have taken effect");
    }

    @Test
    void aSingleMemberSufficesUnderAll() {
        AtomicCluster atomic = AtomicCluster.start(SimulatedCluster.builder().members(1), Replicas.all());

        assertThat(atomic.await(atomic.increment(0, "key").repeat(2).collectList()))
                .containsExactly(1L, 2L, 3L);
    }

    @Test
    void aCallUnderAllOutlastsTheRemovalOfAMember() {
        AtomicCluster atomic = AtomicCluster.start(SimulatedCluster.builder().members(2), Replicas.all());
        atomic.await(atomic.increment(0, "key"));
        atomic.isolate(0);

        assertThat(atomic.await(atomic.increment(1, "key"))).isEqualTo(2);
    }

    @Test
    void aStopFinishesTheCallsInFlightAndRefusesLaterOnes() {
        AtomicCluster atomic = AtomicCluster.of(3);
        AtomicMap<String, Long> map = atomic.map(0);
        CompletableFuture<Long> finished = Flux.range(0, 2_000)
                .flatMap(call -> atomic.increment(0, "key"), 2_000)
                .count()
                .toFuture();

        atomic.await(atomic.cluster().node(0).stop());

        assertThat(finished).isCompletedWithValue(2_000L);
        assertThat(atomic.await(atomic.map(1).get("key"))).isEqualTo(2_000);
        assertUndecided(errorOf(atomic, map.get("key")), false, "The node has stopped");
    }

    @Test
    void numbersContinueAfterAllMembersLosePower() {
        AtomicCluster atomic = AtomicCluster.start(
                SimulatedCluster.builder().members(3).expectedMembers(3).storage(SyncPolicy.ALWAYS),
                Replicas.majority());
        assertThat(atomic.await(atomic.increment(0, "key").repeat(4).last())).isEqualTo(5);

        atomic.cluster().faults().cutAllPower();
        IntStream.range(0, 3).forEach(atomic.cluster()::restart);
        atomic.advanceSeconds(20);

        assertThat(atomic.await(atomic.increment(1, "key"))).isEqualTo(6);
    }

    @Test
    void aSingleMemberWithStorageRepeatsNoNumberAfterAKill() {
        AtomicCluster atomic = AtomicCluster.start(
                SimulatedCluster.builder().members(1).storage(SyncPolicy.EVERY_SECOND), Replicas.all());
        assertThat(atomic.await(atomic.increment(0, "key").repeat(4).last())).isEqualTo(5);

        atomic.cluster().crash(0);
        atomic.cluster().restart(0);
        atomic.advanceSeconds(10);

        assertThat(atomic.await(atomic.increment(0, "key"))).isEqualTo(6);
    }

    private static AtomicCluster restartTheMemberThatStoppedFirst() {
        AtomicCluster atomic = AtomicCluster.start(
                SimulatedCluster.builder().members(2).storage(SyncPolicy.EVERY_SECOND), Replicas.all());
        for (int member = 0; member < 2; member++) {
            atomic.await(atomic.increment(member, "key"));
            atomic.cluster().stop(member);
            atomic.advanceSeconds(5);
        }
        atomic.cluster().restart(0);
        atomic.advanceSeconds(10);
        return atomic;
    }

    @Test
    void afterAFullRestartUnderAllCallsWaitForTheMemberThatStoppedLast() {
        AtomicCluster atomic = restartTheMemberThatStoppedFirst();
        assertUndecided(errorOf(atomic, atomic.increment(0, "key")), false, "may have newer values");
        CompletableFuture<Long> waiting = atomic.increment(0, "key").toFuture();

        atomic.cluster().restart(1);
        atomic.advanceSeconds(9);

        assertThat(waiting).isCompletedWithValue(3L);
    }

    @Test
    void aMemberThatStaysAloneAfterAFullRestartContinuesAfterAMinute() {
        AtomicCluster atomic = restartTheMemberThatStoppedFirst();
        atomic.advanceSeconds(45);

        assertThat(atomic.await(atomic.increment(0, "key"))).isEqualTo(2);
    }

    @Test
    void callsThatLeaveAKeyAbsentStoreNothing() {
        AtomicCluster atomic = AtomicCluster.of(3);
        AtomicMap<String, Long> map = atomic.map(0);

        atomic.await(Mono.when(
                map.get("a"),
                map.remove("b"),
                map.getAndRemove("c"),
                map.compareAndSet("d", 1L, 2L),
                map.update("e", value -> null)));
        atomic.cluster().advance(Duration.ofMillis(10));

        assertThat(IntStream.range(0, 3).mapToLong(atomic::storedKeys)).containsOnly(0L);
    }

    @Test
    void aFullBudgetRefusesNewKeysButNotReadsOrRemovals() {
        AtomicCluster atomic =
                AtomicCluster.start(SimulatedCluster.builder().members(1).stateBudget(40 << 20), Replicas.all());
        AtomicMap<Integer, byte[]> map = atomic.cluster()
                .node(0)
                .atomicMap("large", JsonCodec.of(Integer.class), Codecs.byteArray(), atomic.rule());

        assertThat(errorOf(
                        atomic,
                        Flux.range(0, 500)
                                .concatMap(key -> map.put(key, new byte[200_000]))
                                .then()))
                .isInstanceOf(StateFullException.class);
        assertThat(atomic.await(map.putIfAbsent(0, new byte[200_000]))).hasSize(200_000);
        assertThat(atomic.await(map.remove(0))).isTrue();
        assertThat(errorOf(atomic, map.put(0, new byte[256 << 10]))).hasMessageContaining("grapevine.maps.max-entry");
    }

    @Test
    void callsBeyondTheLimitInFlightAreRefusedWithoutEffect() {
        AtomicCluster atomic = AtomicCluster.of(3);
        AtomicMap<String, byte[]> map = atomic.cluster().node(0).atomicMap("large", Codecs.byteArray(), atomic.rule());
        byte[] value = new byte[200_000];

        assertUndecided(
                errorOf(
                        atomic,
                        Flux.range(0, 400)
                                .flatMap(call -> map.put("key", value), 400)
                                .then()),
                false,
                "64 MiB in flight");
        atomic.advanceSeconds(1);
        assertThat(atomic.await(map.put("key", value).thenReturn(true))).isTrue();
    }

    @Test
    void openingRefusesAWrongRuleOrType() {
        Grapevine node = AtomicCluster.of(3).cluster().node(0);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> node.atomicMap("other", Codecs.utf8(), Replicas.to(2)))
                .withMessageContaining("majority()");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> node.atomicMap(AtomicCluster.NAME, JsonCodec.of(Long.class), Replicas.all()))
                .withMessageContaining("already open with the rule");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> node.map(AtomicCluster.NAME, Codecs.utf8()))
                .withMessageContaining("is an atomic map");
    }

    @Test
    void callsAndConflictsHaveMeters() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        MicrometerObserver observer = new MicrometerObserver();
        observer.bindTo(registry);
        AtomicCluster atomic = AtomicCluster.start(
                SimulatedCluster.builder().members(3).expectedMembers(3).observers(member -> observer),
                Replicas.majority());

        atomic.await(Flux.range(0, 3)
                .flatMap(member -> atomic.increment(member, "key"))
                .then());
        atomic.isolate(0);
        errorOf(atomic, atomic.increment(0, "key"));

        assertThat(registry.get("grapevine.atomic.calls")
                        .tags("map", "numbers", "outcome", "success")
                        .timer()
                        .count())
                .isEqualTo(3);
        assertThat(registry.get("grapevine.atomic.calls")
                        .tags("outcome", "no_responder")
                        .timer()
                        .count())
                .isEqualTo(1);
        assertThat(registry.get("grapevine.atomic.conflicts").functionCounter().count())
                .isGreaterThanOrEqualTo(2);
    }
}
