package dev.grapevine.runtime.lease;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.LeaseLostException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Disposable;
import reactor.core.Scannable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/**
 * Ties the work of one request to its lease, and to the leases that enclose it.
 *
 * <p>Reactor does not report when cancelled work has ended, so that keeps its leases for a grace period, and for as long
 * as it blocks its subscribing thread. To avoid that wait, a lock's work first gets the same period to end by itself.
 */
final class LeasedWork {

    static final String LOCAL_CAUSES =
            ". Likely causes are a concurrent call, or that this one is nested in the holder's work: leases are not reentrant";

    private static final Duration NESTED_LEADER_WAIT = Duration.ofSeconds(20);
    private static final int MAX_OPERATORS = 1_000;

    /** The work that this thread is subscribing to, since {@code block()} passes on no context. */
    private static final ThreadLocal<@Nullable LeasedWork> CURRENT = new ThreadLocal<>();

    private final LeaseRuntime runtime;
    private final LeaseRequest lease;

    /** Cleared at the release, or work that starts its own successor would retain all its predecessors. */
    private volatile @Nullable LeasedWork enclosing;

    /** True only if that is certain. */
    private final boolean isAwaitedByEnclosing;

    /** The nested calls that are over for their callers, and not yet released. */
    private final Set<LeasedWork> nested = new LinkedHashSet<>();

    private final Sinks.Empty<Void> returned = Sinks.empty();
    private final Sinks.Empty<Void> settled = Sinks.empty();
    private @Nullable Thread subscribing;
    private boolean hasStarted;
    private volatile @Nullable Disposable running;
    private volatile boolean isCancelled;

    LeasedWork(LeaseRuntime runtime, LeaseRequest lease, CoreSubscriber<?> caller) {
        this.runtime = runtime;
        this.lease = lease;
        LeasedWork onThread = CURRENT.get();
        LeasedWork outer = caller.currentContext().getOrDefault(LeasedWork.class, onThread);
        this.enclosing = outer;
        this.isAwaitedByEnclosing = outer != null && outer.awaits(caller);
    }

    /**
     * Returns whether a caller's operators lead to this work's subscriber, or to a {@code block()} on its thread. A false
     * result proves nothing, because a tracer's subscriber hides those behind it.
     */
    private boolean awaits(CoreSubscriber<?> caller) {
        Object next = caller;
        for (int i = 0; i < MAX_OPERATORS && next != null; i++) {
            if (next.equals(running)) {
                return true;
            }
            if (next instanceof CountDownLatch && next instanceof Scannable latch) {
                // That is how block() waits. A latch that has its subscription already may be another thread's.
                return equals(CURRENT.get()) && latch.scanUnsafe(Scannable.Attr.PARENT) == null;
            }
            next = Scannable.from(next).scanUnsafe(Scannable.Attr.ACTUAL);
        }
        return false;
    }

    private Mono<Void> gracePeriod() {
        return delay(lease.options.gracePeriod());
    }

    private Mono<Void> delay(Duration delay) {
        return delay.isZero() ? Mono.empty() : runtime.delay(delay);
    }

    LeaseRequest lease() {
        return lease;
    }

    /** Throws if the holder of the name is certain to wait for this request. */
    void refuseReentry() {
        for (LeasedWork outer = waiter(); outer != null && outer.running != null; outer = outer.waiter()) {
            if (outer.holdsNameOf(this)) {
                throw new LeaseHeldException("The " + lease.id
                        + " is held by the work in which this call is nested, and leases are not reentrant");
            }
        }
    }

    /** A leader has no wait of its own, so one that has the context of its name's holder could wait for ever. */
    void limitNestedLeader(Context context) {
        LeasedWork outer = context.getOrDefault(LeasedWork.class, null);
        if (lease.wait == null && outer != null && outer.holdsNameOf(this)) {
            delay(NESTED_LEADER_WAIT).subscribe(null, null, () -> {
                if (outer.holdsNameOf(this)) {
                    lease.refuse(new LeaseHeldException("The " + lease.id + " is held by this member" + LOCAL_CAUSES));
                }
            });
        }
    }

    private boolean holdsNameOf(LeasedWork other) {
        return running != null && runtime.equals(other.runtime) && lease.id.equals(other.lease.id);
    }

    private @Nullable LeasedWork waiter() {
        return isAwaitedByEnclosing ? enclosing : null;
    }

    /** Subscribes to the body once the lease is granted. Fails with {@link LeaseLostException} if the lease ends first. */
    <T> Flux<T> guard(Publisher<T> body) {
        // Cached, so that a loss also cancels work whose caller has gone.
        Mono<Void> lost = lease.lost().doOnSuccess(none -> cancelAll()).cache();
        return lease.granted().thenMany(Flux.from(body).takeUntilOther(lost)).concatWith(Mono.defer(() -> {
            LeaseLostException loss = lease.loss();
            return loss == null ? Mono.empty() : Mono.error(loss);
        }));
    }

    /** Runs user code, at most once within {@link #guard}. How it terminates without a valid lease is no result. */
    <T> Flux<T> invoke(Function<? super Lease, ? extends Publisher<? extends T>> work) {
        Flux<T> invocation = Flux.defer(() -> Flux.from(Objects.requireNonNull(
                work.apply(lease), () -> "The work of the " + lease.id + " returned null instead of a Publisher")));
        return Flux.create(sink -> {
            WorkSubscriber<T> subscriber = new WorkSubscriber<>(sink);
            if (!enter(subscriber)) {
                return;
            }
            LeasedWork before = CURRENT.get();
            CURRENT.set(this);
            try {
                invocation.onErrorComplete(error -> isCancelled).subscribe(subscriber);
            } catch (VirtualMachineError | LinkageError error) {
                // Reactor rethrows these without a signal, which would leave the lease renewed indefinitely.
                subscriber.dispose();
                subscriber.hookOnError(
                        new IllegalStateException("The work of the " + lease.id + " threw " + error, error));
            } finally {
                CURRENT.set(before);
                exit();
                returned.tryEmitEmpty();
            }
        });
    }

    private synchronized boolean enter(Disposable subscriber) {
        hasStarted = lease.isValid();
        if (hasStarted) {
            running = subscriber;
            subscribing = Thread.currentThread();
        }
        return hasStarted;
    }

    private synchronized void exit() {
        subscribing = null;
        if (isCancelled) {
            Thread.interrupted();
        }
    }

    /** Ends the work, for which nobody waits any longer. Leaders and tasks are cancelled to stop them, so immediately. */
    void end() {
        synchronized (this) {
            lease.end();
            if (running != null) {
                lease.cancel();
            }
        }
        LeasedWork outer = enclosing;
        if (outer != null) {
            outer.setNested(this, true);
        }
        boolean isLock = lease.id.kind() == LeaseName.Kind.LOCK && lease.wait != null;
        if ((outer != null && outer.isCancelled) || (running != null && !isLock)) {
            cancel();
        } else if (running != null) {
            gracePeriod()
                    .doOnSuccess(none -> cancel())
                    .takeUntilOther(settled.asMono())
                    .subscribe();
        }
    }

    private void cancel() {
        Disposable subscriber;
        synchronized (this) {
            lease.cancel();
            isCancelled = true;
            subscriber = takeRunning();
        }
        if (subscriber != null) {
            try {
                subscriber.dispose(); // first, so that the work cannot retry what the next steps make fail
            } finally {
                interrupt();
                settleAfter(Mono.never());
            }
        }
        nested().forEach(LeasedWork::cancel);
    }

    /** After a loss, not even protected branches may go on. */
    private void cancelAll() {
        cancel();
        lease.branches.cancel();
        nested().forEach(LeasedWork::cancelAll);
    }

    private synchronized void interrupt() {
        if (subscribing != null && !subscribing.equals(Thread.currentThread())) {
            subscribing.interrupt();
        }
    }

    /** Decides the race between the work's termination and its cancellation. */
    private synchronized @Nullable Disposable takeRunning() {
        Disposable subscriber = running;
        running = null;
        return subscriber;
    }

    /** A node that cannot wait any longer leaves a claim that lasts for the grace period. */
    private void settleAfter(Mono<Void> end) {
        end.or(gracePeriod())
                .and(delay(lease.startReleaseDelay()))
                .or(runtime.aborted())
                .doOnSuccess(none -> lease.branches.cancel())
                .subscribe(null, null, settled::tryEmitEmpty);
    }

    /** After {@link #end}, completes when the work does not block its subscribing thread. */
    synchronized Mono<Void> returned() {
        return hasStarted ? returned.asMono() : Mono.empty();
    }

    /** After {@link #end}, completes when the lease may be released. */
    synchronized Mono<Void> settled() {
        return hasStarted
                ? returned()
                        .then(settled.asMono())
                        .thenMany(Flux.defer(() -> Flux.fromIterable(nested())))
                        .concatMap(LeasedWork::settled)
                        .then()
                : Mono.empty();
    }

    /** Returns whether nothing is known to run any longer, so that the lease is only kept as a precaution. */
    synchronized boolean isLingering() {
        return hasStarted && running == null && subscribing == null && lease.isFinished();
    }

    void released() {
        LeasedWork outer = enclosing;
        enclosing = null;
        if (outer != null) {
            outer.setNested(this, false);
        }
    }

    private synchronized List<LeasedWork> nested() {
        return List.copyOf(nested);
    }

    private synchronized void setNested(LeasedWork work, boolean isNested) {
        if (isNested) {
            nested.add(work);
        } else {
            nested.remove(work);
        }
    }

    /** Passes on the caller's demand, but not its cancellation. */
    private final class WorkSubscriber<T> extends BaseSubscriber<T> {

        private final FluxSink<T> sink;
        private final Context context;

        WorkSubscriber(FluxSink<T> sink) {
            this.sink = sink;
            this.context = Context.of(sink.contextView()).put(LeasedWork.class, LeasedWork.this);
        }

        @Override
        public Context currentContext() {
            return context;
        }

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            sink.onRequest(this::request);
        }

        @Override
        protected void hookOnNext(T value) {
            sink.next(value);
        }

        @Override
        protected void hookOnComplete() {
            terminate(() -> settleAfter(lease.branches.drain()), sink::complete);
        }

        /** A timeout within the work has cancelled a part of it. */
        @Override
        protected void hookOnError(Throwable error) {
            terminate(
                    () -> settleAfter(Failures.isTimeout(error) ? Mono.never() : lease.branches.drain()),
                    () -> sink.error(error));
        }

        private void terminate(Runnable settle, Runnable signal) {
            if (takeRunning() != null) {
                settle.run();
                if (lease.isValid()) {
                    signal.run();
                }
            }
        }
    }
}
