package dev.grapevine.runtime.store;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Runs asynchronous calls one after another in subscription order, to reduce contention. It does not guarantee mutual
 * exclusion: cancelling the running call starts the next one immediately. Thread-safe.
 *
 * <p>A caller is answered only after the next call has started, because its continuation may block on another call.
 */
final class SerialQueue {

    /** A set, so that a cancelled call leaves in constant time. Guarded by this, like {@link #running}. */
    private final Set<Turn<?>> waiting = new LinkedHashSet<>();

    private @Nullable Turn<?> running;

    /** Subscribes to the call after the earlier ones have terminated or been cancelled. */
    <T> Mono<T> enqueue(Mono<T> call) {
        return Mono.create(sink -> {
            Turn<T> turn = new Turn<>(call, sink);
            add(turn);
            sink.onCancel(turn::abandon);
            advance(new ArrayList<>());
        });
    }

    private synchronized void add(Turn<?> turn) {
        waiting.add(turn);
    }

    @SuppressWarnings("ReferenceEquality") // turns are compared by identity
    private synchronized void remove(Turn<?> turn) {
        waiting.remove(turn);
        running = running == turn ? null : running;
    }

    private synchronized @Nullable Turn<?> claimNext() {
        if (running != null || waiting.isEmpty()) {
            return null;
        }
        running = waiting.iterator().next();
        waiting.remove(running);
        return running;
    }

    /** Starts calls until one stays running or none is left, and then answers the callers of those that have ended. */
    private void advance(List<Runnable> answers) {
        for (Turn<?> turn = claimNext(); turn != null; turn = claimNext()) {
            turn.start(answers);
        }
        for (Runnable answer : answers) {
            try {
                answer.run();
            } catch (Throwable fatal) { // Reactor rethrows it from a continuation, and the other callers would hang
                Operators.onErrorDropped(fatal, Context.empty());
            }
        }
    }

    /** One subscription to a call. */
    private final class Turn<T> extends BaseSubscriber<T> {
        private final Mono<T> call;
        private final MonoSink<T> sink;
        private @Nullable T value;

        /** The thread that is inside {@link #start}. */
        private volatile @Nullable Thread starter;

        /** The answer of a call that ended inside {@link #start}. Confined to that thread. */
        private @Nullable Runnable immediateAnswer;

        Turn(Mono<T> call, MonoSink<T> sink) {
            this.call = call;
            this.sink = sink;
        }

        void start(List<Runnable> answers) {
            starter = Thread.currentThread();
            call.contextWrite(sink.contextView()).subscribe(this);
            starter = null;
            if (immediateAnswer != null) {
                answers.add(immediateAnswer);
            }
        }

        void abandon() {
            cancel();
            remove(this);
            advance(new ArrayList<>());
        }

        @Override
        protected void hookOnNext(T next) {
            value = next;
        }

        @Override
        protected void hookOnComplete() {
            end(() -> sink.success(value));
        }

        @Override
        protected void hookOnError(Throwable error) {
            end(() -> sink.error(error));
        }

        private void end(Runnable answer) {
            remove(this);
            if (Thread.currentThread().equals(starter)) {
                immediateAnswer = answer; // advance() is on the stack, and calling it again would recurse once per call
            } else {
                advance(new ArrayList<>(List.of(answer)));
            }
        }
    }
}
