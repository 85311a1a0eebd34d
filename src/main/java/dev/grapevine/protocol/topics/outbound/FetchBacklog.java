package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the large messages that were announced to one peer and that it has yet to fetch, so that publishers get
 * backpressure before those messages are evicted from the retained window.
 *
 * <p>A peer that fetches none of its backlog for {@link Limits#UNFETCHED_NANOS} is not tracked until it fetches again.
 */
final class FetchBacklog {

    private final ArrayDeque<Message> messages = new ArrayDeque<>();

    private long bytes;

    private long fetchedAt;
    private boolean isSuspended;

    /** The bytes to fetch including those that a suspension has dropped, which on a thin link happens between chunks. */
    private long total;

    private @Nullable Long servedAt;

    /** Adds an announced message to the backlog. */
    void announced(KnownStream stream, long sequence, int length, long now) {
        total += length;
        if (isSuspended) {
            return;
        }
        if (messages.isEmpty()) {

            fetchedAt = now;
        } else if (messages.size() == Limits.UNFETCHED_MESSAGES) {
            bytes -= messages.remove().left;
        }
        messages.add(new Message(stream, sequence, length));
        bytes += length;
    }

    /**
     * Records a chunk sent to the peer. A peer fetches a stream's messages in order, so it has obtained elsewhere any
     * earlier ones that it never requested here.
     */
    void fetched(KnownStream stream, long sequence, int length, long now) {
        isSuspended = false;
        servedAt = now;
        total = Math.max(0, total - length);
        if (settle(stream, sequence, length) > 0) {
            fetchedAt = now;
            total = bytes;
        }
    }

    private long settle(KnownStream stream, long sequence, int length) {
        long done = 0;
        for (Iterator<Message> all = messages.iterator(); all.hasNext(); ) {
            Message message = all.next();
            if (message.stream == stream) {
                done += message.fetched(sequence, length);
                if (message.left == 0) {
                    all.remove();
                }
            }
        }
        bytes -= done;
        return done;
    }

    /** Empties the backlog, because the peer is served by others or is gone. */
    void clear() {
        messages.clear();
        bytes = 0;
    }

    /** Returns how many bytes the peer has yet to fetch, or 0 if it has stalled. */
    long bytes(long now) {
        return isStalled(now) ? 0 : bytes;
    }

    /** Returns whether the peer has more than a limit to fetch, with a longer timeout than {@link #bytes} has. */
    boolean exceeds(long limit, long timeout, long now) {
        return total > limit && (now - fetchedAt < timeout || wasServedWithin(timeout, now));
    }

    boolean isJustFetched(long now) {
        return total == 0 && wasServedWithin(Limits.UNFETCHED_NANOS, now);
    }

    private boolean wasServedWithin(long nanos, long now) {
        return servedAt != null && now - servedAt < nanos;
    }

    private boolean isStalled(long now) {
        return now - fetchedAt >= Limits.UNFETCHED_NANOS;
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    void tick(long now) {
        if (!messages.isEmpty() && isStalled(now)) {
            isSuspended = true;
            clear();
        }
    }

    private static final class Message {
        private final KnownStream stream;
        private final long sequence;
        private boolean isBegun;
        private long left;

        Message(KnownStream stream, long sequence, long left) {
            this.stream = stream;
            this.sequence = sequence;
            this.left = left;
        }

        /**
         * Records a chunk sent of any message in the stream, and returns the bytes that this message has less to send.
         */
        private long fetched(long of, int length) {
            isBegun |= of == sequence;
            long done = of == sequence ? Math.min(length, left) : of > sequence && !isBegun ? left : 0;
            left -= done;
            return done;
        }
    }
}
