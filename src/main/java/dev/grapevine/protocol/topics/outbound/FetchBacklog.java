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
 * <p>A peer is <em>lagging</em>, and delays no publisher, if it fetches nothing for {@link Limits#UNFETCHED_NANOS}, or
 * less than {@link Limits#MIN_FETCHED_BYTES} in that time while another peer has caught up. Only backlog bytes count,
 * so fetching other messages repeatedly gains no time. A lagging peer is not tracked until it speeds up or fetches the
 * newest message.
 */
final class FetchBacklog {

    private final ArrayDeque<Message> messages = new ArrayDeque<>();
    private @Nullable Message newest;
    private long bytes;
    private long busySince;
    private long fetchedAt;
    private long fetchedBytes;
    private boolean isLagging;

    /** Whether the peer emptied its backlog at some point since the last check; false if nothing was announced. */
    private boolean wasCaughtUp;

    /** Adds an announced message to the backlog. */
    void announced(KnownStream stream, long sequence, int length, long now) {
        newest = new Message(stream, sequence, length);
        if (isLagging) {
            return;
        }
        if (messages.isEmpty()) {
            busySince = now;
            fetchedAt = now;
        } else if (messages.size() == Limits.UNFETCHED_MESSAGES) {
            bytes -= messages.remove().left;
        }
        messages.add(newest);
        bytes += length;
    }

    /**
     * Records a chunk sent to the peer. A peer fetches a stream's messages in order, so it has obtained elsewhere any
     * earlier ones that it never requested here.
     */
    void fetched(KnownStream stream, long sequence, int length, long now) {
        if (newest != null && newest.isOf(stream, sequence)) {
            isLagging = false;
        }
        long done = settle(stream, sequence, length);
        fetchedBytes += isLagging ? length : done;
        if (done > 0) {
            fetchedAt = now;
            wasCaughtUp |= messages.isEmpty();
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
        wasCaughtUp = false;
    }

    /** Returns how many bytes the peer has yet to fetch, or 0 if it is lagging. */
    long bytes(long now) {
        return isStalled(now) ? 0 : bytes;
    }

    private boolean isStalled(long now) {
        return now - fetchedAt >= Limits.UNFETCHED_NANOS;
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    /** Returns whether the peer emptied its backlog at some point since the last check. */
    boolean wasCaughtUp() {
        return wasCaughtUp;
    }

    /**
     * Decides whether the peer is lagging.
     *
     * @param since the time of the previous check
     * @param anyCaughtUp whether any peer emptied its backlog since then
     * @param now the current time
     */
    void checkLag(long since, boolean anyCaughtUp, long now) {
        boolean isSlow = fetchedBytes < Limits.MIN_FETCHED_BYTES;
        boolean isBusyThroughout = busySince - since <= 0;
        fetchedBytes = 0;
        wasCaughtUp &= messages.isEmpty();
        if (isLagging) {
            isLagging = isSlow;
        } else if (!messages.isEmpty() && (isStalled(now) || (isSlow && anyCaughtUp && isBusyThroughout))) {
            isLagging = true;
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

        boolean isOf(KnownStream other, long number) {
            return stream == other && sequence == number;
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
