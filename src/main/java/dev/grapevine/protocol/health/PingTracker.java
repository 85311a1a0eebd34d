package dev.grapevine.protocol.health;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Judges one link by the answers to its pings. Times are those of {@link LinkMonitor}, which omit local pauses. */
final class PingTracker {

    private static final long NONE = -1;

    /** The interval at which an unanswered ping is repeated, since a replaced connection or a full outbox loses it. */
    static final long RETRY_NANOS = 250_000_000L;

    /** How long a link must answer promptly after a timeout. */
    private static final long PROBATION_NANOS = 1_500_000_000L;

    /** The same after a slow answer on probation, which shows a lasting fault. */
    private static final long LONG_PROBATION_NANOS = 5_000_000_000L;

    /** Just below the 200 ms that a retransmission by TCP takes at least. */
    private static final long SLOW_NANOS = 190_000_000L;

    /** The timeouts after which a link is stalled although frames arrive, because it works in one direction only. */
    private static final int ONE_WAY_TIMEOUTS = 4;

    /** Three slow answers among the last twelve count as a timeout. */
    private static final int LOSSY_ANSWERS = 3;

    private static final int RECENT_ANSWERS = (1 << 12) - 1;
    private static final int MAX_DOUBLINGS = 4;

    /** How long a slow answer counts as recent. An idle link takes minutes to collect twelve answers. */
    private static final long RECENT_NANOS = 10_000_000_000L;

    private final long timeout;
    private final OverloadDetector overload;

    /** The sequence number of the oldest unanswered ping. */
    private long awaited = NONE;

    private long awaitedSince;
    private long latest = NONE;
    private long pingedAt;
    private long heardAt;
    private long progressAt;
    private long roundTrip = NONE;
    private long minRoundTrip = NONE;
    private long probationEnd;
    private long slowAt;
    private boolean isLate;
    private boolean isStalled;
    private boolean isUsed;

    /** One bit for each of the last answers, which is set if it was slow. */
    private int slowAnswers;

    /** Each replacement that did not help doubles the patience, so that a very thin link keeps its connection. */
    private int replacements;

    PingTracker(long timeout, OverloadDetector overload, long now) {
        this.timeout = timeout;
        this.overload = overload;
        this.pingedAt = now;
    }

    /** Starts over on a new connection. */
    void connected(long now) {
        replacements = Math.min(MAX_DOUBLINGS, replacements + (isStalled ? 1 : 0));
        isUsed |= awaited != NONE;
        awaited = NONE;
        isStalled = false;

        probationEnd = Math.max(probationEnd, now + PROBATION_NANOS);
    }

    /** Asks for a ping, because something depends on the link. Returns false if one is already asked for. */
    boolean use() {
        boolean isNew = !isUsed;
        isUsed = true;
        return isNew;
    }

    void pinged(long sequence, long now) {
        if (awaited == NONE) {
            awaited = sequence;
            awaitedSince = now;
        }
        latest = sequence;
        pingedAt = now;
        isUsed = false;
    }

    void heard(long now) {
        heardAt = now;
    }

    /** A link that delivers a backlog is slow, but a new connection would only lose what is in flight. */
    void progressed(long now) {
        heardAt = now;
        progressAt = now;
    }

    void answered(long sequence, long now) {
        if (awaited == NONE || sequence < awaited || sequence > latest) {
            return;
        }
        // An earlier ping that has no answer by now was dropped, which shows no backlog.
        long waited = now - (sequence == latest ? pingedAt : awaitedSince);
        if (sequence == awaited) {
            roundTrip = waited;
            minRoundTrip = minRoundTrip == NONE ? waited : Math.min(minRoundTrip, waited);
        }
        boolean isSlow = waited > SLOW_NANOS + allowance();
        slowAnswers = ((slowAnswers << 1) | (isSlow ? 1 : 0)) & RECENT_ANSWERS;
        slowAt = isSlow ? now : slowAt;
        boolean isLossy = Integer.bitCount(slowAnswers) >= LOSSY_ANSWERS;
        boolean startsProbation = isSlow && (isLate || isLossy);
        if (startsProbation) {
            isLate = true;
            probationEnd = now + (isLossy || awaitedSince < probationEnd ? LONG_PROBATION_NANOS : PROBATION_NANOS);
        } else if (!isLate || now >= probationEnd) {
            isLate = false;
            replacements = 0;
            probationEnd = 0;
        }
        awaited = NONE;
        isStalled = false;
    }

    void tick(long now) {
        if (awaited != NONE) {
            long limit = timeout + allowance();
            long patience = limit << replacements;
            isLate |= now - awaitedSince >= limit;
            isStalled |= now - Math.max(awaitedSince, heardAt) >= patience
                    || now - Math.max(awaitedSince, progressAt) >= ONE_WAY_TIMEOUTS * patience;
        }
    }

    /** Returns the delay that is not the link's fault: that of distance, and of an overload. */
    private long allowance() {
        return Math.min(timeout / 2, 2 * Math.max(0, minRoundTrip)) + overload.level() * timeout;
    }

    /**
     * Returns the time until the next ping.
     *
     * @param interval the interval for a healthy link that is in use
     * @param minRepeat the shortest interval for a link that is late or has not answered
     */
    long untilPing(long interval, long minRepeat, long now) {
        if (awaited != NONE) {
            return pingedAt + (isLate ? 2 * interval : Math.max(RETRY_NANOS, minRepeat)) - now;
        } else if (isLate) {
            return pingedAt + Math.max(interval / 5, minRepeat) - now;
        }
        return isUsed ? pingedAt + interval - now : Long.MAX_VALUE;
    }

    /** Returns whether the link answers in time, which it does again well before its probation ends. */
    boolean isPrompt(long now) {
        boolean isOverdue = awaited != NONE && now - awaitedSince > SLOW_NANOS + allowance();
        return !isLate || (!isOverdue && (slowAnswers & 1) == 0 && Integer.bitCount(slowAnswers) < LOSSY_ANSWERS);
    }

    /** Returns whether a recent answer was slow, or the next one will be. */
    boolean wasSlow(long now) {
        return (slowAnswers != 0 && now - slowAt < RECENT_NANOS)
                || (awaited != NONE && now - awaitedSince > SLOW_NANOS + allowance());
    }

    /** Returns whether the link has been stalled for as long as publishers would wait, or despite a new connection. */
    boolean isBroken(long now) {
        return stallsRepeatedly() || (isStalled && now - awaitedSince >= LagDetector.GRACE_NANOS);
    }

    boolean stallsRepeatedly() {
        return replacements > 1;
    }

    boolean isAwaiting() {
        return awaited != NONE;
    }

    /** Returns whether a ping has timed out, and the link has not answered promptly for long enough since. */
    boolean isLate() {
        return isLate;
    }

    boolean isStalled() {
        return isStalled;
    }

    @Nullable Duration roundTrip() {
        return roundTrip == NONE ? null : Duration.ofNanos(roundTrip);
    }
}
