package dev.grapevine.spring.cache;

import dev.grapevine.internal.BoundedMaps;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tells the loads among direct puts from the writes: each miss is answered by one put, and any further put is a write.
 * A load that is taken for a write evicts the key elsewhere, where the next load could do the same. A write that is taken
 * for a load leaves old values there, so a miss that gets no put must lapse soon. {@link MissTracker} must keep it long instead.
 * Thread-safe.
 *
 * <p>A caller is the thread of blocking code, which loads one value at a time. It is null on an event loop.
 */
@NullMarked
final class PutClassifier {

    enum Kind {
        LOAD,
        WRITE,
        /** Either this put or the one that was taken for the load is a write, so this value may be the older one. */
        CONTESTED
    }

    /** Room for a batch, whose misses all precede its first put. */
    private static final int MAX_KEYS = 100_000;

    /** Beyond this many keys, the eldest are dropped as soon as their misses lapse. */
    private static final int MAX_IDLE_KEYS = 10_000;

    private static final long TIMEOUT_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long MAX_LOAD_NANOS = Duration.ofMinutes(30).toNanos();

    /** How long after a put those of overlapping loads may follow. */
    private static final long OVERLAP_NANOS = Duration.ofSeconds(2).toNanos();

    /** How many times longer than the first a load that overlaps it may take. */
    private static final int MAX_SPREAD = 4;

    private static final class Misses {
        int unanswered;
        long firstAt;
        long lastAt;

        /** The caller that made all of them, as with double-checked locking. Its put answers them all. */
        @Nullable Object soleCaller;

        /** When the unanswered ones lapse. Null until a put follows the last miss. */
        @Nullable Long lapseAt;

        /** How long after the first miss the first put came. Valid while misses await their {@link #lapseAt}. */
        long firstLoad;

        /** Whether a put has come after the lapse. If that was a slow load, the next one must not evict again. */
        boolean isSlow;

        /** How long a miss awaits its put. A put that comes later extends it for the same reason, until a load is fast. */
        long timeout = TIMEOUT_NANOS;

        boolean hasLapsed(long now) {
            return now - lastAt > timeout || (lapseAt != null && now - lapseAt > 0);
        }

        /** Overlapping loads of a key take a similar time, so a far later put has only met a spare miss. */
        boolean mayBeLoading(long now) {
            return unanswered > 0 && (lapseAt == null || now - lastAt <= MAX_SPREAD * firstLoad);
        }

        /** Makes each further put a write. */
        void close(long now) {
            unanswered = 0;
            soleCaller = null;
            lapseAt = now - 1;
        }

        boolean areAllBy(@Nullable Object caller) {
            return caller != null && caller.equals(soleCaller);
        }
    }

    private final Map<Object, Misses> misses = new LinkedHashMap<>();

    synchronized void missed(Object key, @Nullable Object caller, long now) {
        Misses open = misses.computeIfAbsent(key, first -> new Misses());
        BoundedMaps.putLast(misses, key, open, MAX_KEYS);
        if (open.unanswered == 0 || open.hasLapsed(now)) {
            open.unanswered = 0;
            open.firstAt = now;
            open.soleCaller = caller;
        } else if (!open.areAllBy(caller)) {
            open.soleCaller = null;
        }
        open.unanswered++;
        open.lastAt = now;
        open.lapseAt = null;
        Iterator<Misses> eldest = misses.values().iterator();
        while (misses.size() > MAX_IDLE_KEYS && eldest.next().hasLapsed(now)) {
            eldest.remove();
        }
    }

    /** Withdraws the misses of a caller that goes on to load the key without a put, as through an annotation. */
    synchronized void withdraw(Object key, @Nullable Object caller) {
        Misses open = misses.get(key);
        if (open != null && open.areAllBy(caller)) {
            misses.remove(key);
        }
    }

    synchronized Kind classify(Object key, @Nullable Object caller, long now) {
        Misses open = misses.get(key);
        if (open == null) {
            return Kind.WRITE;
        }
        long elapsed = now - open.lastAt;
        if (elapsed > open.timeout) {
            if (open.mayBeLoading(now)) {
                open.timeout = elapsed > MAX_LOAD_NANOS ? TIMEOUT_NANOS : 2 * elapsed;
                open.isSlow = true;
                open.close(now);
            }
            return Kind.WRITE;
        }
        if (open.lapseAt == null && now - open.firstAt < TIMEOUT_NANOS / 2) {
            open.timeout = TIMEOUT_NANOS;
        }
        if (open.areAllBy(caller)) {
            Kind kind = open.lapseAt == null ? Kind.LOAD : Kind.CONTESTED;
            open.close(now);
            if (open.timeout == TIMEOUT_NANOS) {
                misses.remove(key);
            }
            return kind;
        }
        if (open.unanswered == 0) {
            return open.hasLapsed(now) ? Kind.WRITE : Kind.CONTESTED;
        }
        if (open.hasLapsed(now)) {
            open.isSlow = true;
            open.unanswered = 0;
            return Kind.WRITE;
        }
        open.unanswered--;
        if (open.lapseAt == null) {
            open.firstLoad = now - open.firstAt;
            open.lapseAt = now + OVERLAP_NANOS + (open.isSlow ? 2 * open.firstLoad : 0);
        }
        return Kind.LOAD;
    }
}
