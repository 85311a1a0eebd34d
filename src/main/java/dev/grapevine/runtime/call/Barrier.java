package dev.grapevine.runtime.call;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Lets many waiters share one wait for other members: all that arrive while a round is in flight form the next one.
 * Confined to the event loop.
 */
final class Barrier {

    /** Receives null, or the failure of its round. */
    @FunctionalInterface
    interface Waiter extends Consumer<@Nullable Throwable> {}

    private final Sinks.Many<Boolean> rounds = Sinks.unsafe().many().unicast().onBackpressureBuffer();

    private List<Waiter> next = new ArrayList<>();
    private List<Waiter> inFlight = List.of();

    /** Runs the rounds, and calls {@code afterRound} after the waiters of each. */
    Mono<Void> run(Supplier<Mono<Void>> condition, Runnable afterRound) {
        return rounds.asFlux()
                .concatMap(round -> condition.get().materialize())
                .doOnNext(result -> end(result.getThrowable()))
                .doOnNext(result -> afterRound.run())
                .then();
    }

    /** Adds a waiter to the round that a later {@link #flush} starts. */
    void await(Waiter waiter) {
        next.add(waiter);
    }

    void flush() {
        if (inFlight.isEmpty() && !next.isEmpty()) {
            inFlight = next;
            next = new ArrayList<>();
            rounds.tryEmitNext(true);
        }
    }

    boolean isIdle() {
        return inFlight.isEmpty() && next.isEmpty();
    }

    private void end(@Nullable Throwable failure) {
        List<Waiter> waiters = inFlight;
        inFlight = List.of();
        waiters.forEach(waiter -> waiter.accept(failure));
    }

    void close(Throwable failure) {
        end(failure);
        inFlight = next;
        next = new ArrayList<>();
        end(failure);
        rounds.tryEmitComplete();
    }
}
