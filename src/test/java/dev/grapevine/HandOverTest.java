package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** A cluster holds what it held while its instances are replaced one after the other. */
@Tag("ci")
class HandOverTest extends LoopbackNodes {

    private static final int MANY = 20_000;
    private static final Duration SILENCE = LinkLimits.defaults().silenceTimeout();

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("carts", Codecs.utf8());
    }

    private static int held(Grapevine node) {
        return map(node).snapshot().size();
    }

    private static void fill(Grapevine node, int entries, int bytes) {
        String value = "v".repeat(bytes);
        Flux.range(0, entries).flatMap(i -> map(node).put("k" + i, value)).blockLast(PATIENCE);
    }

    private Grapevine replacementOf(Grapevine... old) {
        String[] seeds = Flux.fromArray(old)
                .map(LoopbackNodes::address)
                .collectList()
                .block()
                .toArray(String[]::new);
        Grapevine next = node(seeds);
        next.start().then(next.ready()).block(PATIENCE);
        return next;
    }

    @Test
    void aNewcomerIsReadyWhenItHoldsWhatTheOthersHoldAlsoOfMapsThatItHasNotOpened() {
        Grapevine old = node();
        old.start().block(PATIENCE);
        fill(old, MANY, 100);
        Grapevine next = replacementOf(old);
        assertThat(next.initialSync().isReady()).isTrue();
        assertThat(held(next)).isEqualTo(MANY);
    }

    @Test
    void whatWasWrittenRightBeforeTheStopIsHeldByTheMemberThatStays() {
        List<Grapevine> two = started(2);
        fill(two.get(0), 20, 250_000);
        two.get(0).stop().block(PATIENCE);
        assertThat(held(two.get(1))).isEqualTo(20);
    }

    @Test
    void aWriteThatIsUnderWayWhenTheNodeStopsFailsOrIsHandedOver() {
        List<Grapevine> two = started(2);
        AtomicInteger completed = new AtomicInteger();
        String value = "v".repeat(10_000);
        Mono<Void> writes = Flux.range(0, 5_000)
                .flatMap(i -> map(two.get(0))
                        .put("k" + i, value)
                        .doOnSuccess(done -> completed.incrementAndGet())
                        .onErrorComplete())
                .then();
        Mono.when(writes, Mono.defer(two.get(0)::stop)).block(PATIENCE);
        assertThat(completed).hasPositiveValue();
        assertThat(held(two.get(1))).isEqualTo(completed.get());
    }

    @Test
    void whatIsWrittenAfterTheLeaveIsHandedOverByTheStop() {
        List<Grapevine> two = started(2);
        two.get(0).leave().block(PATIENCE);
        fill(two.get(0), 20, 250_000);
        two.get(0).stop().block(PATIENCE);
        assertThat(held(two.get(1))).isEqualTo(20);
    }

    @Test
    void aRollingRestartOfAllInstancesLosesNothing() {
        List<Grapevine> old = List.copyOf(started(2));
        fill(old.get(0), MANY, 100);
        Grapevine first = replacementOf(old.get(0), old.get(1));
        old.get(0).stop().block(PATIENCE);
        Grapevine second = replacementOf(old.get(1), first);
        old.get(1).stop().block(PATIENCE);
        assertThat(held(first)).isEqualTo(MANY);
        assertThat(held(second)).isEqualTo(MANY);
    }

    @Test
    void aReplacementThatStartsWhileTheOnlyInstanceLeavesIsFilledByIt() {
        Grapevine old = node();
        old.start().block(PATIENCE);
        fill(old, MANY, 100);
        old.leave().block(PATIENCE);
        Grapevine next = replacementOf(old);
        old.stop().block(PATIENCE);
        assertThat(held(next)).isEqualTo(MANY);
    }

    @Test
    void aNodeThatFailsWhileItHandsOverToAPeerThatStandsStillStopsAtOnce() {
        Environment real = SystemEnvironment.create("defect");
        AtomicBoolean broken = new AtomicBoolean();
        LongSupplier nanos = () -> {
            if (broken.get()) {
                throw new IllegalStateException("provoked");
            }
            return real.nanos().getAsLong();
        };
        Grapevine failing = keep(Grapevine.builder("test")
                .bind("127.0.0.1:0")
                .settings(all -> all.withAntiEntropy(maps -> maps.withHandOverTimeout(PATIENCE.multipliedBy(2))))
                .environment(new Environment(
                        real.delivery(), real.answers(), real.lifecycle(), nanos, real.wallMillis(), real.random())));
        failing.start().block(PATIENCE);
        Grapevine still = node(address(failing));
        still.start().then(still.ready()).block(PATIENCE);
        awaitSizes(nodes, 2);
        CountDownLatch end = new CountDownLatch(1);
        Runnable hold = holdNodesThread(still, end);
        failing.topic("hold", Codecs.utf8()).publish("x").block(PATIENCE);
        hold.run();
        map(failing).put("k", "v").block(PATIENCE);
        StepVerifier.create(failing.stop())
                .expectSubscription()
                .then(() -> until(() -> failing.currentState() == JoinState.LEFT))
                .then(() -> broken.set(true))
                .expectComplete()
                .verify(SILENCE); // else the hand-over goes on until the link of the peer is given up
        end.countDown();
        real.delivery().dispose();
        real.answers().dispose();
        real.lifecycle().dispose();
    }

    /** A subscriber that is called on the node's own thread and does not return; what is returned waits until it is called. */
    private static Runnable holdNodesThread(Grapevine node, CountDownLatch end) {
        CountDownLatch held = new CountDownLatch(1);
        node.topic("hold", Codecs.utf8())
                .deliverOn(Schedulers.immediate())
                .messages()
                .subscribe(message -> {
                    held.countDown();
                    await(end);
                });
        return () -> await(held);
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(2 * PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void until(BooleanSupplier condition) {
        Flux.interval(Duration.ofMillis(10))
                .takeUntil(tick -> condition.getAsBoolean())
                .blockLast(PATIENCE);
    }

    @Test
    void whatNoPeerTakesInTimeIsToldOnceAndTheNodeStops() {
        List<Long> left = new ArrayList<>();
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(2)
                .seed(3)
                .observers(node -> new GrapevineObserver() {
                    @Override
                    public void leftBehind(long operations) {
                        left.add(operations);
                    }
                })
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        cluster.stall(1, Duration.ofSeconds(60));
        for (int i = 0; i < 3; i++) {
            map(cluster.node(0)).put("k" + i, "v").subscribe();
        }
        cluster.advance(Duration.ofMillis(10));
        cluster.stop(0);
        assertThat(cluster.runUntil(() -> cluster.node(0).currentState() == JoinState.STOPPED, Duration.ofSeconds(30)))
                .isTrue();
        assertThat(left).containsExactly(3L);
    }

    @Test
    void aNodeThatIsAloneStopsAtOnceWhateverItHolds() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(1).seed(4).start();
        cluster.advance(Duration.ofSeconds(5));
        map(cluster.node(0)).put("k", "v").subscribe();
        cluster.advance(Duration.ofMillis(10));
        cluster.stop(0);
        assertThat(cluster.runUntil(() -> cluster.node(0).currentState() == JoinState.STOPPED, Duration.ofMillis(200)))
                .isTrue();
    }
}
