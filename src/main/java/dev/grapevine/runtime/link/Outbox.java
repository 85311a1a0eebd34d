package dev.grapevine.runtime.link;

import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Relayed;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

    /** What each topic or store may add to a full outbox that publishers skip. */
    private static final int SHARE_BYTES = 32 << 10;

    private static final int MAX_SHARES = 1024;

    /** What may overtake the backlog at a time. It leaves room in the batch for a chunk, so that the backlog moves too. */
    private static final int QUIET_BYTES = 8 << 10;

    private final int maxBatchBytes;
    private final long maxBytes;
    private final boolean dropOldest;
    private final Runnable onDrained;
    private final ArrayDeque<SizedFrame> queue = new ArrayDeque<>();

    /** The bytes that each topic or store has added since the outbox was found full. */
    private final Map<String, Integer> shares = new HashMap<>();

    private long bytes;
    private long requested;
    private long sentBytes;
    private long dips;
    private boolean isPromotionDue;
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

    /** Lets a frame that was just added overtake the backlog, if its topic turns out to have little queued. */
    void expedite(SizedFrame frame) {
        isPromotionDue |= bytes > maxBatchBytes && frame.size() <= QUIET_BYTES && topic(frame.frame()) != null;
    }

    /** Moves the quiet topics to the front, like the sparse flows of RFC 8290. Each topic keeps its order. */
    private void promoteQuietTopics() {
        Map<String, Integer> sizes = new LinkedHashMap<>();
        for (SizedFrame frame : queue) {
            String topic = topic(frame.frame());
            if (topic != null) {
                sizes.merge(topic, frame.size(), Integer::sum);
            }
        }
        Set<String> quiet = new HashSet<>();
        int left = QUIET_BYTES;
        for (Map.Entry<String, Integer> topic : sizes.entrySet()) {
            if (topic.getValue() <= left) {
                left -= topic.getValue();
                quiet.add(topic.getKey());
            }
        }
        List<SizedFrame> backlog = new ArrayList<>();
        for (int i = queue.size(); i > 0; i--) {
            SizedFrame frame = queue.remove();
            (quiet.contains(topic(frame.frame())) ? queue : backlog).add(frame);
        }
        queue.addAll(backlog);
    }

    /** Returns the topic of a message, or of an answer that its messages must not overtake. */
    private static @Nullable String topic(Frame frame) {
        if (frame instanceof Relayed relayed) {
            return topic(relayed.frame());
        } else if (frame instanceof DisseminationFrame.Pushed pushed) {
            return pushed.topic();
        } else if (frame instanceof DisseminationFrame.Chunk chunk) {
            return chunk.topic();
        } else if (frame instanceof DisseminationFrame.Unavailable gone) {
            return gone.topic();
        } else if (frame instanceof AntiEntropyFrame.Operations writes) {
            return writes.store(); // so that a message does not overtake the small write that it announces
        } else if (frame instanceof AntiEntropyFrame.AppliedQuery query) {
            return query.store(); // stays behind the writes that it asks about
        } else if (frame instanceof AntiEntropyFrame.Applied answer) {
            return answer.store();
        } else if (frame instanceof ContextFrame.Compressed compressed) {
            return topic(compressed.frame());
        } else if (frame instanceof ContextFrame) {
            return "\0"; // confirmations may be waiting for the settled part
        } else if (frame instanceof CallSegment) {
            return ""; // no topic or store has this name
        }
        return frame instanceof DisseminationFrame.Resumed resumed ? resumed.topic() : null;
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
        if (isPromotionDue) {
            isPromotionDue = false;
            promoteQuietTopics();
        }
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
        dips += isFull() && bytes - size < HIGH_WATER ? 1 : 0;
        bytes -= size;
        sentBytes += size;
        if (isNearlyEmpty() && !shares.isEmpty()) {
            shares.clear();
        }
    }

    /** Moves the queued frames to an empty outbox. */
    void moveTo(Outbox next) {
        next.queue.addAll(queue);
        next.bytes = bytes;
        next.dips = dips;
        queue.clear();
        bytes = 0;
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns the number of queued bytes. */
    long bytes() {
        return bytes;
    }

    long sentBytes() {
        return sentBytes;
    }

    /** Returns how often the outbox has ceased to be full. */
    long dips() {
        return dips;
    }

    /**
     * Returns whether to drop a payload that no publisher has waited to send. From full until nearly empty, the outbox
     * sheds its busy topics and stores, so that the quiet ones still get through.
     */
    boolean sheds(String source, int size) {
        if (!isFull() && shares.isEmpty()) {
            return false;
        }
        if (bytes >= 2 * HIGH_WATER || shares.size() >= MAX_SHARES) {
            return true;
        }
        return shares.merge(source, size, (sum, more) -> Math.min(sum + more, SHARE_BYTES)) >= SHARE_BYTES;
    }

    boolean isNearlyEmpty() {
        return bytes < HIGH_WATER / 4;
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
