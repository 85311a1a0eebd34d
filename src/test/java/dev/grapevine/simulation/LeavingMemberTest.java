package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.WorkQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A member takes part in the cluster until it closes, and its announced departure is not a crash. */
@NullMarked
@Tag("ci")
class LeavingMemberTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @Test
    void aMemberThatHasLeftSendsItsJobsPastAFrozenPeer() {
        SimulatedCluster cluster = form(1);
        cluster.onStart((index, node) -> queue(node)
                .work(job -> Mono.delay(Duration.ofMillis(200), cluster.scheduler()))
                .subscribe());
        cluster.advance(Duration.ofSeconds(2));
        cluster.await(cluster.node(0).leave(), TIMEOUT);
        cluster.stall(1, Duration.ofHours(1));
        List<String> outcomes = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            queue(cluster.node(0))
                    .send("mail " + i)
                    .thenReturn("done")
                    .subscribe(outcomes::add, error -> outcomes.add(error.toString()));
        }
        cluster.advance(Duration.ofSeconds(1));
        Duration began = cluster.time();

        cluster.await(cluster.node(0).stop(), TIMEOUT);

        assertThat(outcomes).hasSize(20).containsOnly("done");
        assertThat(cluster.time().minus(began)).isLessThan(Duration.ofSeconds(20));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void aMemberThatStopsJustAfterAHealDeliversItsRetainedMessages(long seed) {
        SimulatedCluster cluster = form(seed);
        AtomicInteger received = new AtomicInteger();
        cluster.node(0).topic("orders", Codecs.utf8()).messages().subscribe(message -> received.incrementAndGet());
        cluster.advance(Duration.ofSeconds(1));
        cluster.partition(Set.of(1), Set.of(0, 2));
        for (int i = 0; i < 100; i++) {
            cluster.node(1).topic("orders", Codecs.utf8()).publish("order " + i).subscribe();
            cluster.advance(Duration.ofMillis(300));
        }
        cluster.heal();
        cluster.advance(Duration.ofMillis(500));

        cluster.stop(1);
        cluster.advance(Duration.ofMinutes(1));

        assertThat(received).hasValue(100);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 6, 8})
    void aStoppingPublisherWaitsForAPausedSubscriber(int seconds) {
        SimulatedCluster cluster = form(1);
        AtomicInteger received = new AtomicInteger();
        cluster.node(1).topic("orders", Codecs.utf8()).messages().subscribe(message -> received.incrementAndGet());
        cluster.advance(Duration.ofSeconds(1));
        cluster.stall(1, Duration.ofSeconds(seconds));
        cluster.await(
                cluster.node(0)
                        .topic("orders", Codecs.utf8())
                        .publishAll(Flux.just("x".repeat(200)).repeat(1_999)),
                TIMEOUT);

        cluster.stop(0);
        cluster.advance(Duration.ofSeconds(30));

        assertThat(received).hasValue(2_000);
    }

    @Test
    void aJoinerThatStopsBeforeItsFirstLinkRedialsItsSeeds() {
        SimulatedCluster cluster = form(1);
        AtomicInteger received = new AtomicInteger();
        cluster.node(0).topic("orders", Codecs.utf8()).messages().subscribe(message -> received.incrementAndGet());
        cluster.grow(4);
        cluster.partition(Set.of(3), Set.of(0, 1, 2));
        cluster.advance(Duration.ofMillis(500));
        cluster.await(cluster.node(3).topic("orders", Codecs.utf8()).publish("first"), TIMEOUT);

        cluster.stop(3);
        cluster.advance(Duration.ofSeconds(1));
        cluster.heal();
        cluster.advance(Duration.ofSeconds(30));

        assertThat(received).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20, 500})
    void theLastMembersShareTheBacklogOfOne(int millisApart) {
        SimulatedCluster cluster = form(1);
        List<String> done = new ArrayList<>();
        cluster.onStart((index, node) -> queue(node)
                .work(job ->
                        Mono.delay(Duration.ofSeconds(2), cluster.scheduler()).doOnNext(tick -> done.add(job.value())))
                .subscribe());
        cluster.await(
                Flux.range(0, 300)
                        .flatMap(i -> queue(cluster.node(0)).enqueue("job " + i))
                        .then(),
                TIMEOUT);

        for (int member = 0; member < 3; member++) {
            cluster.stop(member);
            cluster.advance(Duration.ofMillis(millisApart));
        }
        cluster.advance(Duration.ofSeconds(30));

        assertThat(done).hasSize(300).doesNotHaveDuplicates();
    }

    @Test
    void aJoinerRepeatsNoJobThatRunsOnAnyOfTheLastMembers() {
        SimulatedCluster cluster = form(1);
        List<String> started = new ArrayList<>();
        cluster.onStart((index, node) -> queue(node)
                .work(job -> {
                    started.add(job.value());
                    return Mono.delay(Duration.ofSeconds(15), cluster.scheduler());
                })
                .subscribe());
        cluster.advance(Duration.ofSeconds(1));
        cluster.await(
                Flux.range(0, 30)
                        .flatMap(i -> queue(cluster.node(0)).enqueue("job " + i))
                        .then(),
                TIMEOUT);
        List.of(0, 1, 2).forEach(cluster::stop);
        cluster.advance(Duration.ofSeconds(2));

        cluster.grow(4);
        cluster.advance(Duration.ofMinutes(1));

        assertThat(started).hasSize(30).doesNotHaveDuplicates();
    }

    @Test
    @Tag("full")
    void longJobsFinishAlthoughTwoDeploysKillEachWorkerAfterItsLeave() {
        SimulatedCluster cluster = form(1);
        Set<String> done = new HashSet<>();
        cluster.onStart((index, node) -> queue(node)
                .work(job -> Mono.delay(Duration.ofMinutes(10), cluster.scheduler())
                        .filter(tick -> cluster.isRunning(index))
                        .doOnNext(tick -> done.add(job.value())))
                .subscribe());
        cluster.advance(Duration.ofSeconds(2));
        for (int i = 0; i < 30; i++) {
            cluster.await(queue(cluster.node(i % 3)).enqueue("export " + i), TIMEOUT);
        }

        for (int old = 0; old < 6; old++) {
            cluster.advance(Duration.ofSeconds(old % 3 == 0 ? 120 : 30));
            cluster.grow(cluster.size() + 1);
            cluster.await(cluster.node(cluster.size() - 1).ready(), TIMEOUT);
            CompletableFuture<?> stopped =
                    cluster.node(old).drain().then(cluster.node(old).stop()).toFuture();
            cluster.runUntil(stopped::isDone, Duration.ofSeconds(10));
            cluster.crash(old);
        }
        cluster.advance(Duration.ofMinutes(15));

        assertThat(done).hasSize(30);
    }

    private static WorkQueue<String> queue(Grapevine node) {
        return node.queue("jobs", Codecs.utf8());
    }

    private static SimulatedCluster form(long seed) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(3).seed(seed).start();
        cluster.awaitMembership(Duration.ofSeconds(30));
        cluster.advance(Duration.ofSeconds(10));
        return cluster;
    }
}
