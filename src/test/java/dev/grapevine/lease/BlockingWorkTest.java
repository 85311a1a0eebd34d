package dev.grapevine.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.InstrumentedRun;
import dev.grapevine.TestScale;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.util.function.Tuple2;

/** Leases over sockets and on real threads. */
@Tag("ci")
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

    /** With a grace period of one second. */
    private Leases brieflyAt(int member) {
        return at(member).withLeaseTime(Duration.ofSeconds(2));
    }

    /** The lock is then free sooner than a grace period would allow. */
    private void assertHeldUntil(Runnable end) {
        StepVerifier.create(at(1).run("a", Duration.ofMillis(300), Mono::just))
                .expectError(LeaseHeldException.class)
                .verify(Await.PATIENCE);
        end.run();
        assertThat(at(1).run("a", Duration.ofSeconds(3), lease -> Mono.just("free"))
                        .block())
                .isEqualTo("free");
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
    @Tag("full")
    void cancelledBlockingWorkIsInterruptedAndKeepsItsLeasesUntilItReturns(boolean isNested) {
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch interrupted = new CountDownLatch(1);
        Semaphore cleanup = new Semaphore(0);
        Mono<Boolean> inner = brieflyAt(0).tryRun(isNested ? "b" : "a", lease -> {
            started.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException expected) {
                interrupted.countDown();
            }
            cleanup.acquireUninterruptibly();
            return Mono.empty();
        });
        Disposable call = (isNested ? brieflyAt(0).tryRun("a", lease -> inner) : inner).subscribe();
        assertThat(Await.opened(started)).isTrue();

        call.dispose();

        assertThat(Await.opened(interrupted)).isTrue();
        StepVerifier.create(at(1).run("a", Duration.ofMillis(1_200), Mono::just))
                .expectError(LeaseHeldException.class)
                .verify(Await.PATIENCE);
        cleanup.release();
        assertThat(at(1).run("a", Await.PATIENCE, lease -> Mono.just("free")).block())
                .isEqualTo("free");
    }

    @Test
    void cancelledWorkThatOnlyPollsItsLeaseEnds() {
        CountDownLatch started = new CountDownLatch(1);
        brieflyAt(0)
                .lead(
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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedWorkKeepsItsLockUntilItsProtectedBranchHasEnded(boolean readsFirst) {
        Mono<?> read = readsFirst ? at(0).once("read", Duration.ofHours(1)) : Mono.empty();
        Sinks.Empty<Void> failure = Sinks.empty();
        CountDownLatch failed = new CountDownLatch(1);
        Semaphore end = new Semaphore(0);
        Mono<Object> branch = Mono.fromRunnable(() -> {
                    failure.tryEmitError(new IllegalStateException());
                    failed.countDown();
                    end.acquireUninterruptibly();
                })
                .subscribeOn(Schedulers.boundedElastic());
        at(0).run("a", Await.PATIENCE, lease -> read.then(Mono.when(failure.asMono(), lease.protect(branch))))
                .onErrorComplete()
                .subscribe();
        assertThat(Await.opened(failed)).isTrue();

        assertHeldUntil(end::release);
    }

    @Test
    void workThatCompletesKeepsItsLockUntilTheProtectedBranchThatItCancelledHasEnded() {
        CountDownLatch started = new CountDownLatch(1);
        Semaphore end = new Semaphore(0);
        Mono<Object> branch = Mono.fromRunnable(() -> {
                    started.countDown();
                    end.acquireUninterruptibly();
                })
                .subscribeOn(Schedulers.boundedElastic());
        Mono<Object> noRow = Mono.fromRunnable(() -> Await.opened(started));

        StepVerifier.create(at(0).run("a", Await.PATIENCE, lease -> Mono.zip(lease.protect(branch), noRow)))
                .expectComplete()
                .verify(Await.PATIENCE);

        assertHeldUntil(end::release);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void workThatBlocksOnAChainKeepsItsLockUntilAProtectedCommitHasEnded(boolean usesFuture) {
        Sinks.Empty<Void> committing = Sinks.empty();
        Sinks.Empty<Void> committed = Sinks.empty();
        Mono<String> transaction =
                Mono.defer(() -> Mono.usingWhen(Mono.just("connection"), Mono::just, connection -> committed
                        .asMono()
                        .doOnSubscribe(commit -> committing.tryEmitEmpty())));
        Function<Lease, Mono<String>> chain = lease -> at(0).once("read", Duration.ofHours(1))
                .then(lease.protect(transaction))
                .timeout(committing.asMono(), Mono.just("gave up"));

        Mono<String> call = at(0).run(
                        "a",
                        Await.PATIENCE,
                        lease -> Mono.fromCallable(() -> usesFuture
                                ? chain.apply(lease).toFuture().join()
                                : chain.apply(lease).block()));

        StepVerifier.create(call).expectNext("gave up").expectComplete().verify(Await.PATIENCE);
        assertHeldUntil(committed::tryEmitEmpty);
    }

    @Test
    void workThatCompletesOnAnotherSchedulerIsReleasedBeforeItsCallCompletes() {
        Mono<Integer> one = Mono.fromCallable(() -> 1).subscribeOn(Schedulers.boundedElastic());
        Mono<Integer> first = Flux.range(0, 10)
                .hide()
                .subscribeOn(Schedulers.boundedElastic())
                .next();

        StepVerifier.create(Flux.just(one, Mono.zip(one, one), first)
                        .repeat(50)
                        .concatMap(work -> at(0).tryRun("a", lease -> work))
                        .distinct())
                .expectNext(true)
                .expectComplete()
                .verify(Await.PATIENCE);
    }

    @Test
    void workOnAnotherSchedulerKeepsItsLockAfterItsCallerCancels() {
        CountDownLatch started = new CountDownLatch(1);
        Semaphore statement = new Semaphore(0);
        Mono<Object> work = Mono.fromRunnable(() -> {
                    started.countDown();
                    statement.acquireUninterruptibly();
                })
                .subscribeOn(Schedulers.boundedElastic());
        Disposable call = at(0).tryRun("a", lease -> work).subscribe();
        assertThat(Await.opened(started)).isTrue();

        call.dispose();

        StepVerifier.create(at(1).run("a", Duration.ofMillis(200), Mono::just).doOnTerminate(statement::release))
                .expectError(LeaseHeldException.class)
                .verify(Await.PATIENCE);
        assertThat(at(1).run("a", Await.PATIENCE, lease -> Mono.just("free")).block())
                .isEqualTo("free");
    }

    @Test
    void workThatBlocksItsOwnThreadOnItsOwnLockIsRefusedImmediately() {
        Duration wait = InstrumentedRun.isActive() ? Duration.ofMillis(50) : Duration.ofHours(1);
        Mono<Lease> same = at(0).run("a", wait, Mono::just);
        Mono<Lease> other = at(0).run("b", Await.PATIENCE, lease -> Mono.fromCallable(same::block));

        for (Mono<Lease> inner : List.of(same, other)) {
            StepVerifier.create(at(0).run("a", Await.PATIENCE, lease -> Mono.fromCallable(inner::block)))
                    .expectErrorSatisfies(error -> assertThat(error).hasMessageContaining("not reentrant"))
                    .verify(Await.PATIENCE);
        }
    }

    @Test
    void aCallThatIsDetachedInsideABlockedChainTakesItsTurn() {
        Sinks.One<String> result = Sinks.one();
        Mono<Object> save = Mono.fromRunnable(() -> at(0).run("a", Await.PATIENCE, lease -> Mono.just("ran"))
                        .subscribe(result::tryEmitValue, result::tryEmitError))
                .hide();

        StepVerifier.create(at(0).run("a", Await.PATIENCE, lease -> Mono.fromCallable(save::block))
                        .then(result.asMono()))
                .expectNext("ran")
                .expectComplete()
                .verify(Await.PATIENCE);
    }

    @Test
    void aCallThatTheWorkTriggersForAnotherBlockedThreadTakesItsTurn() {
        Sinks.Empty<Void> trigger = Sinks.empty();
        CountDownLatch subscribed = new CountDownLatch(1);
        Mono<String> triggered = trigger.asMono()
                .and(Mono.fromRunnable(subscribed::countDown))
                .then(at(0).run("a", Await.PATIENCE, lease -> Mono.just("ran")));
        CompletableFuture<String> result = Mono.fromCallable(triggered::block)
                .subscribeOn(Schedulers.boundedElastic())
                .toFuture();
        assertThat(Await.opened(subscribed)).isTrue();

        at(0).run("a", Await.PATIENCE, lease -> Mono.fromCallable(trigger::tryEmitEmpty))
                .block();

        assertThat(result).succeedsWithin(Await.PATIENCE).isEqualTo("ran");
    }

    @Test
    void workThatBlocksAnyThreadOnItsOwnLockIsRefusedByTheEndOfTheWait() {
        Mono<Lease> same = at(0).run("a", Duration.ofMillis(50), Mono::just);
        Mono<Lease> other = at(0).run("b", Await.PATIENCE, lease -> Mono.fromCallable(same::block));

        for (Mono<Lease> inner : List.of(same, other, same.subscribeOn(Schedulers.boundedElastic()))) {
            Mono<Lease> work = Mono.fromCallable(inner::block);
            for (Mono<Lease> placed : List.of(work, work.subscribeOn(Schedulers.boundedElastic()))) {
                StepVerifier.create(at(0).run("a", Await.PATIENCE, lease -> placed))
                        .expectErrorSatisfies(error -> assertThat(error).hasMessageContaining("not reentrant"))
                        .verify(Await.PATIENCE);
            }
        }
    }

    @Test
    void aDetachedTaskThatBlocksOnTheSameLockWaitsItsTurn() {
        Sinks.Empty<Void> queued = Sinks.empty();
        Mono<String> same = at(0).run("a", Await.PATIENCE, lease -> Mono.just("later"));
        Mono<String> task = Mono.fromCallable(() -> Mono.zip(same, Mono.fromCallable(queued::tryEmitEmpty))
                        .map(Tuple2::getT1)
                        .block())
                .subscribeOn(Schedulers.boundedElastic());

        Mono<String> result = at(0).run(
                        "a",
                        Await.PATIENCE,
                        lease -> Mono.deferContextual(context -> queued.asMono()
                                .thenReturn(task.contextWrite(context).toFuture())))
                .flatMap(Mono::fromFuture);

        StepVerifier.create(result).expectNext("later").expectComplete().verify(Await.PATIENCE);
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
    void callsThatAreCancelledAtAnyPointLeaveTheLeaseFree() {
        Flux.range(0, TestScale.size(300, 3_000))
                .flatMap(
                        i -> brieflyAt(i % 3)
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
