package dev.grapevine.runtime.limit;

import java.util.LinkedHashSet;
import java.util.Set;

/** The buckets that a peer lacks. It holds keys, not writes, so a hot key costs one item in a batch. */
final class CopyQueue {

    /** The buckets that this member has written as their owner. */
    final Set<BucketKey> written = new LinkedHashSet<>();

    /** The buckets that the peer may need in order to decide: those handed over, or written in its place. */
    final Set<BucketKey> owed = new LinkedHashSet<>();

    /** The buckets of the only batch in flight, and whether some of them are owed. */
    final Set<BucketKey> inFlight = new LinkedHashSet<>();

    boolean isOwedInFlight;

    /** The earliest time of the next batch. */
    long sendAt;

    CopyQueue(long clock) {
        this.sendAt = clock;
    }

    boolean hasOwed() {
        return !owed.isEmpty() || isOwedInFlight;
    }

    boolean contains(BucketKey key) {
        return written.contains(key) || owed.contains(key) || inFlight.contains(key);
    }

    /** After a change of the view, the peer may own what this member wrote. */
    void oweAll() {
        owed.addAll(written);
        written.clear();
        isOwedInFlight = !inFlight.isEmpty();
    }

    void endBatch(boolean isConfirmed) {
        owed.addAll(isConfirmed ? Set.of() : inFlight);
        inFlight.clear();
        isOwedInFlight = false;
    }
}
