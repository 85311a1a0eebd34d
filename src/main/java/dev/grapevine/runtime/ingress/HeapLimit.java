package dev.grapevine.runtime.ingress;

import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the replicated state to what the heap can hold beside the application. Thread-safe.
 *
 * <p>The heap in use includes garbage, so a low reading proves that there is space, and a high one proves nothing. Each
 * low reading <em>grants</em> the state some growth, and a write only compares the state with that grant. If the state
 * uses up its grant without another low reading, a forced collection decides whether the heap is full.
 *
 * <p>The sizes of the state are estimates, see {@link StateBudget}. The constants are percentages of the heap.
 */
@NullMarked
public final class HeapLimit {

    /** A reading up to this is low. It exceeds four fifths, because a full collection may leave a little garbage. */
    private static final int LOW = 82;

    /** The smallest grant, which spaces out the collections of a growing state. */
    private static final int MIN_GRANT = 3;

    /** The largest grant, since the application may grow too. */
    private static final int MAX_GRANT = 10;

    /** The padding of large values that the heap above all grants can take. */
    private static final int SPARE = 8;

    /** While the heap stays full, the time between collections doubles from and to these multiples of their duration. */
    private static final int MIN_BACKOFF = 10;

    private static final int MAX_BACKOFF = 200;

    private final long percent;
    private final long floor;
    private final LongSupplier used;
    private final LongUnaryOperator collector;
    private final LongSupplier nanos;

    /** The size up to which the state may grow without another reading. */
    private volatile long granted;

    /** The size at which the heap will probably be full. */
    private volatile long forecast = Long.MAX_VALUE;

    /** The size for which the readings since the last collection show space, beyond the largest grant too. */
    private volatile long proven;

    /** Whether the last collection found the heap full, and no reading was low since. */
    private volatile boolean isFull;

    /** The size of the state at the last collection. */
    private volatile long fullSize;

    private volatile long padding;

    // Confined to the event loop.
    private long sampledSize;
    private long sampledUse;
    private long forecastSize;

    /** Guards the following fields. It is not this object's monitor, so that no sample waits for a collection. */
    private final Object collecting = new Object();

    private long backoff;
    private long collectedAt;

    /**
     * Creates a limit.
     *
     * @param max the size of the heap
     * @param floor the size up to which the state may always grow, since refusing it would not save the heap
     * @param used supplies the heap in use, including garbage
     * @param collector collects the garbage, and returns the heap in use, which may include garbage up to its argument
     */
    public HeapLimit(long max, long floor, LongSupplier used, LongUnaryOperator collector, LongSupplier nanos) {
        this.percent = max / 100;
        this.floor = floor;
        this.used = used;
        this.collector = collector;
        this.nanos = nanos;
        this.granted = floor;
    }

    /** Returns a limit that no state reaches, and that does not depend on the JVM. */
    public static HeapLimit none() {
        return new HeapLimit(Long.MAX_VALUE / 2, Long.MAX_VALUE, () -> 0, enough -> 0, () -> 0);
    }

    long smallestGrant() {
        return MIN_GRANT * percent;
    }

    /** Returns whether the state may have this size, with a reserve on top. That is not used, so it needs no grant. */
    boolean isGranted(long size, long reserve) {
        return size + reserve <= granted || (size <= granted && isProven(size + reserve));
    }

    boolean isProven(long size) {
        return size <= proven;
    }

    boolean isFull() {
        return isFull;
    }

    /** Returns the size beyond which growth is refused, as far as it is known. */
    long limit() {
        return Math.max(granted, isFull ? fullSize : forecast);
    }

    /** Returns whether the state has changed enough to need a sample. Runs on the event loop. */
    boolean isSampleDue(long size) {
        return Math.abs(size - sampledSize) > percent / 2;
    }

    /**
     * Reads the heap, to renew the grant before a write needs it. Runs on the event loop.
     *
     * @param unusable supplies the padding of large values, which a reading counts as free
     */
    void sample(long size, LongSupplier unusable) {
        padding = size > floor ? unusable.getAsLong() : 0;
        long use = used.getAsLong();
        long reachable = size + grant(size, use);
        proven = use < sampledUse ? reachable : Math.max(proven, reachable);
        // The first reading after a collection has the least garbage, so only that may lower the forecast.
        if (use < sampledUse && size > floor && size - forecastSize >= MIN_GRANT * percent) {
            forecastSize = size;
            forecast = reachable;
        } else {
            forecastSize = Math.min(forecastSize, size);
            forecast = Math.max(forecast, reachable);
        }
        sampledSize = size;
        sampledUse = use;
    }

    /** Returns whether the state may grow to a size beyond its grant. It may block for a collection. */
    boolean request(long size, long growth) {
        long pending = Math.max(0, growth);
        if (grant(size, used.getAsLong() + pending) > 0) {
            return true;
        }
        synchronized (collecting) {
            if (size <= granted) {
                return true;
            }
            long start = nanos.getAsLong();
            boolean hasShrunk = size - growth <= fullSize - MIN_GRANT * percent;
            if (isFull && !hasShrunk && start - collectedAt < backoff) {
                return false;
            }
            long use = collector.applyAsLong(LOW * percent - excessPadding() - pending);
            boolean hasSpace = grant(size, use + pending) > 0;
            collectedAt = nanos.getAsLong();
            long duration = collectedAt - start;
            backoff = Math.max(MIN_BACKOFF * duration, isFull ? Math.min(2 * backoff, MAX_BACKOFF * duration) : 0);
            fullSize = size - growth;
            isFull = !hasSpace;
            return hasSpace;
        }
    }

    private long excessPadding() {
        return Math.max(0, padding - SPARE * percent);
    }

    /** Updates the grant with a reading, and returns the space that the reading proves; 0 if it is high. */
    private synchronized long grant(long size, long use) {
        long load = use + excessPadding();
        long space = load <= LOW * percent ? (LOW + MIN_GRANT) * percent - load : 0;
        long wanted = space > 0 ? Math.max(granted, size + space) : granted;
        long capped = Math.max(floor, Math.min(wanted, size + MAX_GRANT * percent));
        if (space > 0 || capped < granted) { // a state that has shrunk this much has left garbage
            isFull = false;
        }
        granted = capped;
        return space;
    }
}
