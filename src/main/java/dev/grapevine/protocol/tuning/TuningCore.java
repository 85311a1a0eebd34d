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
 * Sets the pace of gossip by what the other cores tell: fanout by size and loss, interval and batch by the round trip, all
 * of it within a byte budget; and how topics find and repair what was lost ({@link TopicTuning}). It looks every {@value #WINDOW_SECONDS} s, and at once when the number of members asks for
 * another fanout; {@link Effect.Tuned} tells of every change with what it was made of.
 *
 * <ul>
 *   <li>Where a share ε of what is sent is lost, a fanout f works like f (1 − ε): it rises to f / (1 − ε), at most to
 *       {@value #MAX_FANOUT} and at most doubled. Below {@value #IGNORED_LOSS} it stays, since few probes tell so little.
 *   <li>A round lasts at least as long as an answer takes (Demers et al. 1987 count in cycles in which contacts are over),
 *       and says as much more as it is longer, up to {@value #MAX_BATCH} bytes.
 *   <li>If that costs more than the budget, first batches shrink, to {@value #MIN_BATCH} bytes at the least (a packet); then
 *       rounds become longer, up to 5 s; then the fanout falls.
 * </ul>
 *
 * <p>A pure, single-threaded state machine.
 */
public final class TuningCore {

    /** The highest fanout that loss makes. */
    static final int MAX_FANOUT = 16;

    /** Loss below this changes nothing. */
    static final double IGNORED_LOSS = 0.05;

    /** Loss above this is not made up for: something else is broken. */
    static final double MAX_LOSS = 0.5;

    static final int MIN_BATCH = 1400;
    static final int MAX_BATCH = 48 << 10;

    /** The longest round that a budget or a round trip makes. */
    static final long MAX_INTERVAL_NANOS = 5_000_000_000L;

    private static final int WINDOW_SECONDS = 5;
    private static final long WINDOW_NANOS = WINDOW_SECONDS * 1_000_000_000L;

    /** With so many answers older ones count half: the loss is that of the last 20 to 40, however slowly they come. */
    private static final double DECAY_SAMPLES = 40;

    /** Fewer answers than this tell nothing. */
    private static final double MIN_SAMPLES = 10;

    /** A change of interval or batch by less than this is none, so that the pace does not follow every flicker. */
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
     * A core that has measured nothing.
     *
     * @param settings whether to adapt, and the budget
     * @param writes the pace of rumors of writes as it was set
     * @param topics the pace of topics as it was set
     * @param now the time
     */
    public TuningCore(TuningSettings settings, Pace writes, TopicPace topics, Time now) {
        this.settings = settings;
        this.configuredWrites = writes;
        this.topics = new TopicTuning(settings, topics);
        this.nextEvaluation = now.nanos() + WINDOW_NANOS;
    }

    /**
     * Another core did or saw something.
     *
     * @param event what
     * @param count how often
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
     * A direct probe was answered.
     *
     * @param nanos after how many nanoseconds
     */
    public void roundTrip(long nanos) {
        roundTrips.add(nanos);
    }

    /**
     * Time has passed.
     *
     * @param members how many members are present
     * @param links how many peers this member has links to
     * @param membership the pace of news of members as it was set, for so many members
     * @param now the time
     * @param out told if the pace changes
     * @return the decision that holds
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
        if (before != null
                && isAlike(before.membership(), next.membership())
                && isAlike(before.writes(), next.writes())
                && isAlike(before.topics(), next.topics())) {
            return before;
        }
        current = next;
        out.add(new Effect.Tuned(next));
        return next;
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
        if (settings.adaptive() && roundTrip > interval && interval < MAX_INTERVAL_NANOS) {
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
