package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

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
class SerialQueueTest {

    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final int MANY = 100_000;

    private final SerialQueue queue = new SerialQueue();
    private final Sinks.Empty<Void> gate = Sinks.empty();
    private final RuntimeException failure = new IllegalStateException("stopped");

    @Test
    void theNextCallStartsBeforeTheContinuationRuns() {
        PublisherProbe<Void> next = PublisherProbe.of(Mono.never());

        StepVerifier.create(queue.enqueue(gate.asMono().thenReturn(1)).map(value -> next.wasSubscribed()))
                .then(() -> queue.enqueue(next.mono()).subscribe())
                .then(next::assertWasNotSubscribed)
                .then(gate::tryEmitEmpty)
                .expectNext(true)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void manyCallsThatFailImmediatelyAllEndInOrder() {
        assertAllEndInOrder(i -> queue.<Integer>enqueue(Mono.error(failure)).onErrorReturn(failure::equals, i));
    }

    @Test
    void continuationsOfCallsThatEndImmediatelyCanBlockOnCalls() {
        assertAllEndInOrder(i -> queue.enqueue(Mono.just(i))
                .map(value -> queue.enqueue(Mono.just(value)).block(PATIENCE)));
    }

    @Test
    void cancelledWaitingCallsNeverRunAndLetNoCallOvertake() {
        PublisherProbe<Void> cancelled = PublisherProbe.empty();
        PublisherProbe<Void> last = PublisherProbe.empty();
        queue.enqueue(gate.asMono()).subscribe();
        List<Disposable> waiting = new ArrayList<>();
        for (int i = 0; i < MANY; i++) {
            waiting.add(queue.enqueue(cancelled.mono()).subscribe());
        }

        StepVerifier.create(queue.enqueue(last.mono()))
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
        Disposable first = queue.enqueue(running.mono()).subscribe();

        StepVerifier.create(queue.enqueue(Mono.fromSupplier(running::wasCancelled)))
                .then(first::dispose)
                .expectNext(true)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void aFatalErrorOfAContinuationDoesNotAffectOtherCalls() {
        queue.enqueue(gate.asMono()).subscribe();
        queue.enqueue(Mono.just(1)).subscribe(value -> {
            throw new LinkageError("expected by the test");
        });

        StepVerifier.create(queue.enqueue(Mono.just(2)))
                .then(gate::tryEmitEmpty)
                .expectNext(2)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void aCallSeesTheContextOfItsCaller() {
        StepVerifier.create(queue.enqueue(Mono.deferContextual(context -> Mono.just(context.<String>get("k"))))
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
                        .flatMap(i -> queue.enqueue(call).subscribeOn(Schedulers.parallel()))
                        .filter(count -> count == 1))
                .expectNextCount(10_000)
                .expectComplete()
                .verify(PATIENCE);
    }

    private void assertAllEndInOrder(IntFunction<Mono<Integer>> call) {
        queue.enqueue(gate.asMono()).subscribe();
        List<Integer> ended = new ArrayList<>();
        for (int i = 0; i < MANY; i++) {
            call.apply(i).subscribe(ended::add);
        }

        StepVerifier.create(queue.enqueue(Mono.empty()))
                .then(gate::tryEmitEmpty)
                .expectComplete()
                .verify(PATIENCE);
        assertThat(ended).isEqualTo(IntStream.range(0, MANY).boxed().toList());
    }
}
