package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;
import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;

/**
 * Makes the hosts' wall clocks wrong, and tracks how far they have been apart. One clock that is over a minute away from
 * the others excuses nothing if two of them were there to compare with. Times are milliseconds.
 */
final class Clocks {

    static final String UNCORRECTED = "clocks differed by under a minute, or had no majority";

    /** Two are within the minute that members tolerate, and two beyond it. */
    static final List<Long> ERRORS = List.of(5_000L, 30_000L, 90_000L, 3_600_000L);

    private static final long TOLERANCE = 60_000;

    /** Covers {@link Feature#CLOCK_SKEW}. */
    private static final long MARGIN = 5_000;

    /** A period in which a host's clock has one error. It begins with a jump. */
    private static final class Period {
        final int host;
        final long from;
        final long jump;
        final long error;
        long to = Instance.NEVER;

        Period(int host, long from, long jump, long error) {
            this.host = host;
            this.from = from;
            this.jump = jump;
            this.error = error;
        }
    }

    private final SimulatedCluster cluster;
    private final Timeline timeline;
    private final Period[] current;
    private final List<Period> periods = new ArrayList<>();

    Clocks(SimulatedCluster cluster, Plan plan, Timeline timeline) {
        this.cluster = cluster;
        this.timeline = timeline;
        current = new Period[plan.members() + 1];
        Arrays.setAll(current, host -> new Period(host, 0, 0, 0));
        periods.addAll(List.of(current));
        if (plan.has(Feature.WRONG_CLOCK)) {
            SimulationRandom random = SimulationRandom.derive(plan.seed(), "clock");
            step(random.nextInt(plan.members()), error(random.nextInt(ERRORS.size()), random.nextBoolean()));
        }
    }

    static long error(long choice, boolean isFast) {
        return ERRORS.get((int) (choice % ERRORS.size())) * (isFast ? 1 : -1);
    }

    long error(int host) {
        return current[host].error;
    }

    void step(int host, long millis) {
        current[host].to = timeline.now();
        current[host] = new Period(host, timeline.now(), millis, error(host) + millis);
        periods.add(current[host]);
        cluster.faults().clock(host, Duration.ofMillis(error(host)));
    }

    /**
     * Returns the largest difference between any two uncorrected readings of the clocks since a time. Timestamps never go
     * back, so an error outlasts its repair by its own size.
     */
    long errorSince(long from) {
        LongSummaryStatistics errors = periods.stream()
                .filter(period -> period.to + Math.abs(period.error) >= from)
                .mapToLong(this::remainingError)
                .summaryStatistics();
        return errors.getMax() - errors.getMin();
    }

    /** Until it has compared its clock, a member keeps the time that it had before the jump. */
    private long remainingError(Period period) {
        if (!isOutlier(period) || !isCompared(period)) {
            return period.error;
        }
        return periods.subList(0, periods.indexOf(period)).stream()
                .filter(earlier -> earlier.host == period.host)
                .reduce((first, later) -> later)
                .map(this::remainingError)
                .orElse(0L);
    }

    private boolean isOutlier(Period period) {
        if (Math.abs(period.error) <= TOLERANCE) {
            return false;
        }
        LongSummaryStatistics others = periods.stream()
                .filter(other -> other.host != period.host && other.from <= period.to && period.from <= other.to)
                .mapToLong(other -> other.error)
                .summaryStatistics();
        return others.getMax() - others.getMin() < TOLERANCE - MARGIN
                && Math.max(period.error - others.getMax(), others.getMin() - period.error) > TOLERANCE + MARGIN;
    }

    private boolean isCompared(Period period) {
        return timeline.instances.stream()
                .filter(instance -> instance.host == period.host)
                .filter(instance -> instance.readyAt <= Math.min(period.to, timeline.now()))
                .filter(instance -> instance.exitedAt >= period.from)
                .allMatch(instance -> hasWitnesses(instance, period));
    }

    /** An instance that starts with a wrong clock must reach two others. A running one may also be cut off from them. */
    private boolean hasWitnesses(Instance instance, Period period) {
        long from = Math.max(period.from, instance.readyAt);
        long to = from + Timeline.TRANSFER;
        boolean seesRefusals = timeline.during(instance.startedAt, period.to).anyMatch(Outage::refusesConnections);
        return timeline.instances.stream()
                        .filter(other -> other.host != instance.host && other.startedAt < from && other.leftAt > to)
                        .filter(other -> timeline.wereConnected(instance, other, from, to)
                                || (!seesRefusals && knowsThroughout(instance, other, period)))
                        .count()
                >= 2;
    }

    private boolean knowsThroughout(Instance instance, Instance other, Period period) {
        long metAt = Math.max(instance.readyAt, other.readyAt);
        return metAt + Timeline.TRANSFER < period.from
                && timeline.wereConnected(instance, other, metAt, metAt + Timeline.TRANSFER)
                && other.leftAt > Math.min(period.to, timeline.now());
    }

    /** Excuses a deadline that was missed by no more than the clocks have differed since it was set. */
    Waiver unlessWrongBy(long millis, long since) {
        return unless(UNCORRECTED, () -> Math.max(1, millis) <= errorSince(since));
    }

    /** As {@link #unlessWrongBy}, for a check that repeats until the delay exceeds the difference. */
    Waiver upToError(long delay, long since) {
        return upTo(UNCORRECTED, () -> delay <= errorSince(since));
    }

    /** Returns when some hosts' clocks jumped forward. A holder cannot tell that from a suspended virtual machine. */
    LongStream jumps(IntPredicate hosts) {
        return periods.stream()
                .filter(period -> period.jump > 0 && hosts.test(period.host))
                .mapToLong(period -> period.from);
    }
}
