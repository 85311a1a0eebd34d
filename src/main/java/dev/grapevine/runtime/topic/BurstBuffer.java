package dev.grapevine.runtime.topic;

import dev.grapevine.protocol.frame.Demand;
import java.util.ArrayDeque;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber's own buffer, with an extension for bursts. The event loop can queue thousands of messages before the
 * subscriber's thread is even scheduled, so a full buffer does not show that the subscriber is slow.
 *
 * <p>For a subscriber that has caught up, what does not fit waits in the extension. If a message waits there for
 * {@link #GRACE_NANOS}, or the extension reaches its size limit, the subscriber is lagging. The extension then passes
 * through the overflow strategy, and is not used again until the subscriber has asked for more than there is.
 */
@NullMarked
final class BurstBuffer implements DeliveryQueue {

    /** Outlasts the scheduling delays of a busy machine, and bounds how long a slow subscriber gets outdated messages. */
    static final long GRACE_NANOS = 500_000_000L;

    private record Waiting(MessageBatch batch, long bytes, long since) {}

    private final DeliveryBuffer buffer;
    private final DeliverySubscription<?> subscriber;
    private final Backlog backlog;

    // Guarded by this. The extension's batches follow those of the buffer.
    private final ArrayDeque<Waiting> extension = new ArrayDeque<>(0);
    private long extensionBytes;
    private long extensionMessages;
    private boolean hasPolled;
    private boolean isLagging;

    BurstBuffer(DeliveryBuffer buffer, DeliverySubscription<?> subscriber, Backlog backlog) {
        this.buffer = buffer;
        this.subscriber = subscriber;
        this.backlog = backlog;
    }

    @Override
    public synchronized long offer(MessageBatch batch) {
        if (extension.isEmpty()) {
            if (isLagging || buffer.fits(batch) || !(hasPolled || subscriber.hasDemand())) {
                return buffer.offer(batch);
            }
            backlog.watch(this);
        }
        Waiting waiting = new Waiting(batch, Demand.cost(batch.payloads()), backlog.activeNanos());
        extension.add(waiting);
        extensionBytes += waiting.bytes;
        extensionMessages += batch.messages();
        return overflowIfLagging(waiting.since);
    }

    /** Applies the time limit, and returns whether the extension is still in use. Called on the event loop. */
    boolean tick(long now) {
        subscriber.missed(overflowIfLagging(now), DeliveryWarnings.Cause.BUFFER);
        synchronized (this) {
            return !extension.isEmpty();
        }
    }

    private synchronized long overflowIfLagging(long now) {
        Waiting oldest = extension.peek();
        if (oldest == null || (now - oldest.since < GRACE_NANOS && extensionBytes <= backlog.budget() / 2)) {
            return 0;
        }
        isLagging = true;
        long dropped = 0;
        for (Waiting waiting : extension) {
            dropped += buffer.hasOverflowed() ? waiting.batch.messages() : buffer.offer(waiting.batch);
        }
        clearExtension();
        return dropped;
    }

    @Override
    public synchronized @Nullable MessageBatch poll(int max, long maxLargeBytes) {
        hasPolled = true;
        MessageBatch next = buffer.poll(max, maxLargeBytes);
        if (next != null || !buffer.isEmpty()) {
            return next;
        }
        Waiting oldest = extension.peek();
        if (oldest == null) {
            isLagging = false;
            return null;
        }
        MessageBatch batch = oldest.batch;
        int slice = Math.min(max, buffer.capacity()); // what is taken can no longer overflow
        int count = DeliveryBuffer.within(batch, Math.min(slice, batch.messages()), maxLargeBytes);
        if (count == 0 && !batch.isGap()) {
            return null;
        }
        extension.remove();
        extensionMessages -= count;
        if (count < batch.messages()) {
            extension.addFirst(new Waiting(batch.tail(count), oldest.bytes, oldest.since));
            return batch.head(count);
        }
        extensionBytes -= oldest.bytes;
        return batch;
    }

    @Override
    public synchronized int replayCapacity() {
        return extension.isEmpty() ? buffer.replayCapacity() : 0;
    }

    @Override
    public synchronized boolean isEmpty() {
        return extension.isEmpty() && buffer.isEmpty();
    }

    @Override
    public synchronized long size() {
        return buffer.size() + extensionMessages;
    }

    @Override
    public boolean hasOverflowed() {
        return buffer.hasOverflowed();
    }

    @Override
    public synchronized void clear() {
        buffer.clear();
        clearExtension();
    }

    private void clearExtension() {
        extension.clear();
        extensionBytes = 0;
        extensionMessages = 0;
    }
}
