package dev.grapevine.protocol.tuning;

import dev.grapevine.protocol.step.Pace.Reason;
import dev.grapevine.protocol.step.TopicPace;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/**
 * Adapts the digest interval, retry timeout and repair rate of topics to the loss rate, round-trip time, number of
 * links and bandwidth budget.
 *
 * <ul>
 *   <li>Both intervals shrink as loss rises. The cost of waiting grows with loss x interval and the cost of digests
 *       with 1 / interval, so their sum is minimal when the interval is proportional to 1 / sqrt(loss). The configured
 *       value applies at the loss threshold, and about a third of it at 50% loss.
 *   <li>Neither interval is shorter than the round-trip time, up to 5 s. An earlier digest or retry would be redundant.
 *   <li>An eighth of the budget is for digests, and must cover one stream per linked peer in each round. The rest is
 *       for repairs. The repair burst is one round trip's worth of it, because a lagging reader requests more once per
 *       round trip. It is at least one frame, and at most what fits in an outbox beside other traffic.
 * </ul>
 */
final class TopicTuning {

    /** The divisor of the budget that gives the share of digests. */
    private static final int DIGEST_PART = 8;

    /** The approximate size of a digest of one stream. */
    private static final int STREAM_BYTES = 100;

    private static final long MIN_BURST = 64 << 10;
    private static final long MAX_BURST = 4 << 20;

    /** Repairs are sent on ticks, so the burst covers at least two default tick intervals. */
    private static final long TICKS_NANOS = 100_000_000;

    private final TuningSettings settings;
    private final TopicPace configured;

    TopicTuning(TuningSettings settings, TopicPace configured) {
        this.settings = settings;
        this.configured = configured;
    }

    TopicPace pace(double loss, long roundTrip, int links) {
        Set<Reason> reasons = EnumSet.noneOf(Reason.class);
        long digests = configured.digestInterval().toNanos();
        long retry = configured.pullRetry().toNanos();
        if (settings.adaptive() && loss >= TuningCore.IGNORED_LOSS) {
            double part = Math.sqrt(TuningCore.IGNORED_LOSS / Math.min(loss, TuningCore.MAX_LOSS));
            digests = (long) Math.ceil(digests * part);
            retry = (long) Math.ceil(retry * part);
            reasons.add(Reason.LOSS);
        }
        long answer = settings.adaptive() ? Math.min(roundTrip, TuningCore.MAX_INTERVAL_NANOS) : 0;
        if (answer > Math.min(digests, retry)) {
            digests = Math.max(digests, answer);
            retry = Math.max(retry, answer);
            reasons.add(Reason.ROUND_TRIP);
        }
        return withinBudget(digests, retry, answer, links, reasons);
    }

    private TopicPace withinBudget(long digests, long retry, long answer, int links, Set<Reason> reasons) {
        long all = settings.topicBytesPerSecond();
        if (all == 0) {
            return new TopicPace(Duration.ofNanos(digests), Duration.ofNanos(retry), 0, 0, 0, reasons);
        }
        reasons.add(Reason.BUDGET);
        long forDigests = all / DIGEST_PART;
        long forRepairs = all - forDigests;
        long round = (long) Math.min(TuningCore.MAX_INTERVAL_NANOS, links * STREAM_BYTES * 1e9 / forDigests);
        double delay = Math.max(answer, TICKS_NANOS) / 1e9;
        long burst = (long) Math.max(MIN_BURST, Math.min(MAX_BURST, forRepairs * delay));
        return new TopicPace(
                Duration.ofNanos(Math.max(digests, round)),
                Duration.ofNanos(retry),
                forDigests,
                forRepairs,
                burst,
                reasons);
    }
}
