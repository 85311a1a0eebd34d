package dev.grapevine.protocol.topics.stream;

import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.step.TopicPace;
import java.util.random.RandomGenerator;

/**
 * Times digests and retries: as configured, until measurements or a budget supply another {@link TopicPace}. A round of
 * digests that exceeds its byte budget delays the next round until the excess is paid off.
 */
public final class Pacer {

    private final RandomGenerator random;
    private final long configuredInterval;
    private final long idleInterval;
    private final long configuredRetry;
    private TopicPace pace;
    private long interval;
    private long retry;

    /** How many more rounds of digests use half the interval. */
    private int fastRoundsLeft;

    private boolean owes;
    private long paidAt;

    /**
     * Creates a pacer with the configured rates.
     *
     * @param settings the intervals
     * @param random the source of jitter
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

    /** Returns how long to wait for a response before repeating a request. */
    public long retryNanos() {
        return retry;
    }

    /** Returns how long to wait before trying another peer or round: the retry timeout, at least as configured. */
    public long failoverNanos() {
        return Math.max(retry, configuredRetry);
    }

    /** Returns the digest interval, which is also how long a stream must be unchanged to count as quiet. */
    long digestInterval() {
        return interval;
    }

    /** Speeds up digests after a loss, since a peer may not know of the newest message. */
    public void lost() {
        fastRoundsLeft = Limits.DIGEST_REPEATS_AFTER_LOSS;
    }

    /** Returns how many digests repeat a publication, so that they span the configured time at any interval. */
    public int digestRepeats() {
        return (int) Math.ceil(Limits.DIGEST_REPEATS * Math.max(1, (double) configuredInterval / interval));
    }

    /** Returns the byte budget of one round of digests. A single stream may exceed it. */
    public long digestBytes() {
        double bytes = pace.digestBytesPerSecond() * (interval / 1e9);
        return pace.digestBytesPerSecond() == 0 ? Long.MAX_VALUE : Math.max(1, (long) bytes);
    }

    /** Records the size of a round of digests. */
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

    /** Returns when the next round of digests is due, if there is anything to send. */
    public long nextDigests(long now) {
        return notBeforePaid(now + jittered(fastRoundsLeft > 0 ? interval / 2 : interval));
    }

    /** Returns when the next idle digest is due. */
    public long nextIdle(long now) {
        return now + jittered(idleInterval);
    }

    /** Returns the given time, or the time when the last round of digests is paid off if that is later. */
    public long notBeforePaid(long time) {
        return owes && paidAt - time > 0 ? paidAt : time;
    }

    /** Returns a random delay of less than the given time. */
    public long within(long nanos) {
        return (long) (nanos * random.nextDouble());
    }

    /** Adds up to 10% of jitter either way, so that members that started together do not stay synchronised. */
    private long jittered(long nanos) {
        return (long) (nanos * (0.9 + 0.2 * random.nextDouble()));
    }
}
