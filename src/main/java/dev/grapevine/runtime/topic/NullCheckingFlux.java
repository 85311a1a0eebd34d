package dev.grapevine.runtime.topic;

import java.util.Objects;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CorePublisher;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.util.context.Context;

/**
 * Adds null checks to a publisher that is not Reactor's. Reactor's operators trust their upstream never to signal null,
 * whereas Reactive Streams rule 2.13 requires a {@link NullPointerException} to be thrown to the caller.
 *
 * @param <T> the type of the values
 */
final class NullCheckingFlux<T> extends Flux<T> {

    private final Publisher<? extends T> source;

    private NullCheckingFlux(Publisher<? extends T> source) {
        this.source = source;
    }

    /** Returns the source as a {@code Flux}, with null checks unless it is a Reactor publisher. */
    static <T> Flux<T> wrap(Publisher<? extends T> source) {
        return source instanceof CorePublisher ? Flux.from(source) : new NullCheckingFlux<>(source);
    }

    @Override
    public void subscribe(CoreSubscriber<? super T> actual) {
        source.subscribe(new NullCheckingSubscriber<>(actual));
    }

    private record NullCheckingSubscriber<T>(CoreSubscriber<? super T> actual) implements CoreSubscriber<T> {

        @Override
        public Context currentContext() {
            return actual.currentContext();
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            actual.onSubscribe(Objects.requireNonNull(subscription, "subscription"));
        }

        @Override
        public void onNext(T value) {
            actual.onNext(Objects.requireNonNull(value, "value"));
        }

        @Override
        public void onError(Throwable error) {
            actual.onError(Objects.requireNonNull(error, "error"));
        }

        @Override
        public void onComplete() {
            actual.onComplete();
        }
    }
}
