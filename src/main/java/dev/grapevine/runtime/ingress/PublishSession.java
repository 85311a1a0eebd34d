package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.topic.Priority;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.CoreSubscriber;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Scheduler;
import reactor.util.concurrent.Queues;
import reactor.util.context.Context;

/**
 * One {@code publishAll} call. It prefetches from its source and waits for admission once per batch, so no outbox
 * exceeds its high-water mark by much, whatever the size of the payloads.
 *
 * <p>The source signals on its own thread, into a buffer that the {@link SourceWindow} bounds, and is never called on
 * the event loop. Everything else runs there, except subscription and cancellation.
 */
final class PublishSession extends AdmissionController.Source implements CoreSubscriber<Bytes>, Subscription {

    private static final Logger log = LoggerFactory.getLogger(PublishSession.class);

    private static final AtomicIntegerFieldUpdater<PublishSession> SCHEDULED =
            AtomicIntegerFieldUpdater.newUpdater(PublishSession.class, "scheduled");

    private final String stream;
    private final CoreSubscriber<? super Void> actual;
    private final AdmissionController admission;
    private final Scheduler sources;
    private final BooleanSupplier feedback;
    private final SourceWindow window;
    private final Queue<Bytes> buffer =
            Queues.<Bytes>unbounded(SourceWindow.MAX_OUTSTANDING).get();
    private volatile int scheduled;
    private long reportedBytes;
    private volatile boolean wasThrottled;
    private boolean waiting;
    private @Nullable Throwable failure;
    private volatile boolean sourceDone;
    private volatile boolean terminated;
    private volatile boolean cancelled;
    private @Nullable Subscription upstream;

    private PublishSession(
            String topic,
            Priority priority,
            CoreSubscriber<? super Void> actual,
            AdmissionController admission,
            Scheduler sources,
            BooleanSupplier feedback) {
        super(priority);
        this.stream = stream(topic, priority);
        this.actual = actual;
        this.admission = admission;
        this.sources = sources;
        this.feedback = feedback;
        this.window = new SourceWindow(
                SourceWindow.MAX_PAYLOADS, () -> admission.isOverBudget(wasThrottled), this::requestUpstream);
    }

    /**
     * Returns a call that runs a session for each subscriber.
     *
     * @param sources runs the requests and cancellations that originate on the event loop
     * @param feedback see {@link PublishIngress#publishAll}
     */
    static Mono<Void> create(
            String topic,
            Priority priority,
            Flux<Bytes> payloads,
            AdmissionController admission,
            Scheduler sources,
            BooleanSupplier feedback) {
        return new Mono<>() {
            @Override
            public void subscribe(CoreSubscriber<? super Void> actual) {
                payloads.subscribe(new PublishSession(topic, priority, actual, admission, sources, feedback));
            }
        };
    }

    @Override
    PublishFlow flow() {
        return new PublishFlow(stream, true, feedback.getAsBoolean());
    }

    @Override
    boolean isLarge() {
        return isLarge(buffer.peek());
    }

    @Override
    void onThrottled() {
        reportBuffered(0);
        wasThrottled = true;
        reportBuffered(window.bufferedBytes());
    }

    @Override
    public Context currentContext() {
        return actual.currentContext();
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        if (Operators.validate(upstream, subscription)) {
            upstream = subscription;
            actual.onSubscribe(this);
            onEventLoop(this::start);
        }
    }

    private void start() {
        if (!cancelled) {
            admission.register(this);
            replenish();
            advance();
        }
    }

    private void replenish() {
        scheduled = 1; // the advance() that follows sees a source that emits immediately, without another task
        if (window.needsMore()) {
            try {
                sources.schedule(window::replenish);
            } catch (RejectedExecutionException e) {
                // No thread is available, and without more payloads the call would never end.
                detach();
                fail(e);
            }
        }
        scheduled = 0;
    }

    private void requestUpstream(int count) {
        if (!terminated && !cancelled && upstream != null) {
            upstream.request(count);
        }
    }

    @Override
    public void onNext(Bytes payload) {
        window.onReceived(HeaderedBytes.size(payload));
        buffer.offer(payload);
        // Orders the lazy writes above before the reads below. Otherwise the event loop could miss the payload while
        // this thread still sees its task as scheduled.
        VarHandle.fullFence();
        if (window.isLow()) {
            window.replenish();
        }
        scheduleAdvance();
    }

    @Override
    public void onError(Throwable error) {
        failure = error;
        onComplete();
    }

    @Override
    public void onComplete() {
        sourceDone = true;
        scheduleAdvance();
    }

    private void scheduleAdvance() {
        if (scheduled == 0 && SCHEDULED.compareAndSet(this, 0, 1)) {
            // Payloads that arrive before the task runs join the same batch.
            onEventLoop(() -> {
                scheduled = 0;
                advance();
            });
        }
    }

    /** Waits for admission if a payload is buffered, or finishes if the source is done. */
    private void advance() {
        if (terminated || cancelled) {
            return;
        }
        reportBuffered(window.bufferedBytes());
        if (waiting) {
            return;
        }
        boolean done = sourceDone; // read first: the buffer then holds everything emitted before the terminal signal
        // Not isEmpty(): during an offer, the buffer is not empty but has nothing to poll yet.
        if (buffer.peek() != null) {
            waiting = true;
            admission.await(this);
        } else if (done) {
            terminated = true;
            detach();
            admission.afterFlush(this::signalTermination);
        }
    }

    @Override
    List<Bytes> takeBatch(long credit) {
        waiting = false;
        List<Bytes> batch = new ArrayList<>();
        if (terminated || cancelled) {
            return batch;
        }
        long creditLeft = credit;
        long bytes = 0;
        boolean isLarge = isLarge();
        Bytes next = buffer.peek();
        while (next != null
                && creditLeft > 0
                && isLarge(next) == isLarge
                && batch.size() < BATCH_MESSAGES
                && (batch.isEmpty() || bytes + HeaderedBytes.size(next) <= BATCH_BYTES)) {
            buffer.poll();
            bytes += HeaderedBytes.size(next);
            creditLeft -= Demand.cost(next);
            batch.add(next);
            next = buffer.peek();
        }
        window.onTaken(batch.size(), bytes);
        reportBuffered(window.bufferedBytes());
        return batch;
    }

    @Override
    void onBatchDone(@Nullable String refusal) {
        if (refusal == null) {
            replenish();
            advance();
        } else {
            detach();
            fail(new IllegalStateException(refusal));
        }
    }

    /** Updates this call's share of the budget of all {@code publishAll} calls. */
    private void reportBuffered(long bytes) {
        admission.addBufferedBytes(bytes - reportedBytes, wasThrottled);
        reportedBytes = bytes;
    }

    private void detach() {
        reportBuffered(0);
        admission.unregister(this);
        if (waiting) {
            admission.remove(this);
        }
    }

    private void signalTermination() {
        if (failure != null) {
            actual.onError(failure);
        } else {
            actual.onComplete();
        }
    }

    /** Cancels the source and fails the call. */
    @Override
    void fail(Throwable error) {
        if (!cancelled && !terminated) {
            terminated = true;
            try {
                cancelUpstream();
            } finally {
                actual.onError(error);
            }
        }
    }

    /** Cancels off the event loop, because the source's cleanup may be slow or may throw. */
    private void cancelUpstream() {
        Subscription source = upstream;
        if (source == null) {
            return;
        }
        if (!admission.isOnEventLoop()) {
            source.cancel();
            return;
        }
        try {
            sources.schedule(source::cancel);
        } catch (RejectedExecutionException e) {
            log.warn("Failed to cancel the source of a publishAll call to '{}'", StreamName.topic(stream), e);
        }
    }

    /** Runs a task on the event loop, or fails the call if the node has stopped. */
    private void onEventLoop(Runnable task) {
        try {
            admission.eventLoop().schedule(task);
        } catch (RejectedExecutionException e) {
            fail(StoppedErrors.create());
        }
    }

    @Override
    public void request(long n) {
        if (n <= 0) { // valid demand needs no action: a Mono<Void> emits nothing
            onEventLoop(() -> {
                detach();
                fail(Exceptions.nullOrNegativeRequestException(n));
            });
        }
    }

    @Override
    public void cancel() {
        if (terminated || cancelled) {
            return;
        }
        cancelled = true;
        if (upstream != null) {
            upstream.cancel(); // on the thread that the caller chose for cancelling
        }
        onEventLoop(() -> {
            buffer.clear();
            detach();
        });
    }
}
