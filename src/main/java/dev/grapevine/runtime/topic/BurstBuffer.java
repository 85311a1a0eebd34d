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
 *
 * <p>A subscriber that is slow with each message gets no extension. It could not work off a burst, and may have chosen a
 * small buffer to see only the latest messages.
 */
@NullMarked
final class BurstBuffer implements DeliveryQueue {

    /** Outlasts the scheduling delays of a busy machine, and bounds how long a slow subscriber gets outdated messages. */
    static final long GRACE_NANOS = 500_000_000L;

    private static final long SLOW_MESSAGE_NANOS = 10_000_000L;

    /** A pause or a cold start delays one or two polls of a fast subscriber. */
    private static final int SLOW_POLLS = 3;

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
    private long polledAt;
    private int polledMessages;
    private int slowPolls;

    /** The most that one poll takes from the extension. It starts low, because what is taken cannot overflow. */
    private int slice = 1;

    /** The messages that were dropped on the subscriber's thread, and have yet to be reported on the event loop. */
    private long unreported;

    BurstBuffer(DeliveryBuffer buffer, DeliverySubscription<?> subscriber, Backlog backlog) {
        this.buffer = buffer;
        this.subscriber = subscriber;
        this.backlog = backlog;
    }

    @Override
    public synchronized long offer(MessageBatch batch) {
        if (extension.isEmpty()) {
            if (isLagging || slowPolls == SLOW_POLLS || buffer.fits(batch) || !(hasPolled || subscriber.hasDemand())) {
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
            return !extension.isEmpty() || unreported > 0;
        }
    }

    /** Returns the number of dropped messages to report. */
    private synchronized long overflowIfLagging(long now) {
        Waiting oldest = extension.peek();
        if (oldest != null && (now - oldest.since >= GRACE_NANOS || extensionBytes > backlog.budget() / 2)) {
            overflow();
        }
        long dropped = unreported;
        unreported = 0;
        return dropped;
    }

    private void overflow() {
        isLagging = true;
        for (Waiting waiting : extension) {
            unreported += buffer.hasOverflowed() ? waiting.batch.messages() : buffer.offer(waiting.batch);
        }
        clearExtension();
    }

    @Override
    public synchronized @Nullable MessageBatch poll(int max, long maxLargeBytes) {
        hasPolled = true;
        if (polledMessages > 0) {
            recordPace(backlog.now() - polledAt >= polledMessages * SLOW_MESSAGE_NANOS);
        }
        MessageBatch next = take(max, maxLargeBytes);
        polledMessages = next == null ? 0 : next.messages();
        polledAt = polledMessages > 0 ? backlog.now() : 0;
        return next;
    }

    private void recordPace(boolean isSlow) {
        slowPolls = isSlow ? Math.min(slowPolls + 1, SLOW_POLLS) : 0;
        slice = isSlow ? 1 : Math.max(slice, 2 * polledMessages);
        if (slowPolls == SLOW_POLLS && !extension.isEmpty()) {
            overflow();
        }
    }

    private @Nullable MessageBatch take(int max, long maxLargeBytes) {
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
        int count = DeliveryBuffer.within(batch, Math.min(Math.min(max, slice), batch.messages()), maxLargeBytes);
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
