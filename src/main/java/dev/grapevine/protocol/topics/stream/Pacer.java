package dev.grapevine.protocol.topics.stream;

import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.step.TopicPace;
import java.util.random.RandomGenerator;

/**
 * When streams are told of and what is missing is asked for again: as set, until what was measured or a budget makes another
 * {@link TopicPace}. A round of digests that sent more than it may puts the next one off until that is paid for.
 */
public final class Pacer {

    private final RandomGenerator random;
    private final long configuredInterval;
    private final long idleInterval;
    private final long configuredRetry;
    private TopicPace pace;
    private long interval;
    private long retry;

    /** How many rounds of digests come twice as soon. */
    private int fastRoundsLeft;

    private boolean owes;
    private long paidAt;

    /**
     * All as set.
     *
     * @param settings the intervals
     * @param random for their jitter
     */
    public Pacer(DisseminationSettings settings, RandomGenerator random) {
        this.random = random;
        this.configuredInterval = settings.digestInterval().toNanos();
        this.idleInterval = settings.idleDigestInterval().toNanos();
        this.configuredRetry = settings.pullRetry().toNanos();
        this.pace = configured(settings);
        this.interval = configuredInterval;
        this.retry = configuredRetry;
    }

    /** Returns the rates that the settings define, which apply until others are set. */
    public static TopicPace configured(DisseminationSettings settings) {
        return TopicPace.of(settings.digestInterval(), settings.pullRetry());
    }

    /** Sets the rates, and returns whether they differ from the current ones. */
    public boolean pace(TopicPace changed) {
        if (changed.equals(pace)) {
            return false;
        }
        pace = changed;
        interval = changed.digestInterval().toNanos();
        retry = changed.pullRetry().toNanos();
        return true;
    }

    /** How long an answer may take until the same is asked for again. */
    public long retryNanos() {
        return retry;
    }

    /** As much, but not less than was set: how long to wait until somebody else is tried, or all are asked anew. */
    public long failoverNanos() {
        return Math.max(retry, configuredRetry);
    }

    /** How long a stream has gone on no more when it rests; so soon it is told of. */
    long digestInterval() {
        return interval;
    }

    /** Something was lost, so a peer may not know of the newest message. */
    public void lost() {
        fastRoundsLeft = Limits.DIGEST_REPEATS_AFTER_LOSS;
    }

    /** How often a publication is told of: for as long as was set, however short the intervals are. */
    public int digestRepeats() {
        return (int) Math.ceil(Limits.DIGEST_REPEATS * Math.max(1, (double) configuredInterval / interval));
    }

    /** How many bytes of digests a round may send, unless a single stream takes more. */
    public long digestBytes() {
        double bytes = pace.digestBytesPerSecond() * (interval / 1e9);
        return pace.digestBytesPerSecond() == 0 ? Long.MAX_VALUE : Math.max(1, (long) bytes);
    }

    /** A round of digests sent so many bytes. */
    public void sent(long bytes, long now) {
        double pays = 0;
        fastRoundsLeft = Math.max(0, fastRoundsLeft - 1);
        if (pace.digestBytesPerSecond() > 0) {
            pays = bytes * 1e9 / pace.digestBytesPerSecond();
        } else if (fastRoundsLeft > 0 || interval < configuredInterval) {
            pays = Math.min((double) configuredInterval, bytes * 1e9 / Limits.QUICK_DIGEST_BYTES_PER_SECOND);
        }
        owes = pays > 0;
        paidAt = now + (long) pays;
    }

    /** When the next round of digests is due, if there is anything to tell. */
    public long nextDigests(long now) {
        return notBeforePaid(now + jittered(fastRoundsLeft > 0 ? interval / 2 : interval));
    }

    /** When all streams are told of that were not told of for long. */
    public long nextIdle(long now) {
        return now + jittered(idleInterval);
    }

    /** A time, or when the last round of digests is paid for if that is later. */
    public long notBeforePaid(long time) {
        return owes && paidAt - time > 0 ? paidAt : time;
    }

    /** Within a tenth, so that members that started together do not stay in step. */
    private long jittered(long nanos) {
        return (long) (nanos * (0.9 + 0.2 * random.nextDouble()));
    }
}
