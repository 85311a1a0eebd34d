package dev.grapevine.runtime.link;

import dev.grapevine.protocol.frame.Frame;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Operators;

/**
 * The send queue of one lane of one link, exposed as a publisher of frame batches. The frames that are queued when the
 * transport requests are sent as one batch (natural batching), so an idle link adds no latency and a busy one sends
 * full batches.
 *
 * <p>Bounded by bytes. At the limit, the control lane drops the oldest frames, because recent updates matter more. The
 * other lanes drop the new frame, because earlier data is needed first. The caller counts the drops, and the protocols
 * repair them.
 *
 * <p>Confined to the event loop, on which the transport also requests and cancels.
 */
public final class Outbox extends Flux<List<Frame>> implements Subscription {

    /**
     * A frame and its size, computed once for all the outboxes that it is added to.
     *
     * @param frame the frame
     * @param size its size in bytes
     */
    record SizedFrame(Frame frame, int size) {
        static SizedFrame of(Frame frame) {
            return new SizedFrame(frame, frame.size());
        }
    }

    /** The size in bytes at which an outbox counts as full and applies backpressure to publishers. */
    public static final long HIGH_WATER = 512 << 10;

    private final int maxBatchBytes;
    private final long maxBytes;
    private final boolean dropOldest;
    private final Runnable onDrained;
    private final ArrayDeque<SizedFrame> queue = new ArrayDeque<>();
    private long bytes;
    private long requested;
    private boolean full;
    private long fullSince;
    private boolean lagging;
    private boolean draining;
    private boolean closed;
    private @Nullable CoreSubscriber<? super List<Frame>> subscriber;

    /**
     * Creates an empty outbox.
     *
     * @param maxBatchBytes the maximum size of a batch, unless a single frame is larger
     * @param maxBytes the capacity in bytes
     * @param dropOldest whether an overflow drops the oldest frames rather than the new one
     * @param onDrained called after the transport has taken frames
     */
    Outbox(int maxBatchBytes, long maxBytes, boolean dropOldest, Runnable onDrained) {
        this.maxBatchBytes = maxBatchBytes;
        this.maxBytes = maxBytes;
        this.dropOldest = dropOldest;
        this.onDrained = onDrained;
    }

    /**
     * Adds a frame without sending it; see {@link #flush()}.
     *
     * @param frame the frame with its size
     * @return the number of frames dropped, either this one or older ones
     */
    int offer(SizedFrame frame) {
        return offer(frame, maxBytes);
    }

    /** Like {@link #offer(SizedFrame)}, with a different capacity for this frame. */
    int offer(SizedFrame frame, long limit) {
        if (closed) {
            return 1;
        }
        int dropped = 0;
        if (bytes + frame.size() > limit && !queue.isEmpty()) {
            if (!dropOldest) {
                return 1;
            }
            while (!queue.isEmpty() && bytes + frame.size() > limit) {
                bytes -= queue.poll().size();
                dropped++;
            }
        }
        queue.add(frame);
        bytes += frame.size();
        return dropped;
    }

    /** Emits as many batches as the transport has requested. */
    void flush() {
        if (draining || subscriber == null) {
            return; // a reentrant call is served by the loop below
        }
        draining = true;
        boolean sent = false;
        try {
            while (requested > 0 && !queue.isEmpty() && !closed) {
                requested--;
                sent = true;
                subscriber.onNext(nextBatch());
            }
        } finally {
            draining = false;
        }
        if (sent) {
            onDrained.run();
        }
    }

    private List<Frame> nextBatch() {
        SizedFrame first = queue.remove();
        long size = first.size();
        if (queue.isEmpty() || size + queue.element().size() > maxBatchBytes) {
            dequeued(size);
            return List.of(first.frame());
        }
        List<Frame> batch = new ArrayList<>();
        batch.add(first.frame());
        while (!queue.isEmpty() && size + queue.element().size() <= maxBatchBytes) {
            SizedFrame next = queue.remove();
            size += next.size();
            batch.add(next.frame());
        }
        dequeued(size);
        return batch;
    }

    private void dequeued(long size) {
        bytes -= size;
        full &= bytes >= HIGH_WATER; // resets the lag timer even if isLagging is not called in between
        lagging &= bytes > 0;
    }

    /** Moves the queued frames and the lag state to an empty outbox. */
    void moveTo(Outbox next) {
        next.queue.addAll(queue);
        next.bytes = bytes;
        next.full = full;
        next.fullSince = fullSince;
        next.lagging = lagging;
        queue.clear();
        bytes = 0;
        full = false;
        lagging = false;
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns the number of queued bytes. */
    long bytes() {
        return bytes;
    }

    /**
     * Returns whether the outbox stayed full for longer than the grace period and has not been empty since. The period
     * starts at the first call that finds it full.
     *
     * @param now the current time in nanoseconds
     * @param grace the grace period in nanoseconds
     */
    boolean isLagging(long now, long grace) {
        if (!lagging && isFull()) {
            if (!full) {
                full = true;
                fullSince = now;
            }
            lagging = now - fullSince > grace;
        }
        return lagging;
    }

    /** Returns whether at least {@link #HIGH_WATER} bytes are queued. */
    boolean isFull() {
        return bytes >= HIGH_WATER;
    }

    /** Discards the queued frames and completes the publisher. */
    void close() {
        if (!closed) {
            closed = true;
            queue.clear();
            bytes = 0;
            if (subscriber != null) {
                subscriber.onComplete();
            }
        }
    }

    @Override
    public void subscribe(CoreSubscriber<? super List<Frame>> actual) {
        if (subscriber != null) {
            Operators.error(actual, new IllegalStateException("An outbox allows only a single subscriber"));
            return;
        }
        subscriber = actual;
        actual.onSubscribe(this);
        if (closed) {
            actual.onComplete();
        }
    }

    @Override
    public void request(long n) {
        if (n <= 0) {
            fail(Exceptions.nullOrNegativeRequestException(n));
            return;
        }
        requested = Operators.addCap(requested, n);
        flush();
    }

    /** Terminates with an error, because the transport violated Reactive Streams rule 3.9. */
    private void fail(Throwable error) {
        if (!closed) {
            cancel();
            if (subscriber != null) {
                subscriber.onError(error);
            }
        }
    }

    @Override
    public void cancel() {
        closed = true;
        queue.clear();
        bytes = 0;
    }
}
