package dev.grapevine.runtime.lease;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseLostException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.publisher.Sinks;
import reactor.util.context.ContextView;

/**
 * Ties the work of one request to its lease. User code that blocks its subscribing thread is interrupted on
 * cancellation, and keeps the lease until it returns, and with it the leases that enclose it.
 */
final class LeasedWork {

    private final LeaseRequest lease;
    private final @Nullable LeasedWork enclosing;
    private final Set<LeasedWork> nested = new LinkedHashSet<>();
    private final Sinks.Empty<Void> returned = Sinks.empty();
    private final Sinks.Empty<Void> fatal = Sinks.empty();
    private @Nullable Thread subscribing;
    private boolean isInterrupted;
    private volatile boolean isCancelled;

    LeasedWork(LeaseRequest lease, ContextView context) {
        this.lease = lease;
        this.enclosing = context.<LeasedWork>getOrEmpty(LeasedWork.class).orElse(null);
        if (enclosing != null) {
            enclosing.setNested(this, true);
        }
    }

    private synchronized void setNested(LeasedWork work, boolean isNested) {
        if (isNested) {
            nested.add(work);
        } else {
            nested.remove(work);
        }
    }

    void released() {
        if (enclosing != null) {
            enclosing.setNested(this, false);
        }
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
        Flux<T> invocation = Flux.<T>defer(() -> Flux.from(Objects.requireNonNull(
                        work.apply(lease),
                        () -> "The work of the " + lease.id + " returned null instead of a Publisher")))
                .contextWrite(context -> context.put(LeasedWork.class, this));
        return new InterruptibleFlux<>(invocation.onErrorComplete(error -> hasEnded()))
                .takeUntilOther(fatal.asMono())
                .concatWith(Mono.defer(() -> hasEnded() ? Mono.never() : Mono.empty()));
    }

    private boolean hasEnded() {
        return isCancelled || !lease.isValid();
    }

    synchronized void cancel() {
        lease.cancel();
        isCancelled = true;
        if (subscribing != null && !subscribing.equals(Thread.currentThread())) {
            isInterrupted = true;
            subscribing.interrupt();
        }
    }

    /** Completes when no user code, here or under a nested lease, blocks its subscribing thread or can still start. */
    Mono<Void> returned() {
        Mono<Void> own;
        List<LeasedWork> inner;
        synchronized (this) {
            isCancelled = true;
            own = subscribing == null ? Mono.empty() : returned.asMono();
            inner = List.copyOf(nested);
        }
        return own.and(Flux.fromIterable(inner).concatMap(LeasedWork::returnedIfCancelled));
    }

    /** Nested work that was not cancelled with this one has been detached from it, as by {@code cache()}. */
    private Mono<Void> returnedIfCancelled() {
        return isCancelled ? returned() : Mono.empty();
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
