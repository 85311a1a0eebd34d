package dev.grapevine.runtime.lease;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseLostException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.publisher.Sinks;

/**
 * Ties the work of one request to its lease. User code that blocks its subscribing thread is interrupted on
 * cancellation, and keeps the lease until it returns.
 */
final class LeasedWork {

    private final LeaseRequest lease;
    private final Sinks.Empty<Void> returned = Sinks.empty();
    private final Sinks.Empty<Void> fatal = Sinks.empty();
    private @Nullable Thread subscribing;
    private boolean isInterrupted;
    private volatile boolean isCancelled;

    LeasedWork(LeaseRequest lease) {
        this.lease = lease;
    }

    LeaseRequest lease() {
        return lease;
    }

    /** Subscribes to the body once the lease is granted. Fails with {@link LeaseLostException} if the lease ends first. */
    <T> Flux<T> guard(Publisher<T> body) {
        return lease.granted()
                .thenMany(Flux.from(body).takeUntilOther(lease.lost().doOnSuccess(none -> cancel())))
                .concatWith(Mono.defer(() -> {
                    LeaseLostException loss = lease.loss();
                    return loss == null ? Mono.empty() : Mono.error(loss);
                }));
    }

    /** Runs user code, at most once within {@link #guard}. How it terminates after its cancellation is no result. */
    <T> Flux<T> invoke(Function<? super Lease, ? extends Publisher<? extends T>> work) {
        Flux<T> invocation = Flux.defer(() -> Flux.from(work.apply(lease)));
        return new InterruptibleFlux<>(invocation.onErrorComplete(error -> hasEnded()))
                .takeUntilOther(fatal.asMono())
                .concatWith(Mono.defer(() -> hasEnded() ? Mono.never() : Mono.empty()));
    }

    private boolean hasEnded() {
        return isCancelled || !lease.isValid();
    }

    synchronized void cancel() {
        isCancelled = true;
        if (subscribing != null && !subscribing.equals(Thread.currentThread())) {
            isInterrupted = true;
            subscribing.interrupt();
        }
    }

    /** Completes when user code does not block its subscribing thread, and can no longer start. */
    synchronized Mono<Void> returned() {
        isCancelled = true;
        return subscribing == null ? Mono.empty() : returned.asMono();
    }

    private synchronized boolean enter() {
        subscribing = hasEnded() ? null : Thread.currentThread();
        return subscribing != null;
    }

    private synchronized void exit() {
        subscribing = null;
        if (isInterrupted) {
            Thread.interrupted();
        }
    }

    private final class InterruptibleFlux<T> extends Flux<T> {

        private final Flux<T> source;

        InterruptibleFlux(Flux<T> source) {
            this.source = source;
        }

        @Override
        public void subscribe(CoreSubscriber<? super T> subscriber) {
            if (!enter()) {
                Operators.complete(subscriber);
                return;
            }
            try {
                source.subscribe(subscriber);
            } catch (VirtualMachineError | LinkageError error) {
                // Reactor rethrows these without a signal, which would leave the lease renewed indefinitely.
                fatal.tryEmitError(new IllegalStateException("The work of the " + lease.id + " threw " + error, error));
            } finally {
                exit();
                returned.tryEmitEmpty();
            }
        }
    }
}
