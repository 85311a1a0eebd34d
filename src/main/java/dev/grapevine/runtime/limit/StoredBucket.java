package dev.grapevine.runtime.limit;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * One copy of a key's state, and the rule that picks one of two copies.
 *
 * <p>The more used copy wins, so that a merge frees no permits. A write that gives permits back, such as a reset, would
 * lose by that rule. It therefore starts a new <b>generation</b>, which beats all older ones for as long as a copy of
 * those may live. Generations and writes have {@linkplain BucketClock stamps}. Both can be 0 in a bucket that was last
 * written under protocol version 7, which hand-overs pass from release to release until it expires.
 */
final class StoredBucket extends BucketKey {

    /** About 73 years, which can be added to the clock. */
    static final long FOREVER = Long.MAX_VALUE / 4;

    /** Times travel as durations, so a copy expires later by its time in flight. Smaller differences mean nothing. */
    private static final long SKEW_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The bounds of the time for which a reset is remembered, the upper one for states that never expire. */
    private static final long MIN_RESET_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long ENDLESS_RESET_NANOS = TimeUnit.DAYS.toNanos(1);

    final BucketType type;
    final byte[] state;
    final long expiresAt;
    final long resetUntil;
    final long generation;
    final long stamp;

    boolean wasRefused;

    /** Whether it was sent to new holders. One that this member wrote in place of silent holders stays. */
    boolean isMoving;

    int heapIndex;

    StoredBucket(
            BucketKey key,
            BucketType type,
            byte[] state,
            long expiresAt,
            long resetUntil,
            long generation,
            long stamp) {
        super(key.high, key.low);
        this.type = type;
        this.state = state;
        this.expiresAt = expiresAt;
        this.resetUntil = resetUntil;
        this.generation = generation;
        this.stamp = stamp;
    }

    static StoredBucket of(Item item, BucketType type, long now) {
        StoredBucket bucket = new StoredBucket(
                item.key(),
                type,
                item.data().toArray(),
                after(now, item.nanosToLive()),
                after(now, item.resetNanos()),
                item.generation(),
                item.stamp());
        bucket.wasRefused = item.wasRefused();
        return bucket;
    }

    static long after(long now, long nanos) {
        return now + Math.max(0, Math.min(nanos, FOREVER));
    }

    Item toItem(long now) {
        return new Item(this, nanosToLive(now), wasRefused, Bytes.wrap(state), resetUntil - now, generation, stamp);
    }

    long nanosToLive(long now) {
        return Math.max(0, expiresAt - now);
    }

    long keptUntil() {
        return resetUntil - expiresAt > 0 ? resetUntil : expiresAt;
    }

    /** Returns this bucket after a write. */
    StoredBucket next(byte[] state, long nanosToLive, long stamp, long now) {
        StoredBucket next = new StoredBucket(this, type, state, after(now, nanosToLive), resetUntil, generation, stamp);
        if (nanosToLive > 0 && compareUse(next, now) <= 0) {
            next.wasRefused = wasRefused && nanosToLive(now) > 0;
            return next;
        }
        long rest = keptUntil() - now;
        long remembered = rest > FOREVER / 2 ? ENDLESS_RESET_NANOS : Math.max(rest, MIN_RESET_NANOS);
        return new StoredBucket(this, type, state, next.expiresAt, now + remembered, stamp, stamp);
    }

    boolean supersedes(StoredBucket other, long now) {
        if (generation != other.generation && (generation > other.generation ? this : other).resetUntil - now > 0) {
            return generation > other.generation;
        } else if (stamp == 0 || other.stamp == 0) {
            return expiresAt - other.expiresAt > 0;
        } else if (stamp == other.stamp) {
            return expiresAt - other.expiresAt < 0; // the same write, with less time in flight
        }
        boolean isInSequence = generation == other.generation && BucketClock.haveSameWriter(stamp, other.stamp);
        int use = isInSequence ? 0 : compareUse(other, now);
        return use == 0 ? stamp > other.stamp : use > 0;
    }

    /** A count that is about to expire may belong to the previous window. */
    private int compareUse(StoredBucket other, long now) {
        long own = nanosToLive(now);
        long theirs = other.nanosToLive(now);
        int counts =
                type.isBuiltIn() && Math.min(own, theirs) > SKEW_NANOS ? Arrays.compareUnsigned(state, other.state) : 0;
        return counts != 0 || Math.abs(own - theirs) <= SKEW_NANOS ? counts : Long.compare(own, theirs);
    }
}
