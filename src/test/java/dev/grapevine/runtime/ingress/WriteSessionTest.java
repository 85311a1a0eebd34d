package dev.grapevine.runtime.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.UserThreads;
import dev.grapevine.runtime.support.CommandQueue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.publisher.TestPublisher;

/** Bulk and single writes through the gate, with an event loop and answer threads that the test runs. */
@NullMarked
@Tag("real-time")
class WriteSessionTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int MAX_CALLS = 8192;

    private final ManualScheduler loop = new ManualScheduler();
    private final ManualScheduler answers = new ManualScheduler();
    private final CommandQueue commands = new CommandQueue();
    private final List<Integer> applied = new ArrayList<>();
    private final AtomicInteger produced = new AtomicInteger();

    /** The wait of each batch for the storage. */
    private final List<Sinks.Empty<Void>> syncs = new ArrayList<>();

    private boolean isDiskStalled;
    private boolean hasCapacity = true;
    private final AdmissionController admission = new AdmissionController((priority, isLarge) -> hasCapacity, loop);
    private final Ingress ingress = ingress(answers);

    WriteSessionTest() {
        commands.flux()
                .map(input -> input instanceof Input.Backdated early ? early.write() : input)
                .flatMapIterable(
                        input -> input instanceof Input.Writes all ? all.writes() : List.of((Input.Write) input))
                .subscribe(write -> applied.add(Integer.valueOf(write.key().utf8())));
    }

    @Test
    void aBatchWaitsForTheStorageOnceAndTakesOneAnswerTask() {
        ingress.open(admission);
        CompletableFuture<Void> call = ingress.writeAll(writes(0, 200, 1)).toFuture();
        loop.run();

        assertThat(syncs).hasSize(1);
        assertThat(answers.run()).isEqualTo(1);
        assertThat(call).isCompleted();
    }

    @Test
    void singleWritesShareTheCompletionOfTheirBatch() {
        ingress.open(admission);
        CompletableFuture<Void> calls =
                Flux.range(0, 200).flatMap(this::put).then().toFuture();
        loop.run();

        assertThat(syncs).hasSize(1);
        assertThat(answers.run()).as("one thread and its standby").isEqualTo(2);
        assertThat(calls).isCompleted();
    }

    @Test
    void aSubscriberThatBlocksDoesNotHoldUpTheOthersOfItsBatch() {
        Scheduler threads = new UserThreads("answers", System::nanoTime);
        Ingress real = ingress(threads);
        real.open(admission);
        CompletableFuture<Boolean> last = new CompletableFuture<>();
        try {
            real.write("m", key(0), null).subscribe(null, null, last::join);
            real.writeAll(writes(1, 2, 1)).subscribe(null, null, last::join);
            real.write("m", key(3), null).subscribe(null, null, () -> last.complete(true));
            loop.run();

            assertThat(syncs).hasSize(1);
            assertThat(last).succeedsWithin(PATIENCE);
        } finally {
            last.complete(false);
            threads.dispose();
        }
    }

    @Test
    void bulkAndSingleWritesKeepTheirOrder() {
        ingress.open(admission);
        put(0).subscribe();
        ingress.writeAll(writes(1, 600, 1)).subscribe();
        put(601).subscribe();
        run();

        assertThat(applied).isEqualTo(upTo(602));
    }

    @Test
    void withoutCapacityTheSourceStopsAtTheWindowAndResumesWithIt() {
        ingress.open(admission);
        hasCapacity = false;
        CompletableFuture<Void> call = ingress.writeAll(writes(0, 2000, 1)).toFuture();
        run();
        assertThat(produced).hasValue(WriteSession.MAX_WRITES);

        hasCapacity = true;
        admission.resume();
        run();
        assertThat(call).isCompleted();
        assertThat(applied).isEqualTo(upTo(2000));
    }

    @Test
    void largeWritesAreBoundedByTheirBytes() {
        ingress.open(admission);
        isDiskStalled = true;
        ingress.writeAll(writes(0, 1000, 50_000)).subscribe();
        run();

        assertThat(produced).hasValue((int) (SourceWindow.MAX_BYTES / 50_000));
    }

    @Test
    void concurrentCallsShrinkTheirWindowsInsteadOfExceedingTheLimit() {
        ingress.open(admission);
        isDiskStalled = true;
        CompletableFuture<Void> calls = Flux.range(0, 20)
                .flatMap(call -> ingress.writeAll(writes(0, 600, 1)))
                .then()
                .toFuture();
        run();
        assertThat(produced).hasValueBetween(MAX_CALLS / 4, MAX_CALLS / 3);

        isDiskStalled = false;
        syncs.forEach(Sinks.Empty::tryEmitEmpty);
        runWithTimers();
        assertThat(calls).isCompleted();
        assertThat(applied).hasSize(20 * 600);
    }

    @Test
    void aFastSourceLetsTheEventLoopServeItsSockets() {
        ingress.open(admission);
        CompletableFuture<Void> call = ingress.writeAll(writes(0, 10_000, 1)).toFuture();
        run();
        assertThat(applied).hasSizeBetween(1, WriteQueue.WRITES_PER_TURN + WriteSession.MAX_WRITES);

        runWithTimers();
        assertThat(call).isCompleted();
        assertThat(applied).isEqualTo(upTo(10_000));
    }

    @Test
    void cancellationDropsTheQueuedWritesAndCancelsTheSource() {
        ingress.open(admission);
        TestPublisher<PendingWrite> source = TestPublisher.create();
        Disposable call = ingress.writeAll(source.flux()).subscribe();
        source.next(write(0, 1));
        run();
        source.next(write(1, 1));
        put(2).subscribe();
        call.dispose();
        run();

        source.assertCancelled();
        assertThat(applied).containsExactly(0, 2);
        assertThat(ingress.queuedBytes()).isZero();
    }

    @Test
    void aBatchStopsWaitingForTheDiskOnceAllItsCallersHaveCancelled() {
        ingress.open(admission);
        isDiskStalled = true;
        Disposable single = put(0).subscribe();
        Disposable bulk = ingress.writeAll(writes(1, 10, 1)).subscribe();
        run();

        single.dispose();
        assertThat(syncs.get(0).currentSubscriberCount()).isOne();
        bulk.dispose();
        assertThat(syncs.get(0).currentSubscriberCount()).isZero();
    }

    @Test
    void cancelledCallsReleaseTheirShareOfTheLimit() {
        ingress.open(admission);
        isDiskStalled = true;
        for (int round = 1; round <= 10; round++) {
            Disposable call = ingress.writeAll(writes(0, 2000, 1)).subscribe();
            run();
            call.dispose();
            runWithTimers();
            assertThat(produced).hasValue(round * WriteSession.MAX_WRITES);
        }
    }

    @Test
    void aFatalErrorOfTheSourceFailsTheCall() {
        ingress.open(admission);
        CompletableFuture<Void> call = ingress.writeAll(writes(0, 2000, 1).doOnNext(write -> {
                    if (produced.get() == 1500) {
                        throw new LinkageError("missing class");
                    }
                }))
                .toFuture();
        run();

        assertFails(call, "missing class");
    }

    @Test
    void aStreamThatSpansTheBindKeepsItsOrder() {
        TestPublisher<PendingWrite> later = TestPublisher.create();
        CompletableFuture<Void> call =
                ingress.writeAll(writes(0, 3000, 1).concatWith(later)).toFuture();
        assertThat(produced).hasValue(3000);

        ingress.open(admission);
        later.emit(write(3000, 1));
        run();
        assertThat(call).isCompleted();
        assertThat(applied).isEqualTo(upTo(3001));
    }

    @Test
    void beforeTheBindAStreamCompletesUpToTheLimitOfTheBuffer() {
        assertThat(ingress.writeAll(writes(0, MAX_CALLS, 1)).toFuture()).isCompleted();
        assertFails(ingress.writeAll(writes(0, 1, 1)).toFuture(), "Cannot buffer more than 8192 writes");
    }

    @Test
    void aStopCompletesACallWhoseWritesWereAllAppliedAndFailsTheOthers() {
        ingress.open(admission);
        hasCapacity = false;
        CompletableFuture<Void> finished = ingress.writeAll(writes(0, 10, 1)).toFuture();
        CompletableFuture<Void> unfinished =
                ingress.writeAll(writes(10, 5000, 1)).toFuture();
        run();
        ingress.endWrites();
        CompletableFuture<Void> late = ingress.writeAll(writes(0, 1, 1)).toFuture();
        ingress.close();
        run();

        assertThat(finished).isCompleted();
        assertFails(unfinished, "The node has stopped");
        assertFails(late, "The node has stopped");
        assertFails(ingress.writeAll(Flux.never()).toFuture(), "The node has stopped");
        assertThat(applied).isEqualTo(upTo(10 + WriteSession.MAX_WRITES));
    }

    @Test
    void callsFailWhenTheSchedulersRejectTasks() {
        ingress.open(admission);
        loop.dispose();
        answers.dispose();

        assertFails(put(0).toFuture(), "The node has stopped");
        assertFails(ingress.writeAll(writes(0, 5000, 1)).toFuture(), "The node has stopped");
    }

    @Test
    void theSourceSeesTheSubscribersContext() {
        ingress.open(admission);
        ingress.writeAll(Flux.deferContextual(context -> writes(context.get("first"), 1, 1)))
                .contextWrite(context -> context.put("first", 7))
                .subscribe();
        run();

        assertThat(applied).containsExactly(7);
    }

    @Test
    void sourcesThatRunBesideTheEventLoopLoseNothingAndKeepTheirOrder() {
        Scheduler threads = new UserThreads("answers", System::nanoTime);
        Scheduler node = Schedulers.newSingle("node");
        try {
            Ingress real = ingress(threads);
            real.open(new AdmissionController((priority, isLarge) -> true, node));
            Flux.range(0, 4)
                    .flatMap(call -> real.writeAll(writes(call * 25_000, 25_000, 1)))
                    .blockLast(PATIENCE);

            List<Integer> byCall = new ArrayList<>(applied);
            byCall.sort((one, other) -> one / 25_000 - other / 25_000); // stable
            assertThat(byCall).isEqualTo(upTo(100_000));
        } finally {
            node.dispose();
            threads.dispose();
        }
    }

    private Ingress ingress(Scheduler threads) {
        Environment environment = new Environment(threads, threads, threads, () -> 0, () -> 0, new SplittableRandom(1));
        WriteBarrier barrier = (store, written) -> written.then(Mono.defer(() -> {
            Sinks.Empty<Void> sync = Sinks.empty();
            syncs.add(sync);
            return isDiskStalled ? sync.asMono() : Mono.empty();
        }));
        return new Ingress(MAX_CALLS, 64 << 20, commands, NodeSettings.defaults(), environment, barrier);
    }

    private Mono<Void> put(int number) {
        return ingress.write("m", key(number), Bytes.EMPTY);
    }

    private Flux<PendingWrite> writes(int first, int count, int bytes) {
        return Flux.range(first, count)
                .map(number -> write(number, bytes))
                .doOnNext(write -> produced.incrementAndGet());
    }

    private static PendingWrite write(int number, int bytes) {
        return PendingWrite.of(new Input.Write("m", key(number), Bytes.wrap(new byte[bytes])));
    }

    private static Bytes key(int number) {
        return Bytes.utf8(String.valueOf(number));
    }

    private static List<Integer> upTo(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    private static void assertFails(CompletableFuture<Void> call, String message) {
        assertThat(call).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining(message);
    }

    private void run() {
        int tasks;
        do {
            tasks = loop.run() + answers.run();
        } while (tasks > 0);
    }

    private void runWithTimers() {
        do {
            loop.tasks.addAll(loop.timers);
            loop.timers.clear();
            run();
        } while (!loop.timers.isEmpty());
    }

    /** Runs tasks on request. Timers of less than a second are kept apart, and longer ones never fire. */
    private static final class ManualScheduler implements Scheduler {
        private final Queue<Runnable> tasks = new ArrayDeque<>();
        private final Queue<Runnable> timers = new ArrayDeque<>();
        private boolean isDisposed;

        int run() {
            int count = 0;
            for (; !tasks.isEmpty(); count++) {
                tasks.remove().run();
            }
            return count;
        }

        @Override
        public Disposable schedule(Runnable task) {
            if (isDisposed) {
                throw new RejectedExecutionException();
            }
            tasks.add(task);
            return Disposables.single();
        }

        @Override
        public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
            if (unit.toSeconds(delay) == 0) {
                timers.add(task);
            }
            return Disposables.single();
        }

        @Override
        public Worker createWorker() {
            return Schedulers.fromExecutor(this::schedule).createWorker();
        }

        @Override
        public void dispose() {
            isDisposed = true;
        }
    }
}
