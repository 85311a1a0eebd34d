package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.MemberId;

/**
 * A hybrid logical clock in one {@code long}: sixteenths of a millisecond, and 16 bits for the writer. A stamp exceeds
 * all that its member has seen, so a wrong wall clock affects only the order of concurrent writes.
 */
final class BucketClock {

    private static final int WRITER_BITS = 16;
    private static final long TICK_NANOS = 62_500;

    private final long writer;
    private final long origin;
    private final long ticksAtOrigin;
    private long last;

    BucketClock(MemberId self, long wallMillis, long now) {
        this.writer = Hashes.mix64(self.high() ^ self.low()) >>> (Long.SIZE - WRITER_BITS);
        this.origin = now;
        this.ticksAtOrigin = wallMillis * (1_000_000 / TICK_NANOS);
    }

    long next(long now) {
        last = Math.max(last + 1, ticksAtOrigin + (now - origin) / TICK_NANOS);
        return last << WRITER_BITS | writer;
    }

    void observe(long stamp) {
        last = Math.max(last, stamp >> WRITER_BITS);
    }

    static boolean haveSameWriter(long one, long other) {
        return (short) one == (short) other;
    }
}
