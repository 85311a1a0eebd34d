package dev.grapevine.protocol.frame;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import java.util.List;

/**
 * The limit that the subscribers of one member put on the publishers of a stream.
 *
 * @param window how many {@linkplain #cost bytes} may be in flight; 0 pauses the publishers
 * @param leaseMillis how long a publisher without credit waits for a member that does not respond; 0 for no limit at
 *     all
 * @param strict whether a subscriber asked for backpressure; otherwise only {@code publishAll} is limited
 * @hidden
 */
public record Demand(long window, long leaseMillis, boolean strict) {

    /** The largest window: about what a link keeps in flight. */
    public static final long MAX_WINDOW = 4 << 20;

    /** The window of a slow subscriber, and the credit of an idle publisher. */
    public static final long MIN_WINDOW = 16 << 10;

    /** The shortest lease, which covers several credit requests. */
    public static final long MIN_LEASE_MILLIS = 1_000;

    /** The longest lease. */
    public static final long MAX_LEASE_MILLIS = 3_600_000;

    /** The most topics on which one member can have subscribers with backpressure. A further subscription fails. */
    public static final int MAX_TOPICS = 4_096;

    /** The heap taken by a stored batch, beyond its messages. */
    public static final int BATCH_OVERHEAD = 192;

    /** No limit. */
    public static final Demand UNLIMITED = new Demand(0, 0, false);

    /** The short pause of {@code publishAll} that lets a default subscriber catch up. */
    public static final Demand PAUSE = new Demand(0, MIN_LEASE_MILLIS, false);

    /** The approximate heap size of a batch, which is the unit of both credit and backlog. */
    public static long cost(List<Bytes> payloads) {
        long bytes = BATCH_OVERHEAD;
        for (int i = 0; i < payloads.size(); i++) {
            bytes += cost(payloads.get(i));
        }
        return bytes;
    }

    /** The approximate heap size of one message. */
    public static long cost(Bytes payload) {
        long objects = payload instanceof HeaderedBytes ? 2 : 1;
        return (long) HeaderedBytes.size(payload) + objects * DisseminationFrame.MESSAGE_OVERHEAD;
    }

    /** Whether publishers are not limited. */
    public boolean isUnlimited() {
        return leaseMillis == 0;
    }

    /** Whether publishers have to wait. */
    public boolean isPaused() {
        return window == 0 && !isUnlimited();
    }

    /** Whether the values are within their bounds. */
    public boolean isValid() {
        return window >= 0 && window <= MAX_WINDOW && leaseMillis >= 0 && leaseMillis <= MAX_LEASE_MILLIS;
    }
}
