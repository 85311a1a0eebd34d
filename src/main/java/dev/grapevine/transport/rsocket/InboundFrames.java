package dev.grapevine.transport.rsocket;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Operators;

/**
 * The stream of inbound frames for its single subscriber, RSocket-Java, which requests an unbounded number. A buffer is
 * valid only during {@code onNext}.
 */
final class InboundFrames extends Flux<ByteBuf> implements Subscription {

    private @Nullable CoreSubscriber<? super ByteBuf> actual;
    private boolean completed;

    @Override
    public void subscribe(CoreSubscriber<? super ByteBuf> subscriber) {
        if (actual != null || completed) {
            Operators.complete(subscriber);
            return;
        }
        actual = subscriber;
        subscriber.onSubscribe(this);
    }

    void emit(ByteBuf frame) {
        if (actual != null && !completed) {
            actual.onNext(frame);
        }
    }

    void complete() {
        if (!completed) {
            completed = true;
            if (actual != null) {
                actual.onComplete();
            }
        }
    }

    /** Ignores demand, because lane credit already bounds the inbound frames. */
    @Override
    public void request(long n) {
        if (n <= 0 && actual != null && !completed) {
            completed = true;
            actual.onError(Exceptions.nullOrNegativeRequestException(n));
        }
    }

    @Override
    public void cancel() {
        actual = null;
    }
}
