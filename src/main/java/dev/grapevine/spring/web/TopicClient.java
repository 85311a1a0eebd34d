package dev.grapevine.spring.web;

import dev.grapevine.spring.web.StreamEvent.Kind;
import java.time.Duration;
import java.util.Set;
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

    /** The least time between two resets for gaps, since each makes a page reload its state. */
    private static final long GAP_RESET_MILLIS = 5_000;

    /**
     * What a client asks for.
     *
     * @param keys null for all messages
     * @param cursor null or empty for a new client
     * @param recent how many of the latest messages a new client receives first
     * @param select converts a value, or drops it by returning null
     */
    record Query<T, R>(
            @Nullable Set<String> keys, @Nullable String cursor, int recent, Function<T, @Nullable R> select) {

        boolean isNew() {
            return cursor == null || cursor.isEmpty();
        }
    }

    private final int serial;
    private final TopicFeed<T> feed;
    private final Query<T, R> query;
    private final FluxSink<StreamEvent<R>> sink;
    private final Scheduler.Worker worker;
    private final StreamCounts counts;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    /** Null until the feed has its history, before which "now" has no position. */
    private @Nullable ReplayReader<T> reader;
    /** The recent messages that have yet to be found. */
    private int recent;

    private boolean isHeartbeatDue = true;
    private boolean hasEmitted;
    private boolean isResuming;
    private boolean holdsGapResets;
    /** Whether a message was filtered out since the last event. */
    private boolean hasFiltered;

    TopicClient(
            TopicFeed<T> feed,
            Query<T, R> query,
            FluxSink<StreamEvent<R>> sink,
            Scheduler scheduler,
            StreamCounts counts) {
        this.serial = feed.nextClientSerial();
        this.feed = feed;
        this.query = query;
        this.recent = query.isNew() ? query.recent() : 0;
        this.isResuming = !query.isNew();
        this.sink = sink;
        this.worker = scheduler.createWorker();
        this.counts = counts;
    }

    /** Not the identity hash, so that a simulation wakes the clients in the same order in every run. */
    @Override
    public int hashCode() {
        return serial;
    }

    Query<T, R> query() {
        return query;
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
        ReplayReader<T> reader = feed.isClosed() ? this.reader : open();
        long now = feed.now();
        if (feed.isClosed()) {
            finish(reader, now);
        } else if (reader != null) {
            for (int i = 0; i < SLICE; i++) {
                if (sink.requestedFromDownstream() == 0 || sink.isCancelled() || !step(reader, now)) {
                    return;
                }
            }
            wake();
        }
    }

    private @Nullable ReplayReader<T> open() {
        if (reader == null) {
            reader = feed.reader(this);
            if (reader != null && !query.isNew()) {
                // A little later, since the worker's timer and the wall clock may disagree.
                schedule(this::wake, ReplayReader.DISCOVERY_MILLIS + 10);
            }
        }
        return reader;
    }

    private void schedule(Runnable task, long delayMillis) {
        try {
            worker.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException disposed) {
            sink.complete();
        }
    }

    /** Emits at most one event, and returns whether there may be more. */
    private boolean step(ReplayReader<T> reader, long now) {
        if (recent > 0) {
            findRecent(reader);
            return true;
        }
        ReplayBuffer.Entry<T> entry = feed.peek(reader, now);
        if (feed.isClosed()) {
            return false; // the buffer may just have been emptied, but another instance still has the messages
        }
        ResetReason reset = takeReset(reader);
        if (reset != null) { // first, because the cursor has already passed its cause
            counts.reset(reset);
            emit(reader, Kind.RESET, null);
        } else if (isHeartbeatDue) {
            isHeartbeatDue = false;
            emit(reader, Kind.HEARTBEAT, null);
        } else if (entry != null) {
            reader.advance(entry);
            deliver(reader, entry);
        } else if (isResuming && hasFiltered) {
            // A proxy may end every connection before the next heartbeat, and the cursor would never advance.
            isResuming = false;
            emit(reader, Kind.HEARTBEAT, null);
        } else {
            isResuming = false;
            return false;
        }
        return true;
    }

    /** Reports a gap at once, and those that closely follow it with one later reset. */
    private @Nullable ResetReason takeReset(ReplayReader<T> reader) {
        if (holdsGapResets) {
            reader.holdGapReset();
        }
        ResetReason reset = reader.takeReset();
        if (reset == ResetReason.GAP) {
            holdsGapResets = true;
            schedule(
                    () -> {
                        holdsGapResets = false;
                        reader.releaseReset();
                        wake();
                    },
                    GAP_RESET_MILLIS);
        }
        return reset;
    }

    /** Looks one entry further back. It stops at a gap or a failure, so that a new client does not start with a reset. */
    private void findRecent(ReplayReader<T> reader) {
        ReplayBuffer.Entry<T> entry = feed.previous(reader);
        try {
            if (entry == null || entry.isGap()) {
                recent = 0;
            } else if (select(entry) != null) {
                reader.rewind(entry);
                recent--;
            }
        } catch (Throwable error) {
            counts.failed(error);
            recent = 0;
        }
    }

    /** A failure must not end the stream, because the client would resume at the same message. */
    private void deliver(ReplayReader<T> reader, ReplayBuffer.Entry<T> entry) {
        R selected;
        try {
            selected = select(entry);
        } catch (Throwable error) { // also a LinkageError, or a checked exception of Kotlin
            counts.failed(error);
            reader.reset(ResetReason.GAP);
            return;
        }
        if (selected != null) {
            emit(reader, Kind.MESSAGE, selected);
        } else {
            hasFiltered = true;
        }
    }

    private @Nullable R select(ReplayBuffer.Entry<T> entry) {
        return query.select().apply(feed.valueOf(entry));
    }

    private void emit(ReplayReader<T> reader, Kind kind, @Nullable R value) {
        hasEmitted = true;
        hasFiltered = false;
        sink.next(new StreamEvent<>(kind, reader.cursor().encode(feed.scope()), value));
    }

    private void finish(@Nullable ReplayReader<T> reader, long now) {
        Throwable failure = feed.failure();
        if (failure != null) {
            sink.error(failure);
            return;
        }
        // The next instance may have joined since the last heartbeat, and needs a cursor that says so.
        if (reader != null
                && hasEmitted
                && sink.requestedFromDownstream() > 0
                && feed.peek(reader, now) == null
                && reader.takeReset() == null) {
            emit(reader, Kind.HEARTBEAT, null);
        }
        sink.complete();
    }
}
