package dev.grapevine.protocol.health;

import dev.grapevine.membership.Member;

/** The times of one member's latest failures and link losses, in one ring buffer each. */
final class FlapHistory {

    /** The number of failures or link losses tolerated within the window. One more is flapping. */
    static final int MAX_FAILURES = 4;

    /** The length of the window: five minutes. */
    static final long WINDOW_NANOS = 300_000_000_000L;

    /** The latest description of the member. */
    Member member;

    /** Whether it is suspected or dead. Going from suspected to dead is not another failure. */
    boolean down;

    /** Whether it is suspected, and not yet dead. */
    boolean suspected;

    private final long[] failedAt = new long[MAX_FAILURES + 1];
    private final long[] lostAt = new long[MAX_FAILURES + 1];
    private int failures;
    private int losses;

    FlapHistory(Member member) {
        this.member = member;
    }

    /** Records a change from alive to suspected or dead. */
    void recordFailure(long now) {
        failedAt[failures++ % failedAt.length] = now;
    }

    /** Records a lost link. */
    void recordLinkLoss(long now) {
        lostAt[losses++ % lostAt.length] = now;
    }

    boolean isFlapping(long now) {
        return isTooMany(failures, failedAt, now) || hasFlappingLink(now);
    }

    boolean hasFlappingLink(long now) {
        return isTooMany(losses, lostAt, now);
    }

    /** Returns whether every entry has left the window. */
    boolean isExpired(long now) {
        return isOld(failures, failedAt, now) && isOld(losses, lostAt, now);
    }

    /** Returns when the next relevant entry leaves the window: the newest or the oldest of either buffer. */
    long nextChange(long now) {
        return Math.min(nextEnd(failures, failedAt, now), nextEnd(losses, lostAt, now));
    }

    private static long nextEnd(int count, long[] times, long now) {
        long end = now + WINDOW_NANOS;
        if (count > 0 && !isOld(count, times, now)) {
            end = Math.min(end, times[(count - 1) % times.length] + WINDOW_NANOS);
        }
        if (isTooMany(count, times, now)) {
            end = Math.min(end, times[count % times.length] + WINDOW_NANOS);
        }
        return end;
    }

    /** Returns whether the buffer is full and its oldest entry, the next to be overwritten, is within the window. */
    private static boolean isTooMany(int count, long[] times, long now) {
        return count > MAX_FAILURES && now - times[count % times.length] < WINDOW_NANOS;
    }

    private static boolean isOld(int count, long[] times, long now) {
        return count == 0 || now - times[(count - 1) % times.length] >= WINDOW_NANOS;
    }
}
