package dev.grapevine.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A timed sequence of faults, either scripted or generated from a seed.
 *
 * <pre>{@code
 * FaultSchedule script = new FaultSchedule()
 *     .at(Duration.ofSeconds(2), faults -> faults.crash(0))
 *     .at(Duration.ofSeconds(5), faults -> faults.restart(0));
 * cluster.play(script);
 * }</pre>
 */
public final class FaultSchedule {

    private final List<Step> steps = new ArrayList<>();

    /** Creates an empty schedule. */
    public FaultSchedule() {}

    /**
     * Adds a fault.
     *
     * @param after the delay from the moment at which the schedule is played
     * @param fault injects the fault
     * @return this schedule
     */
    public FaultSchedule at(Duration after, Consumer<Faults> fault) {
        steps.add(new Step(after, fault));
        return this;
    }

    /**
     * Generates a schedule with one fault of each given kind, with random start times, members and durations.
     *
     * @param seed the seed, which determines the schedule
     * @param members the number of members, at least 2
     * @param length the time within which all faults begin and end, except for a crash without a restart
     * @param kinds the kinds of faults
     * @return the schedule
     */
    public static FaultSchedule random(long seed, int members, Duration length, Set<Kind> kinds) {
        FaultSchedule schedule = new FaultSchedule();
        SimulationRandom random = SimulationRandom.derive(seed, "faults");
        for (Kind kind : Kind.values()) {
            if (kinds.contains(kind)) {
                schedule.draw(kind, random, members, length);
            }
        }
        return schedule;
    }

    private void draw(Kind kind, SimulationRandom random, int members, Duration length) {
        long from = random.nextLong(length.toNanos() * 3 / 4);
        Duration begin = Duration.ofNanos(from);
        Duration end = Duration.ofNanos(random.nextLong(from, length.toNanos()) + 1);
        int victim = random.nextInt(members);
        double probability = random.nextInt(1, 16) / 100.0;
        switch (kind) {
            case LOSS -> at(begin, faults -> faults.loss(probability)).at(end, faults -> faults.loss(0));
            case DUPLICATION ->
                at(begin, faults -> faults.duplication(probability)).at(end, faults -> faults.duplication(0));
            case REORDERING ->
                at(begin, faults -> faults.reordering(probability)).at(end, faults -> faults.reordering(0));
            case PARTITION -> split(random, members, begin, end, false);
            case ONE_WAY_PARTITION -> split(random, members, begin, end, true);
            case STALL -> at(begin, faults -> faults.stall(victim, end.minus(begin)));
            case CRASH -> at(begin, faults -> faults.crash(victim));
            case RESTART -> at(begin, faults -> faults.crash(victim)).at(end, faults -> faults.restart(victim));
        }
    }

    private void split(SimulationRandom random, int members, Duration begin, Duration end, boolean oneWay) {
        TreeSet<Integer> one = new TreeSet<>();
        TreeSet<Integer> other = new TreeSet<>();
        int first = random.nextInt(members);
        for (int node = 0; node < members; node++) {
            boolean chosen = node == first || (node != (first + 1) % members && random.nextBoolean());
            (chosen ? one : other).add(node);
        }
        partition(begin, end, faults -> oneWay ? faults.partitionOneWay(one, other) : faults.partition(one, other));
    }

    private void partition(Duration begin, Duration end, Function<Faults, Partition> cut) {
        Partition[] made = new Partition[1];
        at(begin, faults -> made[0] = cut.apply(faults));
        at(end, faults -> made[0].heal());
    }

    /**
     * Generates a schedule with one fault of each given kind on one member's link, with random times and severities.
     *
     * @param seed the seed, which determines the schedule
     * @param members the number of members, at least 3
     * @param victim the member whose link has the faults
     * @param length the faults begin in the first quarter of this time, and end together in the last
     * @param kinds the kinds of faults
     * @return the schedule, which can be played together with a {@link #random} one
     */
    public static FaultSchedule randomLinkFaults(
            long seed, int members, int victim, Duration length, Set<LinkFault> kinds) {
        if (members < 3) {
            throw new IllegalArgumentException("members must be at least 3, but was " + members);
        }
        FaultSchedule schedule = new FaultSchedule();
        SimulationRandom random = SimulationRandom.derive(seed, "link faults");
        long quarter = length.toNanos() / 4;
        Duration end = length.minusNanos(random.nextLong(quarter));
        for (LinkFault kind : new TreeSet<>(kinds)) {
            Duration begin = Duration.ofNanos(random.nextLong(quarter));
            int severity = random.nextInt(1, 11);
            int relay = (victim + random.nextInt(1, members)) % members;
            switch (kind) {
                case THIN -> schedule.at(begin, faults -> faults.thinLink(victim, 1_250_000 / severity));
                case DISTANT ->
                    schedule.at(begin, faults -> faults.distantLink(victim, Duration.ofMillis(15L * severity)));
                case LOSSY -> schedule.at(begin, faults -> faults.lossyLink(victim, severity / 25.0));
                case MTU_BLACK_HOLE -> schedule.at(begin, faults -> faults.mtuBlackHole(victim));
                case FORGOTTEN_CONNECTIONS -> schedule.at(begin, faults -> faults.forgetConnections(victim));
                case REPEATED_OUTAGE -> {
                    Duration outage =
                            end.minus(begin).multipliedBy(50 - severity).dividedBy(100);
                    schedule.partition(begin, begin.plus(outage), faults -> faults.isolate(victim, Set.of()));
                    schedule.partition(end.minus(outage), end, faults -> faults.isolate(victim, Set.of()));
                }
                case PARTIAL_REACHABILITY ->
                    schedule.partition(begin, end, faults -> faults.isolate(victim, Set.of(relay)));
            }
        }
        return schedule.at(end, faults -> faults.healLink(victim));
    }

    /** Submits each step to the scheduler. */
    void play(SimulationScheduler scheduler, Faults faults) {
        for (Step step : steps) {
            scheduler.schedule(() -> step.fault().accept(faults), step.after().toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    /** The kinds of faults that a generated schedule can contain. */
    public enum Kind {
        /** Between 1% and 15% of frames are lost. */
        LOSS,
        /** Between 1% and 15% of wire frames arrive twice. */
        DUPLICATION,
        /** Between 1% and 15% of wire frames are overtaken by later ones. */
        REORDERING,
        /** The members are split into two groups that cannot reach each other. */
        PARTITION,
        /** Traffic between two groups is blocked in one direction only. */
        ONE_WAY_PARTITION,
        /** A member's process is paused and later resumed. */
        STALL,
        /** A member's process is killed and not restarted. */
        CRASH,
        /** A member's process is killed and restarted. */
        RESTART
    }

    /** The kinds of faults that a generated schedule can inject into one member's link. */
    public enum LinkFault {
        /** The link carries between 1 and 10 Mbit/s. */
        THIN,
        /** Round trips take between 30 and 300 ms longer. */
        DISTANT,
        /** Between 4% and 40% of packets are lost and retransmitted. */
        LOSSY,
        /** Full-sized packets are lost. */
        MTU_BLACK_HOLE,
        /** The open connections carry nothing more, while new ones work. */
        FORGOTTEN_CONNECTIONS,
        /** The member is unreachable twice, with little time to catch up in between. */
        REPEATED_OUTAGE,
        /** The member reaches only one other member. */
        PARTIAL_REACHABILITY
    }

    private record Step(Duration after, Consumer<Faults> fault) {}
}
