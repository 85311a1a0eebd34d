package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.observe.TraceSpan;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.jobs.JobTag;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.queue.NonRetryableException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** Runs a handler for one call, subscribes to its result, and passes the signals to the core. */
final class Invocation implements CoreSubscriber<Object>, Runnable {

    private static final Logger log = LoggerFactory.getLogger(Invocation.class);
    private static final ThreadLocal<CallMessage.@Nullable Call> CURRENT = new ThreadLocal<>();

    /** Distinguishes a failure of the codec from the same exception in a handler. */
    static final class UndecodableJobException extends CompletionException {
        private static final long serialVersionUID = 1L;

        UndecodableJobException(IllegalArgumentException cause) {
            super(cause);
        }
    }

    final LocalHandlers.Registration registration;

    private final CallContext context;
    private final CallEvent.Execute execute;

    /** Whether the thread belongs to the node, which may therefore interrupt it. */
    private final boolean ownsThread;

    /** The replies of a stream that the handler may still emit. */
    private final AtomicInteger credit = new AtomicInteger();

    private final AtomicBoolean hasEnded = new AtomicBoolean();

    private final AtomicReference<@Nullable Subscription> upstream = new AtomicReference<>();

    /** The demand that the handler's publisher has not received yet. */
    private final AtomicLong unrequested = new AtomicLong();

    /** The threads that are in the handler's code: subscribing to it, or requesting from it. Guarded by this object. */
    private final List<Thread> invokers = new ArrayList<>(1);

    private volatile TraceSpan span = TraceSpan.NONE;
    private volatile boolean isAborted;
    private boolean isMono;

    /** Whether the invocation counts towards its handler's concurrency. Guarded by the {@link ConcurrencyLimiter}. */
    boolean hasSlot;

    Invocation(
            CallContext context,
            LocalHandlers.Registration registration,
            CallEvent.Execute execute,
            boolean ownsThread) {
        this.context = context;
        this.registration = registration;
        this.execute = execute;
        this.ownsThread = ownsThread;
    }

    /** Returns the call whose handler is subscribing, or null if it is no handler. */
    static CallMessage.@Nullable Call current(ContextView subscriber) {
        return subscriber.getOrDefault(Invocation.class, CURRENT.get());
    }

    @Override
    public void run() {
        if (!enter()) {
            return;
        }
        try {
            span = registration.spans.apply(execute);
            invoke();
        } catch (Throwable error) {
            onError(error);
        } finally {
            exit();
        }
    }

    private void invoke() {
        TraceSpan.Scope scope = span.open();
        try {
            Publisher<?> result = Objects.requireNonNull(
                    registration.handler.apply(execute, () -> isAborted), "The handler returned null");
            isMono = result instanceof Mono;
            if (execute.call().isStream()) {
                credit.addAndGet(execute.call().demand());
                request(execute.call().demand());
            } else {
                request(registration.encoder == null ? Long.MAX_VALUE : 1);
            }
            if (!isAborted) {
                result.subscribe(this);
            }
        } catch (Throwable error) { // even an Error must end the call
            onError(error);
        } finally {
            scope.close();
        }
    }

    private synchronized boolean enter() {
        if (!isAborted) {
            invokers.add(Thread.currentThread());
            CURRENT.set(execute.call());
        }
        return !isAborted;
    }

    private void exit() {
        CURRENT.set(null);
        boolean wasAborted;
        synchronized (this) {
            invokers.remove(Thread.currentThread());
            wasAborted = isAborted && invokers.isEmpty();
        }
        if (ownsThread) {
            Thread.interrupted(); // the next task on this thread is not meant
        }
        if (wasAborted) {
            end(Status.ABANDONED, Bytes.EMPTY);
        }
    }

    /** Requests more replies. A synchronous publisher produces them on this thread, and may block it. */
    void demand(int replies) {
        if (!enter()) {
            return;
        }
        try (TraceSpan.Scope ignored = span.open()) {
            credit.addAndGet(replies);
            request(replies);
        } catch (Throwable error) {
            onError(error);
        } finally {
            exit();
        }
    }

    private void request(long replies) {
        unrequested.addAndGet(replies);
        Subscription subscription = upstream.get();
        long demand = subscription == null ? 0 : unrequested.getAndSet(0);
        if (subscription != null && demand > 0) {
            subscription.request(demand);
        }
    }

    private void cancel() {
        Subscription subscription = upstream.getAndSet(Operators.cancelledSubscription());
        if (subscription != null) {
            subscription.cancel();
        }
    }

    /** Returns a prefetched job to its sender, unless it has started. */
    void recall() {
        if (registration.limiter.withdraw(this)) {
            end(Status.BUSY, Bytes.EMPTY);
        }
    }

    /** Cancels the handler. One that blocks its thread still counts towards the concurrency until it returns. */
    void abort() {
        boolean isInvoking = markAborted();
        try {
            cancel();
        } finally {
            if (!isInvoking) {
                end(Status.ABANDONED, Bytes.EMPTY);
            }
        }
    }

    private synchronized boolean markAborted() {
        isAborted = true;
        return !invokers.isEmpty();
    }

    /** Cancels the handler and interrupts the threads that it blocks. */
    void interrupt() {
        synchronized (this) { // first, because a cancel hook may wait for a blocked handler
            isAborted = true;
            if (ownsThread) {
                invokers.forEach(Thread::interrupt);
            }
        }
        abort();
    }

    @Override
    public Context currentContext() {
        return span.addTo(Context.of(Invocation.class, execute.call()));
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        if (upstream.compareAndSet(null, subscription)) {
            request(0);
        } else {
            subscription.cancel();
        }
    }

    @Override
    public void onNext(Object value) {
        if (isAborted) { // a cancelled source must not go on with its next element
            cancel();
            return;
        }
        Function<Object, Bytes> encoder = registration.encoder;
        if (encoder == null || hasEnded.get()) {
            return;
        }
        try {
            reply(encoder.apply(value));
        } catch (Throwable error) {
            cancel();
            onError(error);
        }
    }

    private void reply(Bytes payload) {
        if (!execute.call().isStream()) {
            if (!isMono) {
                cancel();
            }
            end(Status.LAST, payload);
        } else if (credit.getAndDecrement() > 0) {
            context.gateway().send(new CallCommand.Emit(execute.execution(), Status.VALUE, payload));
        } else {
            throw new IllegalStateException("The handler emitted more replies than were requested");
        }
    }

    @Override
    public void onComplete() {
        end(Status.COMPLETED, Bytes.EMPTY);
    }

    @Override
    public void onError(Throwable thrown) {
        Throwable error = CallErrors.unwrap(thrown);
        if (isAborted) {
            log.debug("The handler of {} failed after it was cancelled", registration.name, error);
            return;
        }
        span.fail(error);
        Status status = thrown instanceof UndecodableJobException
                ? Status.UNDECODABLE
                : error instanceof NonRetryableException ? Status.FAILED_PERMANENTLY : Status.FAILED;
        boolean isStored = JobTag.of(execute.call()) != null; // its dead letter outlives this member's log
        end(status, Bytes.utf8(isStored ? CallErrors.describeWithCause(error) : CallErrors.describe(error)));
        long failures = registration.failures.occurred(context.now(), error);
        if (failures > 0) {
            log.warn(
                    "{}: the handler of {} failed (failures so far: {})",
                    context.node().get(),
                    LogSanitizer.sanitize(registration.name.toString()),
                    failures,
                    error);
        } else {
            log.debug("The handler of {} failed", registration.name, error);
        }
    }

    private void end(Status status, Bytes payload) {
        if (hasEnded.compareAndSet(false, true)) {
            if (status == Status.ABANDONED) {
                span.cancel();
            } else {
                span.succeed(); // unless it has failed
            }
            registration.ended(execute.execution(), this);
            context.gateway().send(new CallCommand.Emit(execute.execution(), status, payload));
        }
    }
}
