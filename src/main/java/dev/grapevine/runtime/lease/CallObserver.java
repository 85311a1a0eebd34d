package dev.grapevine.runtime.lease;

import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Reports a transaction, a future or a remote call that the work's own operators cancel while they wait for it. Such a
 * call goes on without occupying a scheduler.
 */
final class CallObserver<T> implements CoreSubscriber<T>, Subscription, Scannable {

    /** Spring's reactive transactions and data clients are built on these, and so are WebClient and Kotlin's coroutines. */
    private static final Set<String> CALLS = Set.of(
            "reactor.core.publisher.FluxUsingWhen",
            "reactor.core.publisher.MonoUsingWhen",
            "reactor.core.publisher.MonoCreate",
            "reactor.core.publisher.MonoCompletionStage",
            "reactor.core.publisher.MonoFromPublisher");

    private final CoreSubscriber<? super T> actual;
    private final SubtaskTracker tracker;
    private final boolean isSingle;
    private final AtomicLong demand = new AtomicLong();
    private Subscription upstream = Operators.emptySubscription();
    private volatile boolean isEmitting;
    private boolean isDone;
    private boolean isAbandoned;

    private CallObserver(CoreSubscriber<? super T> actual, SubtaskTracker tracker, boolean isSingle) {
        this.actual = actual;
        this.tracker = tracker;
        this.isSingle = isSingle;
    }

    /** Other operators are left as they are, and so are subscriptions outside of leased work. */
    static void install() {
        Hooks.onEachOperator(
                CallObserver.class.getName(),
                Operators.<Object>liftPublisher(
                        source -> CALLS.contains(source.getClass().getName()), CallObserver::observe));
    }

    private static CoreSubscriber<Object> observe(Publisher<?> call, CoreSubscriber<Object> actual) {
        SubtaskTracker tracker = actual.currentContext().getOrDefault(SubtaskTracker.class, null);
        return tracker == null ? actual : new CallObserver<>(actual, tracker, call instanceof Mono);
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        upstream = subscription;
        actual.onSubscribe(this);
    }

    @Override
    public void onNext(T value) {
        if (isSingle) {
            end();
        }
        demand.decrementAndGet();
        isEmitting = true;
        actual.onNext(value);
        isEmitting = false;
    }

    @Override
    public void onError(Throwable error) {
        end();
        actual.onError(error);
    }

    @Override
    public void onComplete() {
        end();
        actual.onComplete();
    }

    /** A commit that was in flight still signals its end. Other cancelled calls do not. */
    private void end() {
        boolean wasAbandoned;
        synchronized (this) {
            wasAbandoned = isAbandoned && !isDone;
            isDone = true;
        }
        if (wasAbandoned) {
            tracker.addAbandonedCalls(-1);
        }
    }

    @Override
    public void request(long count) {
        demand.accumulateAndGet(count, Operators::addCap);
        upstream.request(count);
    }

    /** An operator like {@code next} cancels because it has what it wants, which abandons nothing. */
    @Override
    public void cancel() {
        synchronized (this) {
            if (!isDone && !isAbandoned && !isEmitting && demand.get() > 0) {
                isAbandoned = true;
                tracker.addAbandonedCalls(1);
            }
        }
        upstream.cancel();
    }

    @Override
    public Context currentContext() {
        return actual.currentContext();
    }

    @Override
    @SuppressWarnings("rawtypes") // as declared by Reactor
    public @Nullable Object scanUnsafe(Attr key) {
        return Attr.ACTUAL.equals(key) ? actual : Attr.PARENT.equals(key) ? upstream : null;
    }
}
