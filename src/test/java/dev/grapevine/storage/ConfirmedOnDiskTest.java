package dev.grapevine.storage;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Schedule;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;

/** The default sync policy. */
@NullMarked
@Tag("ci")
class ConfirmedOnDiskTest {

    private static final Duration LIMIT = ofMinutes(2);

    /** A few round trips, and less than any retry. */
    private static final Duration PROMPT = ofMillis(50);

    /** The calls that must be on disk. */
    enum Call {
        WRITE,
        ATOMIC,
        ENQUEUE,
        ONCE;

        Mono<?> on(Grapevine node, String key) {
            return switch (this) {
                case WRITE -> map(node).put(key, "paid", Replicas.majority(), ofSeconds(5));
                case ATOMIC -> node.atomicMap("orders", Codecs.utf8()).putIfAbsent(key, "taken");
                case ENQUEUE -> node.queue("mails", Codecs.utf8()).enqueue(key);
                case ONCE -> node.leases().once(key, ofHours(1));
            };
        }
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("payments", Codecs.utf8());
    }

    private static SimulatedCluster start(int members) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .storage(SyncPolicy.CONFIRMED)
                .seed(members)
                .start();
        cluster.onStart((index, node) -> node.leases());
        cluster.awaitMembership(LIMIT);
        cluster.advance(ofSeconds(20));
        return cluster;
    }

    private static Signal<Void> outcome(SimulatedCluster cluster, Mono<?> call, Duration limit) {
        return Objects.requireNonNull(cluster.await(call.then().materialize(), limit));
    }

    private static void restartAfterPowerCut(SimulatedCluster cluster) {
        cluster.faults().cutAllPower();
        IntStream.range(0, cluster.size())
                .forEach(member -> cluster.disk(member).capacity(Long.MAX_VALUE));
        IntStream.range(0, cluster.size()).forEach(cluster::replace);
        cluster.advance(ofSeconds(40));
    }

    private static void assertSurvived(SimulatedCluster cluster, Call call, List<String> keys) {
        Grapevine node = cluster.node(0);
        Set<String> found = new HashSet<>();
        node.queue("mails", Codecs.utf8())
                .work(job -> Mono.fromRunnable(() -> found.add(job.value())))
                .subscribe();
        cluster.advance(LIMIT);
        found.addAll(map(node).snapshot().keySet());
        if (call == Call.ATOMIC || call == Call.ONCE) {
            // A name whose caller had not yet reported its answer fails, and is not given out again.
            Mono<List<String>> taken = Flux.fromIterable(keys)
                    .flatMap(key -> (call == Call.ONCE
                                    ? node.leases().once(key, ofHours(1)).onErrorReturn(false)
                                    : node.atomicMap("orders", Codecs.utf8())
                                            .get(key)
                                            .hasElement()
                                            .map(has -> !has))
                            .filter(isFree -> !isFree)
                            .map(unused -> key))
                    .collectList();
            found.addAll(Objects.requireNonNull(cluster.await(taken, LIMIT)));
        }
        assertThat(found).containsAll(keys);
    }

    @ParameterizedTest
    @EnumSource
    void aCallSurvivesAPowerCutOfAllMembersAsSoonAsItHasCompleted(Call call) {
        for (int members = 1; members <= 3; members++) {
            SimulatedCluster cluster = start(members);
            List<String> keys = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                String key = "key" + i;
                call.on(cluster.node(i % members), key).subscribe(null, error -> {}, () -> keys.add(key));
                cluster.advance(ofMillis(1));
            }
            List<String> confirmed = List.copyOf(keys);

            restartAfterPowerCut(cluster);

            assertThat(confirmed).hasSizeGreaterThan(200);
            assertSurvived(cluster, call, confirmed);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aScheduledRunIsNotRepeatedAfterAPowerCutAtItsStart(int members) {
        SimulatedCluster cluster = start(members);
        List<Instant> runs = new ArrayList<>();
        cluster.onStart((index, node) -> node.leases()
                .schedule(
                        "report",
                        Schedule.fixedRate(ofMinutes(5)),
                        (lease, planned) -> Mono.fromRunnable(() -> runs.add(planned)))
                .subscribe(null, error -> {}));

        for (int run = 1; run <= 4; run++) {
            int expected = run;
            assertThat(cluster.runUntil(() -> runs.size() == expected, ofMinutes(6)))
                    .isTrue();
            restartAfterPowerCut(cluster);
        }

        assertThat(runs).hasSize(4).doesNotHaveDuplicates();
    }

    @Test
    void aNameStaysTakenAfterAPowerCutMomentsAfterItsAnswer() {
        SimulatedCluster cluster = start(3);
        for (int round = 0; round < 3; round++) {
            assertThat(cluster.await(cluster.node(0).leases().once("n" + round, ofHours(1)), LIMIT))
                    .isTrue();
            cluster.advance(ofMillis(5));

            restartAfterPowerCut(cluster);

            assertThat(cluster.await(cluster.node(1).leases().once("n" + round, ofHours(1)), LIMIT))
                    .isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource
    void oneFullOrHangingDiskAmongThreeDelaysNoMember(Call call) {
        for (boolean hangs : List.of(false, true)) {
            SimulatedCluster cluster = start(3);
            cluster.await(call.on(cluster.node(1), "first"), LIMIT);
            cluster.disk(0).capacity(hangs ? Long.MAX_VALUE : 0).stall(hangs ? ofSeconds(30) : Duration.ZERO);
            List<String> keys = IntStream.range(0, 30).mapToObj(i -> "key" + i).toList();

            for (int i = 0; i < keys.size(); i++) {
                cluster.await(call.on(cluster.node(i % 3), keys.get(i)), PROMPT);
                cluster.advance(ofMillis(70));
            }

            restartAfterPowerCut(cluster);
            assertSurvived(cluster, call, keys);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aCallFailsPromptlyWhileTooFewDisksWorkAndSucceedsWhenTheyRecover(Call call) {
        for (int members = 1; members <= 3; members++) {
            SimulatedCluster cluster = start(members);
            int full = (members + 1) / 2;
            IntStream.range(0, full).forEach(member -> cluster.disk(member).capacity(0));

            for (int member = 0; member < members; member++) {
                assertThat(outcome(cluster, call.on(cluster.node(member), "key" + member), PROMPT)
                                .getThrowable())
                        .isInstanceOf(StorageException.class)
                        .hasMessageContaining("too few disks");
            }

            IntStream.range(0, full).forEach(member -> cluster.disk(member).capacity(Long.MAX_VALUE));
            cluster.advance(ofSeconds(5));
            for (int member = 0; member < members; member++) {
                cluster.await(call.on(cluster.node(member), "later" + member), PROMPT);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aCallFailsWhenTooManyDisksHang(Call call) {
        for (int members : List.of(1, 3)) {
            SimulatedCluster cluster = start(members);
            IntStream.range(members / 2, members)
                    .forEach(member -> cluster.disk(member).stall(ofMinutes(5)));

            Mono<?> first = call.on(cluster.node(0), "key").cache();
            first.subscribe(null, error -> {});
            cluster.advance(ofSeconds(2));

            for (Mono<?> pending : List.of(call.on(cluster.node(0), "later"), first)) {
                assertThat(outcome(cluster, pending, LIMIT).getThrowable()).isInstanceOf(StorageException.class);
            }
        }
    }

    @Test
    void aRepeatedJobAddsNoCopiesWhileTooFewDisksWork() {
        SimulatedCluster cluster = start(3);
        cluster.disk(1).capacity(0);
        cluster.disk(2).capacity(0);
        List<String> done = new ArrayList<>();
        cluster.node(0)
                .queue("mails", Codecs.utf8())
                .work(job -> Mono.fromRunnable(() -> done.add(job.value())))
                .subscribe();

        for (int attempt = 0; attempt < 20; attempt++) {
            assertThat(outcome(cluster, Call.ENQUEUE.on(cluster.node(0), "mail"), PROMPT)
                            .getThrowable())
                    .isInstanceOf(StorageException.class);
            cluster.advance(ofMillis(700));
        }

        assertThat(done).containsExactly("mail");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void otherCallsWaitForNoDiskEvenBesideAConfirmedWriteOfTheirMap(boolean hangs) {
        for (int members : List.of(1, 3)) {
            SimulatedCluster cluster = start(members);
            Grapevine node = cluster.node(0);
            for (int member = 0; member < members; member++) {
                cluster.disk(member).capacity(hangs ? Long.MAX_VALUE : 0).stall(hangs ? ofMinutes(5) : Duration.ZERO);
            }
            Call.WRITE.on(node, "confirmed").subscribe(null, error -> {});

            for (int i = 0; i < 10; i++) {
                cluster.advance(ofMillis(70));
                cluster.await(map(node).put("plain", "v" + i), PROMPT);
                cluster.await(map(node).withReadYourWrites().put("visible", "v" + i), PROMPT);
                cluster.await(map(node).caughtUp(Replicas.majority(), LIMIT), PROMPT);
                assertThat(cluster.await(map(cluster.node(members - 1)).getLatest("visible"), PROMPT))
                        .isEqualTo("v" + i);
                assertThat(cluster.await(node.leases().tryRun("lock", lease -> Mono.empty()), PROMPT))
                        .isTrue();
            }
        }
    }

    @Test
    void aStreamOfOtherConfirmationsDoesNotPostponeAConfirmedWrite() {
        SimulatedCluster cluster = start(3);
        IntStream.range(0, 3).forEach(member -> cluster.disk(member).latency(ofMillis(3)));
        ReplicatedMap<String, String> map = map(cluster.node(0));
        Flux.range(0, 8)
                .flatMap(i -> map.withReadYourWrites().put("visible" + i, "v").repeat())
                .subscribe();

        for (int i = 0; i < 10; i++) {
            cluster.await(Call.WRITE.on(cluster.node(0), "key" + i), PROMPT);
        }
    }

    @Test
    void concurrentCallsShareTheirSyncs() {
        SimulatedCluster cluster = start(3);
        IntStream.range(0, 3).forEach(member -> cluster.disk(member).latency(ofMillis(20)));

        for (Call call : Call.values()) {
            Mono<Void> burst = Flux.range(0, 256)
                    .flatMap(i -> call.on(cluster.node(0), "key" + i), 256)
                    .then();
            assertThat(outcome(cluster, burst, ofMillis(500)).isOnComplete()).isTrue();
        }
    }

    @Test
    void anAtomicReadNeedsNoSyncOfOtherStores() {
        SimulatedCluster cluster = start(3);
        cluster.await(Call.ATOMIC.on(cluster.node(0), "key"), LIMIT);
        cluster.advance(ofSeconds(2));
        IntStream.range(0, 3).forEach(member -> cluster.disk(member).capacity(0));
        cluster.await(map(cluster.node(0)).put("plain", "v"), LIMIT);
        cluster.advance(ofSeconds(2));

        assertThat(cluster.await(
                        cluster.node(1).atomicMap("orders", Codecs.utf8()).get("key"), PROMPT))
                .isEqualTo("taken");
    }

    @Test
    void expiredAtomicKeysCauseNoBusyLoopWhileTheDisksAreFull() {
        SimulatedCluster cluster = start(3);
        cluster.await(cluster.node(0).atomicMap("codes", Codecs.utf8()).put("key", "v", ofSeconds(1)), LIMIT);
        IntStream.range(0, 3).forEach(member -> cluster.disk(member).capacity(0));
        long before = cluster.bytesSent(0, 1);

        cluster.advance(ofMinutes(10));

        assertThat(cluster.bytesSent(0, 1) - before).isLessThan(600 * 1_000);
    }

    @Test
    void aRemovalFromAMapWithATimeToLiveSurvivesAPowerCut() {
        SimulatedCluster cluster = start(3);
        MapOptions<String> expiring = MapOptions.<String>defaults().withTimeToLive(ofHours(1));
        cluster.await(map(cluster.node(0)).put("key", "from before the TTL"), LIMIT);
        cluster.advance(ofSeconds(2));

        cluster.await(
                cluster.node(1)
                        .map("payments", Codecs.utf8(), Codecs.utf8(), expiring)
                        .remove("key", Replicas.majority(), LIMIT),
                LIMIT);
        restartAfterPowerCut(cluster);

        assertThat(map(cluster.node(0)).get("key")).isNull();
    }
}
