package dev.grapevine.topic;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.queue.NonRetryableException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Exceptions;
import reactor.core.Scannable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.publisher.SynchronousSink;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Implements {@link Topic#handle}: invokes the handler for each message of an acknowledging subscription, and
 * acknowledges or rejects the message according to the outcome. The subscription controls redelivery, the attempt limit
 * and concurrency.
 *
 * @param <T> the value type
 */
final class HandlerInvoker<T> {

    private static final Logger log = LoggerFactory.getLogger(HandlerInvoker.class);

    private final Function<? super Message<T>, ? extends Publisher<?>> handler;
    private final Context context;

    /** The unsettled invocations, keyed by the gap that the subscription emits if it gives the message up. */
    private final Map<Gap<T>, Call> calls = new ConcurrentHashMap<>();

    private volatile boolean cancelled;
    private volatile @Nullable Throwable failure;
    private long missed;
    private long nextWarningAt = 1;

    private HandlerInvoker(Function<? super Message<T>, ? extends Publisher<?>> handler, ContextView context) {
        this.handler = handler;
        this.context = Context.of(context);
    }

    static <T> Flux<Unhandled<T>> of(
            Flux<Acknowledgeable<T>> messages, Function<? super Message<T>, ? extends Publisher<?>> handler) {
        Objects.requireNonNull(handler, "handler");
        return Flux.deferContextual(context -> {
            HandlerInvoker<T> invoker = new HandlerInvoker<>(handler, context);
            return messages.onErrorComplete(invoker::failed)
                    .handle(invoker::next)
                    .concatWith(invoker.awaitInFlight())
                    .doFinally(end -> invoker.cancel());
        });
    }

    private void next(Acknowledgeable<T> acknowledgeable, SynchronousSink<Unhandled<T>> unhandled) {
        if (acknowledgeable.delivery() instanceof Message<T> message) {
            handle(acknowledgeable, message);
            return;
        }
        Gap<T> gap = (Gap<T>) acknowledgeable.delivery();
        Call last = calls.remove(gap);
        if (last == null) {
            warnOfGap(gap);
            unhandled.next(new Unhandled<>(gap, null));
        } else if (!last.isHandled()) {
            last.cancel();
            unhandled.next(last.unhandled());
        }
    }

    private void handle(Acknowledgeable<T> acknowledgeable, Message<T> message) {
        Call call = new Call(acknowledgeable, message);
        Call before = calls.put(call.givenUp, call);
        if (before != null) {
            before.cancel();
        }
        if (before != null && before.isHandled()) { // it timed out, but succeeded before this redelivery
            call.end(null);
        } else {
            call.start();
        }
    }

    /** Logs a warning each time the number of missed messages doubles. */
    private void warnOfGap(Gap<T> gap) {
        missed += gap.count();
        if (missed >= nextWarningAt) {
            nextWarningAt = 2 * missed;
            log.warn(
                    "The handler of topic {} has missed {} messages so far; latest gap: {}",
                    LogSanitizer.sanitize(gap.topic()),
                    missed,
                    LogSanitizer.sanitize(gap.toString()));
        }
    }

    /** Records the subscription's error, which is propagated after the running invocations finish. */
    private boolean failed(Throwable error) {
        failure = error;
        return true;
    }

    /** Waits for the running invocations after the subscription terminates, since nothing will be redelivered. */
    private Flux<Unhandled<T>> awaitInFlight() {
        return Flux.defer(() -> Flux.fromIterable(calls.values()))
                .concatMap(Call::ended)
                .concatWith(Mono.defer(() -> failure == null ? Mono.empty() : Mono.error(failure)));
    }

    private void cancel() {
        cancelled = true;
        calls.values().forEach(BaseSubscriber::cancel);
    }

    /** Looks through the wrappers that Reactor and futures add, as workers do. */
    private static boolean isNonRetryable(Throwable thrown) {
        Throwable error = Exceptions.unwrap(thrown);
        boolean isWrapper = error instanceof CompletionException || error instanceof ExecutionException;
        return (isWrapper ? error.getCause() : error) instanceof NonRetryableException;
    }

    /** One invocation of the handler, for one delivery attempt. */
    private final class Call extends BaseSubscriber<Object> implements Scannable {

        private final Acknowledgeable<T> acknowledgeable;
        private final Message<T> message;
        private final Gap<T> givenUp;
        private final Sinks.Empty<Void> end = Sinks.empty();
        private volatile boolean isEnded;
        private volatile @Nullable Throwable error;

        Call(Acknowledgeable<T> acknowledgeable, Message<T> message) {
            this.acknowledgeable = acknowledgeable;
            this.message = message;
            this.givenUp = new Gap<>(
                    message.topic(),
                    message.publisher(),
                    message.priority(),
                    message.sequence(),
                    message.sequence(),
                    Gap.Reason.GIVEN_UP);
        }

        void start() {
            try {
                Publisher<?> work = Objects.requireNonNull(handler.apply(message), "The handler returned null");
                work.subscribe(this);
            } catch (OutOfMemoryError memory) { // not caused by the message, so not a failed attempt
                throw memory;
            } catch (Throwable thrown) {
                end(thrown);
            }
            if (cancelled) {
                cancel();
            }
        }

        void end(@Nullable Throwable thrown) {
            error = thrown;
            isEnded = true;
            if (thrown != null && isNonRetryable(thrown)) {
                acknowledgeable.giveUp();
            } else if (thrown != null) {
                log.debug(
                        "The handler of topic {} failed on attempt {}",
                        LogSanitizer.sanitize(message.topic()),
                        acknowledgeable.attempt(),
                        thrown);
                acknowledgeable.reject();
            } else if (acknowledgeable.acknowledge()) {
                calls.remove(givenUp, this);
            }
            end.tryEmitEmpty();
        }

        boolean isHandled() {
            return isEnded && error == null;
        }

        Unhandled<T> unhandled() {
            Throwable cause = isEnded
                    ? error
                    : new TimeoutException("The handler did not complete within the acknowledgement timeout");
            log.warn(
                    "Giving up on message {} from {} on topic {} after {} attempts",
                    message.sequence(),
                    message.publisher(),
                    LogSanitizer.sanitize(message.topic()),
                    acknowledgeable.attempt(),
                    cause);
            return new Unhandled<>(message, cause);
        }

        Mono<Unhandled<T>> ended() {
            return end.asMono().then(Mono.fromSupplier(() -> isHandled() ? null : unhandled()));
        }

        /** Lets a publish call in the handler find the subscription that waits for it. */
        @Override
        @SuppressWarnings("rawtypes")
        public @Nullable Object scanUnsafe(Attr key) {
            return Attr.PARENT.equals(key) ? acknowledgeable : null;
        }

        @Override
        public Context currentContext() {
            return context;
        }

        @Override
        protected void hookOnComplete() {
            end(null);
        }

        @Override
        protected void hookOnError(Throwable thrown) {
            end(thrown);
        }
    }
}
