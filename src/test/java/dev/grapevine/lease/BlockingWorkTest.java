package dev.grapevine.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.TestScale;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Leases over sockets and on real threads. */
@Tag("real-time")
class BlockingWorkTest {

    private final LoopbackCluster cluster = LoopbackCluster.start(3);

    @AfterEach
    void close() {
        cluster.close();
    }

    private Leases at(int member) {
        return cluster.node(member).leases(Replicas.all());
    }

    @Test
    void aContendedLockExcludesAndItsTokensRise() {
        int count = TestScale.size(300, 3_000);
        List<Long> unsynchronized = new ArrayList<>();

        Flux.range(0, count)
                .flatMap(i -> at(i % 3).run("a", Await.PATIENCE, lease -> Mono.just(unsynchronized.add(lease.token()))))
                .blockLast(Await.PATIENCE.multipliedBy(3));

        assertThat(unsynchronized).hasSize(count).isSorted().doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("ci")
    void cancelledBlockingWorkIsInterruptedAndKeepsItsLeasesUntilItReturns(boolean isNested) {
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch interrupted = new CountDownLatch(1);
        Semaphore cleanup = new Semaphore(0);
        Mono<Boolean> inner = at(0).tryRun(isNested ? "b" : "a", lease -> {
            started.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException expected) {
                interrupted.countDown();
            }
            cleanup.acquireUninterruptibly();
            return Mono.empty();
        });
        Disposable call = (isNested ? at(0).tryRun("a", lease -> inner) : inner).subscribe();
        assertThat(Await.opened(started)).isTrue();

        call.dispose();

        assertThat(Await.opened(interrupted)).isTrue();
        assertThat(at(1).tryRun("a", lease -> Mono.empty()).block(Await.PATIENCE))
                .isFalse();
        cleanup.release();
        assertThat(at(1).run("a", Await.PATIENCE, lease -> Mono.just("free")).block())
                .isEqualTo("free");
    }

    @Test
    @Tag("ci")
    void cancelledWorkThatOnlyPollsItsLeaseEnds() {
        CountDownLatch started = new CountDownLatch(1);
        at(0).lead(
                        "a",
                        lease -> Mono.fromRunnable(() -> {
                            started.countDown();
                            while (lease.isValid()) {
                                Thread.onSpinWait();
                            }
                        }))
                .subscribe();
        assertThat(Await.opened(started)).isTrue();

        cluster.node(0).leave().block(Await.PATIENCE);

        assertThat(at(1).run("a", Await.PATIENCE, lease -> Mono.just("free")).block())
                .isEqualTo("free");
    }

    @Test
    void aLostLeaseInterruptsBlockingWork() {
        try (Grapevine node = Grapevine.builder(LoopbackCluster.newName())
                .bind("127.0.0.1:0")
                .drainTimeout(Duration.ZERO)
                .build()) {
            node.start().block(Await.PATIENCE);
            Mono<Boolean> run = node.leases(Replicas.all())
                    .tryRun(
                            "a",
                            lease -> Mono.fromCallable(() -> {
                                node.stop().subscribe();
                                new CountDownLatch(1).await();
                                return "never";
                            }));

            StepVerifier.create(run).expectError(LeaseLostException.class).verify(Await.PATIENCE);
        }
    }

    @Test
    @Tag("ci")
    void callsThatAreCancelledAtAnyPointLeaveTheLeaseFree() {
        Flux.range(0, TestScale.size(300, 3_000))
                .flatMap(
                        i -> at(i % 3)
                                .run("a" + i % 5, Await.PATIENCE, lease -> Mono.never())
                                .take(Duration.ofNanos(i % 50 * 100_000L)),
                        8)
                .blockLast(Await.PATIENCE);

        StepVerifier.create(Flux.range(0, 15).concatMap(i -> at(i % 3).run("a" + i % 5, Await.PATIENCE, Mono::just)))
                .expectNextCount(15)
                .expectComplete()
                .verify(Await.PATIENCE);
    }

    @Test
    void beforeTheStartALeaderWaitsAndACallFails() {
        try (Grapevine node =
                Grapevine.builder(LoopbackCluster.newName()).bind("127.0.0.1:0").build()) {
            Leases leases = node.leases(Replicas.all());

            StepVerifier.create(leases.once("a", Duration.ofHours(1)))
                    .expectErrorMessage("Cannot acquire the once-only name 'a': the node has not started")
                    .verify(Await.PATIENCE);
            StepVerifier.create(leases.lead("a", lease -> Mono.just("led")))
                    .then(() -> node.start().subscribe())
                    .expectNext("led")
                    .expectComplete()
                    .verify(Await.PATIENCE);
        }
    }
}
