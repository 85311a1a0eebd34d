package dev.grapevine.protocol.tuning;

import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Pace;
import dev.grapevine.protocol.step.Pace.Reason;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.step.TopicPace;
import dev.grapevine.protocol.step.Tuning;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Adapts gossip to the measured conditions within a bandwidth budget: the fanout to cluster size and loss, and the
 * interval and batch size to the round-trip time. {@link TopicTuning} does the same for topic repair. It re-evaluates
 * every {@value #WINDOW_SECONDS} s, and immediately when the cluster size requires another fanout. {@link Effect.Tuned}
 * reports every change with its inputs.
 *
 * <ul>
 *   <li>At loss rate ε, a fanout f acts like f (1 − ε), so it is raised to f / (1 − ε), at most doubled and at most to
 *       {@value #MAX_FANOUT}. A loss rate below {@value #IGNORED_LOSS} is ignored, because a few probes cannot measure
 *       it.
 *   <li>A round lasts at least one round trip (Demers et al., 1987, count cycles in which all contacts complete). The
 *       batch size grows in proportion, up to {@value #MAX_BATCH} bytes.
 *   <li>If that exceeds the budget, batches shrink first, down to {@value #MIN_BATCH} bytes (one packet). Then rounds
 *       get longer, up to 5 s, and finally the fanout is reduced.
 * </ul>
 *
 * <p>Loss is the share of successful probes that needed an indirect probe. Retransmission requests do not count,
 * because a member that was paused requests everything. Loss never makes a member give up sooner.
 *
 * <p>Half of the gossip budget is for membership updates, and half for writes. Urgent updates may exceed the budget,
 * and later rounds make up for that.
 *
 * <p>The core owns the loss estimate, the recent {@link RoundTrips} and the current {@link Tuning}.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Rates derive from the configured ones, never from the previous tuning, so adaptations do not accumulate.
 *   <li>The current tuning is the last one reported. A change within the hysteresis is neither applied nor reported.
 * </ul>
 *
 * @hidden
 */
public final class TuningCore {

    /** The maximum fanout that loss can cause. */
    static final int MAX_FANOUT = 16;

    /** The loss rate below which nothing is adapted. */
    static final double IGNORED_LOSS = 0.05;

    /** The highest loss rate that is compensated. More indicates a different fault. */
    static final double MAX_LOSS = 0.5;

    static final int MIN_BATCH = 1400;
    static final int MAX_BATCH = 48 << 10;

    /** The maximum interval that a budget or round-trip time can cause. */
    static final long MAX_INTERVAL_NANOS = 5_000_000_000L;

    private static final int WINDOW_SECONDS = 5;
    private static final long WINDOW_NANOS = WINDOW_SECONDS * 1_000_000_000L;

    /** The sample count at which the counters are halved, so the loss rate covers the last 20 to 40 answers. */
    private static final double DECAY_SAMPLES = 40;

    /** The minimum number of answers for a loss estimate. */
    private static final double MIN_SAMPLES = 10;

    /** The relative change of an interval or batch size up to which it is ignored as noise. */
    private static final double HYSTERESIS = 0.25;

    private final TuningSettings settings;
    private final Pace configuredWrites;
    private final TopicTuning topics;
    private final RoundTrips roundTrips = new RoundTrips();
    private double answered;
    private double answeredIndirectly;
    private long nextEvaluation;
    private @Nullable Pace configuredMembership;
    private @Nullable Tuning current;

    /**
     * Creates a core without measurements.
     *
     * @param settings whether to adapt, and the budgets
     * @param writes the configured gossip rate for store writes
     * @param topics the configured intervals for topics
     * @param now the current time
     */
    public TuningCore(TuningSettings settings, Pace writes, TopicPace topics, Time now) {
        this.settings = settings;
        this.configuredWrites = writes;
        this.topics = new TopicTuning(settings, topics);
        this.nextEvaluation = now.nanos() + WINDOW_NANOS;
    }

    /**
     * Records a protocol event. Direct and indirect probe acks feed the loss estimate.
     *
     * @param event the event
     * @param count the number of occurrences
     */
    public void noted(ProtocolEvent event, long count) {
        boolean indirect = event == ProtocolEvent.PROBE_ACKED_INDIRECTLY;
        if (!indirect && event != ProtocolEvent.PROBE_ACKED) {
            return;
        }
        answered += count;
        answeredIndirectly += indirect ? count : 0;
        if (answered > DECAY_SAMPLES) {
            answered /= 2;
            answeredIndirectly /= 2;
        }
    }

    /**
     * Records the round-trip time of a direct probe.
     *
     * @param nanos the round-trip time in nanoseconds
     */
    public void roundTrip(long nanos) {
        roundTrips.add(nanos);
    }

    /**
     * Re-evaluates the rates if that is due.
     *
     * @param members the number of present members
     * @param links the number of linked peers
     * @param membership the configured membership gossip rate for this cluster size
     * @param now the current time
     * @param out receives an effect if the rates change
     * @return the current decision
     */
    public Tuning tick(int members, int links, Pace membership, Time now, Effects out) {
        Tuning before = current;
        boolean due = now.nanos() - nextEvaluation >= 0;
        if (before != null
                && !due
                && configuredMembership != null
                && membership.fanout() == configuredMembership.fanout()) {
            return before;
        }
        configuredMembership = membership;
        Tuning next = decide(members, links, membership);
        if (due) {
            nextEvaluation = now.nanos() + WINDOW_NANOS;
        }
        if (before != null && isAlike(before, next)) {
            return before;
        }
        current = next;
        out.add(new Effect.Tuned(next));
        return next;
    }

    private static boolean isAlike(Tuning before, Tuning next) {
        return isAlike(before.membership(), next.membership())
                && isAlike(before.writes(), next.writes())
                && isAlike(before.topics(), next.topics());
    }

    private Tuning decide(int members, int links, Pace membership) {
        double loss = answered < MIN_SAMPLES ? 0 : answeredIndirectly / answered;
        long roundTrip = roundTrips.bound();
        return new Tuning(
                members,
                loss,
                Duration.ofNanos(roundTrip),
                settings.bytesPerSecond(),
                pace(membership, loss, roundTrip),
                pace(configuredWrites, loss, roundTrip),
                topics.pace(loss, roundTrip, links));
    }

    private Pace pace(Pace configured, double loss, long roundTrip) {
        Set<Reason> reasons = EnumSet.noneOf(Reason.class);
        reasons.addAll(configured.reasons());
        int fanout = configured.fanout();
        long interval = configured.interval().toNanos();
        int batch = configured.batchBytes();
        if (settings.adaptive() && loss >= IGNORED_LOSS) {
            int more = (int) Math.ceil(fanout / (1 - Math.min(loss, MAX_LOSS)));
            fanout = Math.max(fanout, Math.min(MAX_FANOUT, more));
            reasons.add(Reason.LOSS);
        }
        boolean stretchesToRoundTrip = settings.adaptive() && roundTrip > interval && interval < MAX_INTERVAL_NANOS;
        if (stretchesToRoundTrip) {
            long longer = Math.min(roundTrip, MAX_INTERVAL_NANOS);
            batch = (int) Math.max(batch, Math.min(MAX_BATCH, batch * (double) longer / interval));
            interval = longer;
            reasons.add(Reason.ROUND_TRIP);
        }
        Pace wanted = new Pace(fanout, Duration.ofNanos(interval), batch, settings.bytesPerSecond() / 2, reasons);
        return wanted.bytesPerSecond() == 0 ? wanted : withinBudget(wanted);
    }

    private static Pace withinBudget(Pace wanted) {
        double seconds = wanted.interval().toNanos() / 1e9;
        double round = wanted.bytesPerSecond() * seconds;
        if ((double) wanted.fanout() * wanted.batchBytes() <= round) {
            return wanted;
        }
        Set<Reason> reasons = EnumSet.of(Reason.BUDGET);
        reasons.addAll(wanted.reasons());
        int min = Math.min(MIN_BATCH, wanted.batchBytes());
        int batch = (int) Math.max(min, round / wanted.fanout());
        double longer = Math.max(
                seconds,
                Math.min(MAX_INTERVAL_NANOS / 1e9, (double) wanted.fanout() * batch / wanted.bytesPerSecond()));
        int fanout = (int) Math.max(1, Math.min(wanted.fanout(), wanted.bytesPerSecond() * longer / batch));
        return new Pace(fanout, Duration.ofNanos((long) (longer * 1e9)), batch, wanted.bytesPerSecond(), reasons);
    }

    private static boolean isAlike(Pace a, Pace b) {
        return a.fanout() == b.fanout()
                && a.reasons().equals(b.reasons())
                && isNear(a.interval().toMillis(), b.interval().toMillis())
                && isNear(a.batchBytes(), b.batchBytes());
    }

    private static boolean isAlike(TopicPace a, TopicPace b) {
        return a.reasons().equals(b.reasons())
                && isNear(a.digestInterval().toMillis(), b.digestInterval().toMillis())
                && isNear(a.pullRetry().toMillis(), b.pullRetry().toMillis())
                && isNear(a.repairBytesAtOnce(), b.repairBytesAtOnce());
    }

    private static boolean isNear(long a, long b) {
        return Math.abs(a - b) <= HYSTERESIS * a;
    }
}
