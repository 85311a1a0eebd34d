package dev.grapevine.observe;

import dev.grapevine.header.Headers;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * An operation that {@link GrapevineTracing} has started. Implementations are thread-safe and do not throw. Only the
 * first call of {@link #succeed}, {@link #fail} or {@link #cancel} has an effect.
 */
public interface TraceSpan {

    /** The span of an operation that is not traced. */
    TraceSpan NONE = new TraceSpan() {};

    /** The time during which a span is the current one of a thread. */
    @FunctionalInterface
    interface Scope extends AutoCloseable {

        /** A scope that changed nothing. */
        Scope NONE = () -> {};

        /** Restores the thread's previous span. */
        @Override
        void close();
    }

    /**
     * Returns the headers to send.
     *
     * @param headers the application's headers
     * @return these headers, with this span's trace headers in place of any others, as far as they fit
     */
    default Headers inject(Headers headers) {
        return headers;
    }

    /**
     * Adds this span to the Reactor context of a handler.
     *
     * @param context the context
     * @return the context with this span
     */
    default Context addTo(Context context) {
        return context;
    }

    /**
     * Makes this span the current one of the calling thread.
     *
     * @return the scope, which the same thread must close
     */
    default Scope open() {
        return Scope.NONE;
    }

    /** Ends the span of an operation that has completed. */
    default void succeed() {}

    /**
     * Ends the span of an operation that has failed.
     *
     * @param error the failure
     */
    default void fail(Throwable error) {}

    /** Ends the span of an operation that was cancelled. */
    default void cancel() {}

    /**
     * Ends this span with an operation, before its subscriber is signalled.
     *
     * @param operation the operation, which must be subscribed to once
     * @param <T> the result type
     * @return the same signals
     */
    default <T> Mono<T> endWith(Mono<T> operation) {
        return this == NONE
                ? operation
                : operation
                        .doOnSuccess(result -> succeed())
                        .doOnError(this::fail)
                        .doOnCancel(this::cancel);
    }

    /**
     * Ends this span with a stream, before its subscriber is signalled.
     *
     * @param operation the stream, which must be subscribed to once
     * @param <T> the element type
     * @return the same signals
     */
    default <T> Flux<T> endWith(Flux<T> operation) {
        return this == NONE
                ? operation
                : operation.doOnComplete(this::succeed).doOnError(this::fail).doOnCancel(this::cancel);
    }
}
