package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.test.publisher.PublisherProbe;

@NullMarked
@Tag("real-time")
class WriteSequencerTest {

    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final int MANY = 100_000;

    private static final Bytes A = Bytes.utf8("a");
    private static final Bytes B = Bytes.utf8("b");

    private final WriteSequencer sequencer = new WriteSequencer();
    private final Sinks.Empty<Void> gate = Sinks.empty();
    private final RuntimeException failure = new IllegalStateException("stopped");

    @Test
    void theNextCallStartsBeforeTheContinuationRuns() {
        PublisherProbe<Void> next = PublisherProbe.of(Mono.never());

        StepVerifier.create(enqueue(gate.asMono().thenReturn(1)).map(value -> next.wasSubscribed()))
                .then(() -> enqueue(next.mono()).subscribe())
                .then(next::assertWasNotSubscribed)
                .then(gate::tryEmitEmpty)
                .expectNext(true)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void manyCallsThatFailImmediatelyAllEndInOrder() {
        assertAllEndInOrder(i -> this.<Integer>enqueue(Mono.error(failure)).onErrorReturn(failure::equals, i));
    }

    @Tag("ci")
    @Test
    void continuationsOfCallsThatEndImmediatelyCanBlockOnCalls() {
        assertAllEndInOrder(i ->
                enqueue(Mono.just(i)).map(value -> enqueue(Mono.just(value)).block(PATIENCE)));
    }

    @Test
    void cancelledWaitingCallsNeverRunAndLetNoCallOvertake() {
        PublisherProbe<Void> cancelled = PublisherProbe.empty();
        PublisherProbe<Void> last = PublisherProbe.empty();
        enqueue(gate.asMono()).subscribe();
        List<Disposable> waiting = new ArrayList<>();
        for (int i = 0; i < MANY; i++) {
            waiting.add(enqueue(cancelled.mono()).subscribe());
        }

        StepVerifier.create(enqueue(last.mono()))
                .then(() -> waiting.forEach(Disposable::dispose))
                .then(last::assertWasNotSubscribed)
                .then(gate::tryEmitEmpty)
                .expectComplete()
                .verify(PATIENCE);
        cancelled.assertWasNotSubscribed();
    }

    @Test
    void cancellingTheRunningCallStartsTheNext() {
        PublisherProbe<Void> running = PublisherProbe.of(Mono.never());
        Disposable first = enqueue(running.mono()).subscribe();

        StepVerifier.create(enqueue(Mono.fromSupplier(running::wasCancelled)))
                .then(first::dispose)
                .expectNext(true)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void aFatalErrorOfAContinuationDoesNotAffectOtherCalls() {
        enqueue(gate.asMono()).subscribe();
        enqueue(Mono.just(1)).subscribe(value -> {
            throw new LinkageError("expected by the test");
        });

        StepVerifier.create(enqueue(Mono.just(2)))
                .then(gate::tryEmitEmpty)
                .expectNext(2)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void aCallSeesTheContextOfItsCaller() {
        StepVerifier.create(enqueue(Mono.deferContextual(context -> Mono.just(context.<String>get("k"))))
                        .contextWrite(context -> context.put("k", "v")))
                .expectNext("v")
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void callsFromSeveralThreadsNeverOverlap() {
        AtomicInteger running = new AtomicInteger();
        Mono<Integer> call = Mono.fromSupplier(running::incrementAndGet)
                .flatMap(count -> Mono.just(count).publishOn(Schedulers.parallel()))
                .doOnNext(count -> running.decrementAndGet());

        StepVerifier.create(Flux.range(0, 10_000)
                        .flatMap(i -> enqueue(call).subscribeOn(Schedulers.parallel()))
                        .filter(count -> count == 1))
                .expectNextCount(10_000)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void aBulkWriteWaitsForEachOfItsKeysAndHoldsBackOnlyThose() {
        List<String> started = new ArrayList<>();
        enqueue(gate.asMono()).subscribe();
        sequencer
                .writeAll(List.of(A, B), () -> true, Mono.fromRunnable(() -> started.add("bulk")))
                .subscribe();
        sequencer.write(B, 1, Mono.fromRunnable(() -> started.add("b"))).subscribe();
        sequencer
                .write(Bytes.utf8("c"), 1, Mono.fromRunnable(() -> started.add("c")))
                .subscribe();
        assertThat(started).containsExactly("c");

        gate.tryEmitEmpty();

        assertThat(started).containsExactly("c", "bulk", "b");
        assertThat(sequencer.isPending(A) || sequencer.isPending(B)).isFalse();
    }

    @Test
    void singleWritesThatHaveWaitedDoNotWaitForEachOthersCompletion() {
        PublisherProbe<Void> second = PublisherProbe.empty();
        enqueue(gate.asMono()).subscribe();
        sequencer.write(A, 1, Mono.never()).subscribe();
        sequencer.write(A, 1, second.mono()).subscribe();

        gate.tryEmitEmpty();

        second.assertWasSubscribed();
    }

    @Test
    void waitingWritesAreLimitedUntilOneIsCancelled() {
        enqueue(gate.asMono()).subscribe();
        Disposable large =
                sequencer.write(A, (64 << 20) - A.length(), Mono.empty()).subscribe();

        StepVerifier.create(sequencer.write(A, 1, Mono.empty()))
                .expectErrorMessage("In-flight limit of 67108864 bytes of ordered writes of one map exceeded;"
                        + " wait for earlier calls to complete")
                .verify(PATIENCE);
        large.dispose();
        StepVerifier.create(sequencer.write(A, 1, Mono.empty()))
                .then(gate::tryEmitEmpty)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void theKeysOfWaitingUpdatesCountAgainstTheLimit() {
        sequencer.update(A, null, scope -> Mono.never()).subscribe();
        sequencer.write(A, (64 << 20) - A.length(), Mono.empty()).subscribe();

        StepVerifier.create(enqueue(Mono.empty()))
                .expectErrorMatches(error -> String.valueOf(error.getMessage()).startsWith("In-flight limit"))
                .verify(PATIENCE);
    }

    @Test
    void attemptsTakeTurnsWhileTooManyResultsAreInFlight() {
        UpdateScope scope = new UpdateScope(sequencer, A, null);
        PublisherProbe<Void> held = PublisherProbe.empty();
        PublisherProbe<Void> later = PublisherProbe.empty();
        Disposable results = sequencer.track(17 << 20, Mono.never()).subscribe();
        sequencer.attempt(scope, Mono::empty, gate.asMono()).subscribe();
        sequencer.attempt(scope, Mono::empty, held.mono()).subscribe();

        results.dispose();
        sequencer.attempt(scope, Mono::empty, later.mono()).subscribe();
        later.assertWasSubscribed();
        held.assertWasNotSubscribed();

        gate.tryEmitEmpty();
        held.assertWasSubscribed();
    }

    private <T> Mono<T> enqueue(Mono<T> call) {
        return Mono.defer(() -> sequencer.<T>update(A, null, scope -> call));
    }

    private void assertAllEndInOrder(IntFunction<Mono<Integer>> call) {
        enqueue(gate.asMono()).subscribe();
        List<Integer> ended = new ArrayList<>();
        for (int i = 0; i < MANY; i++) {
            call.apply(i).subscribe(ended::add);
        }

        StepVerifier.create(enqueue(Mono.empty()))
                .then(gate::tryEmitEmpty)
                .expectComplete()
                .verify(PATIENCE);
        assertThat(ended).isEqualTo(IntStream.range(0, MANY).boxed().toList());
    }
}
