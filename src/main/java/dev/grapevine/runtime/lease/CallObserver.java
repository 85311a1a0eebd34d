package dev.grapevine.runtime.lease;

import dev.grapevine.runtime.support.CallerInspector;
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
 * call goes on without occupying a scheduler. The context holds the work's tracker under this class.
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
    private final Context context;
    private final SubtaskTracker tracker;
    private final boolean isSingle;
    private final AtomicLong demand = new AtomicLong();
    private Subscription upstream = Operators.emptySubscription();
    private volatile boolean isEmitting;

    /** Guarded by the tracker. */
    boolean isAbandoned;

    private CallObserver(Publisher<?> call, CoreSubscriber<? super T> actual, SubtaskTracker tracker) {
        Context downstream = actual.currentContext();
        this.actual = actual;
        this.context = downstream.hasKey(CallObserver.class) ? downstream : downstream.put(CallObserver.class, tracker);
        this.tracker = tracker;
        this.isSingle = call instanceof Mono;
    }

    /** Other operators are left as they are, and so are subscriptions outside of leased work. */
    static void install() {
        Hooks.onEachOperator(
                CallObserver.class.getName(),
                Operators.<Object>liftPublisher(
                        source -> CALLS.contains(source.getClass().getName()), CallObserver::observeCall));
        Hooks.onLastOperator(
                CallObserver.class.getName(),
                Operators.<Object>liftPublisher(
                        chain -> SubtaskTracker.ofThread() != null, CallObserver::observeChain));
    }

    private static CoreSubscriber<Object> observeCall(Publisher<?> call, CoreSubscriber<Object> actual) {
        SubtaskTracker tracker = actual.currentContext().getOrDefault(CallObserver.class, null);
        return tracker == null ? actual : new CallObserver<>(call, actual, tracker);
    }

    /** Observes a chain on which the work calls {@code block()} or {@code toFuture()}, and gives it the context that it lacks. */
    private static CoreSubscriber<Object> observeChain(Publisher<?> chain, CoreSubscriber<Object> actual) {
        SubtaskTracker tracker = SubtaskTracker.ofThread();
        return tracker != null
                        && !actual.currentContext().hasKey(CallObserver.class)
                        && CallerInspector.isAwaited(actual)
                ? new CallObserver<>(chain, actual, tracker)
                : actual;
    }

    /** An operator like {@code next} cancels while this emits, because it has what it wants. That abandons nothing. */
    boolean isAwaited() {
        return !isEmitting && demand.get() > 0;
    }

    /** An operator like {@code merge} passes a cancellation on only after it has emitted, which may end the work. */
    boolean isCancelledDownstream() {
        return CallerInspector.operators(actual)
                .takeWhile(operator -> !(operator instanceof CallObserver))
                .anyMatch(operator -> Scannable.from(operator).scanOrDefault(Attr.CANCELLED, false));
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        upstream = subscription;
        tracker.callBegan(this);
        actual.onSubscribe(this);
    }

    @Override
    public void onNext(T value) {
        if (isSingle) {
            tracker.callEnded(this);
        }
        demand.decrementAndGet();
        isEmitting = true;
        actual.onNext(value);
        isEmitting = false;
    }

    @Override
    public void onError(Throwable error) {
        tracker.callEnded(this);
        actual.onError(error);
    }

    @Override
    public void onComplete() {
        tracker.callEnded(this);
        actual.onComplete();
    }

    @Override
    public void request(long count) {
        demand.accumulateAndGet(count, Operators::addCap);
        upstream.request(count);
    }

    @Override
    public void cancel() {
        tracker.callCancelled(this);
        upstream.cancel();
    }

    @Override
    public Context currentContext() {
        return context;
    }

    @Override
    @SuppressWarnings("rawtypes") // as declared by Reactor
    public @Nullable Object scanUnsafe(Attr key) {
        return Attr.ACTUAL.equals(key) ? actual : Attr.PARENT.equals(key) ? upstream : null;
    }
}
