package dev.grapevine.spring.web;

import dev.grapevine.spring.web.StreamEvent.Kind;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.FluxSink;
import reactor.core.scheduler.Scheduler;

/**
 * Emits the events of one client within its demand. It has no queue: a client that does not read merely falls behind
 * in the shared buffer. Everything but {@link #wake} runs on the client's worker.
 */
final class TopicClient<T, R> {

    /** The messages that a client handles before it lets others use the thread. */
    private static final int SLICE = 256;

    private final TopicFeed<T> feed;
    private final ReplayReader<T> reader;
    private final Function<T, @Nullable R> select;
    private final FluxSink<StreamEvent<R>> sink;
    private final Scheduler scheduler;
    private final Scheduler.Worker worker;
    private final StreamCounts counts;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private boolean isHeartbeatDue = true;
    private boolean hasEmitted;

    TopicClient(
            TopicFeed<T> feed,
            ReplayReader<T> reader,
            Function<T, @Nullable R> select,
            FluxSink<StreamEvent<R>> sink,
            Scheduler scheduler,
            StreamCounts counts) {
        this.feed = feed;
        this.reader = reader;
        this.select = select;
        this.sink = sink;
        this.scheduler = scheduler;
        this.worker = scheduler.createWorker();
        this.counts = counts;
    }

    void start(Duration heartbeat) {
        feed.attach(this);
        worker.schedulePeriodically(
                () -> {
                    isHeartbeatDue = true;
                    wake();
                },
                heartbeat.toMillis(),
                heartbeat.toMillis(),
                TimeUnit.MILLISECONDS);
        // A little later, since the worker's timer and the wall clock may disagree.
        worker.schedule(this::wake, ReplayReader.DISCOVERY_MILLIS + 10, TimeUnit.MILLISECONDS);
        sink.onDispose(() -> {
            feed.detach(this);
            worker.dispose();
        });
        sink.onRequest(demand -> wake());
        wake();
    }

    void wake() {
        if (!isScheduled.get()
                && (sink.requestedFromDownstream() > 0 || feed.isClosed())
                && isScheduled.compareAndSet(false, true)) {
            try {
                worker.schedule(this::drain);
            } catch (RejectedExecutionException disposed) {
                sink.complete();
            }
        }
    }

    private void drain() {
        isScheduled.set(false);
        long now = scheduler.now(TimeUnit.MILLISECONDS);
        if (feed.isClosed()) {
            finish(now);
            return;
        }
        for (int i = 0; i < SLICE; i++) {
            if (sink.requestedFromDownstream() == 0 || sink.isCancelled() || !step(now)) {
                return;
            }
        }
        wake();
    }

    /** Emits at most one event, and returns whether there may be more. */
    private boolean step(long now) {
        ReplayBuffer.Entry<T> entry = feed.peek(reader, now);
        ResetReason reset = reader.takeReset();
        isHeartbeatDue |= reader.takeSkippedHistory();
        if (reset != null) { // first, because the cursor has already passed its cause
            counts.reset(reset);
            emit(Kind.RESET, null);
        } else if (isHeartbeatDue) {
            isHeartbeatDue = false;
            emit(Kind.HEARTBEAT, null);
        } else if (entry != null) {
            reader.advance(entry);
            deliver(Objects.requireNonNull(entry.value()));
        } else {
            return false;
        }
        return true;
    }

    /** A failure must not end the stream, because the client would resume at the same message. */
    private void deliver(T value) {
        R selected;
        try {
            selected = select.apply(value);
        } catch (RuntimeException error) {
            counts.failed(error);
            reader.reset(ResetReason.GAP);
            return;
        }
        if (selected != null) {
            emit(Kind.MESSAGE, selected);
        }
    }

    private void emit(Kind kind, @Nullable R value) {

        hasEmitted = true;
        sink.next(new StreamEvent<>(kind, reader.cursor().encode(feed.scope()), value));
    }

    private void finish(long now) {
        Throwable failure = feed.failure();
        if (failure != null) {
            sink.error(failure);
            return;
        }
        // The next instance may have joined since the last heartbeat, and needs a cursor that says so.
        if (hasEmitted
                && sink.requestedFromDownstream() > 0
                && feed.peek(reader, now) == null
                && reader.takeReset() == null) {
            emit(Kind.HEARTBEAT, null);
        }
        sink.complete();
    }
}
