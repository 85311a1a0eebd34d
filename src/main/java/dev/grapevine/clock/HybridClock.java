package dev.grapevine.clock;

/**
 * A hybrid logical clock, or HLC (Kulkarni, Demirbas, Madappa, Avva, Leone, "Logical physical clocks and consistent
 * snapshots in globally distributed databases", 2014, figure 5).
 *
 * <p>Each timestamp is greater than all that were issued or observed before, and its milliseconds are never behind the
 * wall clock. They run ahead of it by at most the drift allowed in {@link #observe}, or by as much as the wall clock
 * was set back. A wall clock that is set back by more than a limit is assumed to have been wrong, and timestamps follow
 * it back. Callers pass in the wall-clock time. Not thread-safe.
 */
public final class HybridClock {

    private HybridTimestamp last = HybridTimestamp.ZERO;

    private final long maxAheadMillis;

    /** Creates a clock that never goes backwards. */
    public HybridClock() {
        this(Long.MAX_VALUE);
    }

    /**
     * Creates a clock that follows a wall clock which is set back beyond a limit.
     *
     * @param maxAheadMillis how far timestamps may run ahead of the wall clock before they are reset to it, in
     *     milliseconds; not negative
     */
    public HybridClock(long maxAheadMillis) {
        this.maxAheadMillis = maxAheadMillis;
    }

    /**
     * Issues a timestamp for a new event.
     *
     * @param wallMillis the wall-clock time, in milliseconds since 1970
     * @return a timestamp greater than all earlier ones, unless the wall clock was set back beyond the limit
     */
    public HybridTimestamp now(long wallMillis) {
        if (wallMillis > last.millis() || last.millis() - maxAheadMillis > wallMillis) {
            last = new HybridTimestamp(wallMillis, 0);
        } else if (last.counter() == Integer.MAX_VALUE) {
            last = new HybridTimestamp(last.millis() + 1, 0);
        } else {
            last = new HybridTimestamp(last.millis(), last.counter() + 1);
        }
        return last;
    }

    /**
     * Sets the clock back for an event that happened before the first one that it has issued or observed.
     *
     * @param wallMillis the wall-clock time of that event, in milliseconds since 1970
     */
    public void rewind(long wallMillis) {
        if (last.millis() > wallMillis) {
            last = new HybridTimestamp(wallMillis, 0);
        }
    }

    /**
     * Observes another member's timestamp, so that every later timestamp of this clock is greater. This is not an event
     * in itself: the increment of the paper's receive rule is deferred to the next {@link #now}.
     *
     * @param remote the timestamp
     * @param wallMillis the wall-clock time, in milliseconds since 1970
     * @param maxDriftMillis how far the timestamp may be ahead of the wall clock, in milliseconds
     * @return false if the timestamp is further ahead and was ignored, so that one wrong clock cannot drag all others
     *     along
     */
    public boolean observe(HybridTimestamp remote, long wallMillis, long maxDriftMillis) {
        if (remote.millis() - maxDriftMillis > wallMillis) {
            return false;
        }
        if (remote.compareTo(last) > 0) {
            last = remote;
        }
        return true;
    }
}
