package dev.grapevine.runtime.ingress;

import dev.grapevine.runtime.support.InFlightCalls;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * A {@code putAll} or {@code removeAll} call. It passes each write to the {@link WriteQueue} on the source's thread, and
 * requests more as batches complete. Its writes count as in flight like single ones; while many are, each session keeps only one.
 *
 * <p>An error of the source ends the call after the earlier writes have completed. A failed write ends it immediately.
 *
 * <p>A session requests one entry at a time above a quarter of the node's limit of writes in flight.
 */
final class WriteSession extends WriteBatch.Caller {

    /** The maximum writes in flight: enough batches for the source, the event loop and the disk to work at the same time. */
    static final int MAX_WRITES = 4 * WriteBatch.MAX_WRITES;

    private final MonoSink<Void> sink;
    private final InFlightCalls inFlight;
    private final Predicate<PendingWrite> buffer;
    private final Supplier<WriteQueue> queue;
    private final Source source = new Source();
    private final SourceWindow window;

    /** The writes in flight, plus one until the source has terminated. */
    private final AtomicInteger unfinished = new AtomicInteger(1);

    /** The batches that a cancellation must reach. */
    private final Queue<WriteBatch> batches = new ConcurrentLinkedQueue<>();

    private volatile @Nullable Throwable sourceError;

    private WriteSession(
            MonoSink<Void> sink, InFlightCalls inFlight, Predicate<PendingWrite> buffer, Supplier<WriteQueue> queue) {
        this.sink = sink;
        this.inFlight = inFlight;
        this.buffer = buffer;
        this.queue = queue;
        this.window = new SourceWindow(MAX_WRITES, inFlight::isBusy, source::request);
    }

    /**
     * Returns a call that subscribes to the writes.
     *
     * @param stop fails when the node stops, which no write would notice while the source is idle
     * @param buffer takes a write, which completes it, and returns true if the node is not bound yet
     * @param queue supplies the queue for a write that was not buffered, or throws if the node has stopped
     */
    static Mono<Void> create(
            Flux<PendingWrite> writes,
            Mono<Void> stop,
            InFlightCalls inFlight,
            Predicate<PendingWrite> buffer,
            Supplier<WriteQueue> queue) {
        return Mono.defer(() -> {
            AtomicBoolean hasSourceEnded = new AtomicBoolean();
            Mono<Void> call = Mono.create(sink -> {
                WriteSession session = new WriteSession(sink, inFlight, buffer, queue);
                sink.onCancel(session::cancel);
                writes.doOnTerminate(() -> hasSourceEnded.set(true))
                        .contextWrite(sink.contextView())
                        .subscribe(session.source);
            });
            // Once the source has ended, its last writes decide the outcome.
            return Mono.firstWithSignal(stop.onErrorResume(error -> hasSourceEnded.get(), error -> Mono.never()), call);
        });
    }

    private void cancel() {
        isCancelled = true;
        source.cancel();
        batches.forEach(WriteBatch::endIfAbandoned);
    }

    @Override
    void onDone(List<PendingWrite> writes, @Nullable Throwable error) {
        long bytes = 0;
        for (PendingWrite write : writes) {
            bytes += write.length();
        }
        inFlight.release(writes.size(), bytes);
        batches.removeIf(WriteBatch::isDisposed);
        if (error != null) {
            fail(error);
            return;
        }
        try {
            writes.forEach(PendingWrite::throwIfFailed);
            window.onTaken(writes.size(), bytes);
            finish(writes.size());
            window.replenish();
        } catch (
                Throwable thrown) { // also those that Reactor rethrows from the source as fatal, or the call would hang
            fail(thrown);
        }
    }

    private void finish(int count) {
        if (unfinished.addAndGet(-count) == 0 && !isCancelled) {
            Throwable error = sourceError;
            if (error == null) {
                sink.success();
            } else {
                sink.error(error);
            }
        }
    }

    private void fail(Throwable error) {
        synchronized (this) { // batches complete on several threads
            if (isCancelled) {
                return;
            }
            isCancelled = true;
        }
        cancel();
        sink.error(error);
    }

    private final class Source extends BaseSubscriber<PendingWrite> {

        private @Nullable WriteBatch last;

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            window.replenish();
        }

        /** An exception cancels the source and counts as its error. */
        @Override
        protected void hookOnNext(PendingWrite write) {
            if (isDisposed()) {
                return; // a cancelled source may still emit, but nothing is written after a failure
            }
            window.onReceived(write.length());
            if (buffer.test(write)) {
                write.throwIfFailed();
                window.onTaken(1, write.length());
            } else {
                enqueue(queue.get(), write);
            }
            if (window.isLow()) {
                window.replenish();
            }
        }

        @SuppressWarnings("ReferenceEquality") // batches are compared by identity
        private void enqueue(WriteQueue writes, PendingWrite write) {
            inFlight.acquire(write.length());
            unfinished.incrementAndGet();
            WriteBatch batch = writes.enqueue(write, true, WriteSession.this);
            if (batch != last) {
                last = batch;
                batches.add(batch);
                batch.endIfAbandoned(); // a concurrent cancellation may have missed it
            }
        }

        @Override
        protected void hookOnComplete() {
            finish(1);
        }

        @Override
        protected void hookOnError(Throwable error) {
            sourceError = error;
            finish(1);
        }
    }
}
