package dev.grapevine.protocol.stores;

import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.step.Time;
import java.util.random.RandomGenerator;

/**
 * Schedules the anti-entropy rounds of a store: frequent while it changes, with exponential backoff while it is idle.
 */
final class SyncSchedule {

    private final RandomGenerator random;
    private final long shortest;
    private final long longest;
    private long interval;
    private long next;
    private long resetAt;
    private boolean active = true;

    SyncSchedule(AntiEntropySettings settings, RandomGenerator random, Time now) {
        this.random = random;
        this.shortest = settings.syncInterval().toNanos();
        this.longest = settings.maxSyncInterval().toNanos();
        this.interval = shortest;
        this.next = now.nanos();
        this.resetAt = now.nanos();
    }

    /** Returns whether nothing has changed since the last round. */
    boolean isIdle() {
        return !active;
    }

    boolean wasJustReset(Time now) {
        return now.nanos() - resetAt < shortest;
    }

    /** Returns whether the interval has reached the longest one, but for its jitter. */
    boolean hasBackedOff() {
        return !active && interval >= longest - longest / 4;
    }

    long untilDue(Time now) {
        return next - now.nanos();
    }

    /** Records a round, and doubles the interval if nothing has changed since the previous one. */
    void made(Time now) {
        interval = active ? shortest : Math.min(longest, interval * 2);
        active = false;
        next = now.nanos() + jittered(interval, random);
    }

    /** Resets the backoff after a change or a detected difference. */
    void resetBackoff(Time now) {
        if (untilDue(now) > shortest + shortest / 4 || (hasBackedOff() && untilDue(now) < 0)) {
            next = now.nanos() + jittered(shortest, random);
        }
        active = true;
        resetAt = now.nanos();
    }

    /** Makes the next round due immediately, because a difference is known and only needs a peer. */
    void scheduleNow(Time now) {
        active = true;
        resetAt = now.nanos();
        next = now.nanos();
    }

    /** Adds up to 25% jitter in either direction, so that members that started together do not stay synchronized. */
    static long jittered(long nanos, RandomGenerator random) {
        return nanos - nanos / 4 + random.nextLong(nanos / 2 + 1);
    }
}
