package dev.grapevine.swarm;

import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Fault.Aim;
import dev.grapevine.swarm.Fault.Kind;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Draws plans from seeds (Groce et al.): each omits most features and faults, because one hides the bugs of another. */
@NullMarked
final class PlanGenerator {

    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final int KINDS_IN_TURN = 3;

    private static final int TURNS_FOR_ALL_KINDS = (KINDS.size() + KINDS_IN_TURN - 1) / KINDS_IN_TURN;
    private static final int TURNS = 2 * TURNS_FOR_ALL_KINDS;

    /** Within so many consecutive seeds, the aimed plans bring every workload together with every kind of fault twice. */
    static final int CYCLE = Feature.WORKLOADS.size() * TURNS;

    /** These alternate. Each later workload has its seeds at the end of a cycle, so that the known ones keep their plans. */
    private static final List<Feature> ALTERNATING = Feature.WORKLOADS.subList(0, 15);

    /** The protocols' timeouts: from the read lease, over suspicions and leases, to the removal of a whole side. */
    private static final List<Long> TIMEOUTS =
            List.of(100L, 250L, 500L, 750L, 1_000L, 2_000L, 3_000L, 5_500L, 8_500L, 9_500L, 10_000L, 24_000L);

    private static final int AIMED_FAULTS = 24;

    private PlanGenerator() {}

    /** Many features, and a few faults at random moments. */
    static Plan mixed(long seed) {
        SimulationRandom random = SimulationRandom.derive(seed, "plan");
        int members = random.nextBoolean() ? random.nextInt(2, 5) : random.nextInt(1, 8);
        SimulationRandom added = SimulationRandom.derive(seed, "added features"); // known seeds keep their faults
        Plan plan = Plan.plan(
                seed,
                members,
                Stream.of(Feature.values())
                        .filter(feature -> feature.compareTo(Feature.BUSY) < 0
                                && (feature.compareTo(Feature.SMALL_BUFFERS) >= 0 ? added : random).nextInt(100) < 40)
                        .toArray(Feature[]::new));
        for (int count = random.nextInt(1, 7); count > 0; count--) {
            long duration = random.nextLong(random.nextInt(3) == 0 ? 3_000 : 40_000);
            Kind kind = KINDS.get(random.nextInt(KINDS.size() - 1));
            plan = plan.fault(kind, drawTime(plan, random), duration, drawHosts(members, random));
        }
        SimulationRandom cpu = SimulationRandom.derive(seed, "starvation");
        // Small buffers suffice only for subscribers that keep up, which starved ones do not.
        return withMostlyDefaults(
                cpu.nextInt(3) > 0 || plan.has(Feature.SMALL_BUFFERS)
                        ? plan
                        : plan.fault(Kind.STARVE, drawTime(plan, cpu), cpu.nextLong(30_000), drawHosts(members, cpu)));
    }

    /** Decides on the voters and the seeds after the faults, so that the known seeds keep theirs. */
    private static Plan withMostlyDefaults(Plan plan) {
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "defaults");
        Set<Feature> features = EnumSet.noneOf(Feature.class);
        features.addAll(plan.features());
        if (random.nextBoolean()) {
            features.remove(Feature.EXPECTED_MEMBERS);
        }
        if (!features.contains(Feature.EXPECTED_MEMBERS)) {
            if (random.nextInt(4) > 0) {
                features.remove(Feature.ONE_SEED);
                features.add(Feature.CHANGING_SEEDS);
            }
            if (plan.has(Feature.LEASES) && random.nextInt(5) == 0) {
                features.add(Feature.LEASES_OF_ALL);
            }
        }
        return new Plan(plan.seed(), plan.members(), List.copyOf(features), plan.faults());
    }

    /** A third of the faults closely follow the start or the end of another, to hit joins, leaves and heals. */
    private static long drawTime(Plan plan, SimulationRandom random) {
        if (plan.faults().isEmpty() || random.nextInt(3) > 0) {
            return random.nextInt(12) == 0 ? 0 : random.nextLong(4_000, 32_000);
        }
        Fault other = pick(plan.faults(), random);
        return other.at() + (random.nextBoolean() ? other.duration() : 0) + random.nextLong(4L << random.nextInt(11));
    }

    private static Integer[] drawHosts(int members, SimulationRandom random) {
        int first = random.nextInt(members);
        return hosts(members, first, random.nextInt(3) > 0 ? 1 : 1 + random.nextInt(members));
    }

    private static Integer[] hosts(int members, int first, int count) {
        return IntStream.range(0, count).mapToObj(i -> (first + i) % members).toArray(Integer[]::new);
    }

    /** One or two busy workloads, and dozens of aimed faults of a few kinds. The workloads and the kinds take turns. */
    static Plan aimed(long seed) {
        SimulationRandom random = SimulationRandom.derive(seed, "aimed plan");
        int position = Math.floorMod(seed - 1, CYCLE);
        boolean alternates = position < ALTERNATING.size() * TURNS;
        int turn = alternates ? (position + 1) / ALTERNATING.size() : position % TURNS;
        Feature workload = Feature.WORKLOADS.get(alternates ? (position + 1) % ALTERNATING.size() : position / TURNS);
        List<Kind> kinds = new ArrayList<>();
        for (int i = 0; i < KINDS_IN_TURN; i++) {
            kinds.add(KINDS.get((turn + i * TURNS_FOR_ALL_KINDS) % KINDS.size()));
        }
        kinds.add(pick(List.of(Kind.PARTITION, Kind.PAUSE), random));
        Set<Feature> features = drawFeatures(workload, random);
        if (kinds.contains(Kind.FULL_DISK) || kinds.contains(Kind.LOSE_DISK)) {
            features.add(Feature.STORAGE);
        }
        // Only a power cut tells the sync policies apart.
        boolean isSynced = features.contains(Feature.STORAGE) && features.contains(Feature.SYNC_ALWAYS);
        kinds.add(isSynced ? Kind.POWER_CUT : pick(List.of(Kind.KILL, Kind.POWER_CUT, Kind.LEAVE_AND_STOP), random));
        int members = pick(List.of(2, 3, 3, 3, 3, 4, 5, 5), random);
        Plan plan = Plan.plan(seed, members, features.toArray(Feature[]::new));
        long at = 8_000;
        for (int i = 0; i < AIMED_FAULTS; i++) {
            Kind kind = i < kinds.size() ? kinds.get(i) : pick(kinds, random);
            long timeout = pick(TIMEOUTS, random);
            long duration = timeout + random.nextLong(-timeout / 10, timeout / 10);
            plan = strike(plan, kind, at, duration, random);
            at += drawInterval(kind, duration, random);
        }
        // A member that stays away makes the others do without their seed, or without a spare vote.
        return withMostlyDefaults(
                random.nextInt(6) > 0 && !plan.has(Feature.ONE_SEED)
                        ? plan
                        : plan.fault(Kind.KILL, random.nextLong(at / 2), at / 4, 0));
    }

    /** Returns whether a seed is in the half of its cycle in which every workload meets every kind of fault once. */
    static boolean isInFirstHalf(long seed) {
        int position = Math.floorMod(seed - 1, CYCLE);
        int turn = position < ALTERNATING.size() * TURNS ? position / ALTERNATING.size() : position % TURNS;
        return turn < TURNS_FOR_ALL_KINDS;
    }

    private static Set<Feature> drawFeatures(Feature workload, SimulationRandom random) {
        Set<Feature> features = EnumSet.of(workload, Feature.BUSY);
        if (random.nextInt(4) == 0) {
            features.add(pick(ALTERNATING, random));
        }
        for (Feature setting : List.of(
                Feature.EXPECTED_MEMBERS,
                Feature.STORAGE,
                Feature.SYNC_ALWAYS,
                Feature.CLOCK_SKEW,
                Feature.SHORT_LOG)) {
            if (random.nextBoolean()) {
                features.add(setting);
            }
        }
        for (Feature setting : List.of(
                Feature.ONE_SEED, Feature.LARGE_PAYLOADS, Feature.ZONES, Feature.STABLE_IDS, Feature.LOW_MAX_PEERS)) {
            if (random.nextInt(4) == 0) {
                features.add(setting);
            }
        }
        return features;
    }

    /** Mostly strikes the target itself, but also one of its peers, or several members. */
    private static Plan strike(Plan plan, Kind kind, long at, long duration, SimulationRandom random) {
        int members = plan.members();
        Aim aim = pick(List.of(Aim.IDLE, Aim.CALLER, Aim.FINISHER, Aim.HOLDER, Aim.LEAVER, Aim.JOINER), random);
        Integer[] hosts =
                switch (random.nextInt(8)) {
                    case 0 -> hosts(members, random.nextInt(1, members), 1);
                    case 1 -> hosts(members, 0, random.nextInt(1, members + 1));
                    case 2 -> hosts(members, 0, kind.exits() && plan.has(Feature.STORAGE) ? members : 1);
                    default -> hosts(members, 0, 1);
                };
        if (kind == Kind.PARTITION && duration > Outage.SUSPICION && duration % 2 == 0) {
            // The platform adds an instance on the target's side: the spare host is never among a fault's hosts.
            return plan.fault(kind, at, duration, aim, hosts(members, 1, members - 1))
                    .fault(Kind.SCALE_OUT, at + duration / 3, duration, 0);
        }
        Plan struck = plan.fault(kind, at, duration, aim, hosts);
        return switch (aim) {
            case LEAVER, JOINER ->
                struck.fault(
                        random.nextBoolean() ? Kind.STOP : Kind.LEAVE_AND_STOP, at + 1, 500, random.nextInt(members));
            default -> struck;
        };
    }

    /** The next fault overlaps this one, strikes during the recovery, or finds a healthy cluster. */
    private static long drawInterval(Kind kind, long duration, SimulationRandom random) {
        long recovery = Outage.recovery(kind, duration);
        return switch (random.nextInt(6)) {
            case 0 -> random.nextLong(duration);
            case 1, 2 -> duration + random.nextLong(Math.min(recovery, 3_000));
            default -> duration + Math.min(recovery, Timeline.RECOVERY) + random.nextLong(2_000);
        };
    }

    private static <T> T pick(List<T> choices, SimulationRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }
}
