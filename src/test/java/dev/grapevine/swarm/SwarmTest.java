package dev.grapevine.swarm;

import static dev.grapevine.swarm.Fault.Kind.KILL;
import static dev.grapevine.swarm.Fault.Kind.PARTITION;
import static dev.grapevine.swarm.Fault.Kind.PAUSE;
import static dev.grapevine.swarm.Feature.JOBS;
import static dev.grapevine.swarm.Feature.LEASES;
import static dev.grapevine.swarm.Feature.MAPS;
import static dev.grapevine.swarm.Feature.REQUESTS;
import static dev.grapevine.swarm.Feature.TOPICS;
import static dev.grapevine.swarm.Plan.plan;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.simulation.FaultSchedule;
import dev.grapevine.simulation.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class SwarmTest {

    private static final int AIMED_SEEDS = TestScale.size(PlanGenerator.CYCLE, 1_000);

    /** The reduced run has half of a cycle. */
    private static final LongPredicate IS_AIMED_SEED =
            AIMED_SEEDS == PlanGenerator.CYCLE ? PlanGenerator::isInFirstHalf : seed -> true;

    private static final long FIRST_SEED = Long.getLong("grapevine.swarm.firstSeed", 1);

    private static final Audit TOTAL = new Audit();

    /** Shrinking takes dozens of runs, and one bug usually fails many seeds. */
    private final AtomicBoolean hasShrunk = new AtomicBoolean();

    @AfterAll
    static void printReport() {
        System.out.println(TOTAL);
    }

    @Test
    void theGuaranteesHoldForRandomFeaturesSettingsAndFaults() {
        Seeds.run("SwarmTest", FIRST_SEED, TestScale.seeds(20, 2_000), seed -> verify(PlanGenerator.mixed(seed)));
    }

    @Test
    void theGuaranteesHoldUnderAimedAndRepeatedFaults() {
        Seeds.run("SwarmTest", FIRST_SEED, TestScale.selectedSeedsOr(AIMED_SEEDS), seed -> {
            if (IS_AIMED_SEED.test(seed)) {
                verify(PlanGenerator.aimed(seed));
            }
        });
    }

    @Test
    void everyWorkloadMeetsEveryKindOfFaultWithinTheSeedsThatRun() {
        List<Plan> plans = LongStream.range(FIRST_SEED, FIRST_SEED + AIMED_SEEDS)
                .filter(IS_AIMED_SEED)
                .mapToObj(PlanGenerator::aimed)
                .toList();
        for (Feature workload : Feature.WORKLOADS) {
            assertThat(plans)
                    .filteredOn(plan -> plan.has(workload))
                    .flatMap(Plan::faults)
                    .map(Fault::kind)
                    .as("the faults of %s", workload)
                    .contains(Fault.Kind.values());
        }
    }

    @Test
    void mostPlansRunOnDefaultsWithSeedsThatChange() {
        for (LongFunction<Plan> generator : List.<LongFunction<Plan>>of(PlanGenerator::mixed, PlanGenerator::aimed)) {
            assertThat(LongStream.rangeClosed(1, 1_000).mapToObj(generator))
                    .filteredOn(plan -> plan.has(Feature.CHANGING_SEEDS)
                            && !plan.has(Feature.EXPECTED_MEMBERS)
                            && !plan.has(Feature.LEASES_OF_ALL))
                    .hasSizeGreaterThan(500);
        }
    }

    private void verify(Plan plan) {
        Audit audit = new SwarmRun(plan).execute().audit;
        TOTAL.add(audit);
        assertThat(audit.violations)
                .withFailMessage(() -> describe(plan, audit))
                .isEmpty();
    }

    private String describe(Plan plan, Audit audit) {
        String promise = audit.violations.keySet().iterator().next();
        Plan shrunk = hasShrunk.compareAndSet(false, true)
                ? Shrinker.shrink(plan, smaller -> violations(smaller).containsKey(promise))
                : plan;
        return "%s%nFor SwarmRegressionTest:%nverify(%s);"
                .formatted(shrunk.equals(plan) ? audit.violations : violations(shrunk), shrunk);
    }

    private static Map<String, String> violations(Plan plan) {
        return new SwarmRun(plan).execute().audit.violations;
    }

    @Test
    void aPartitionThatThePlanOmitsBreaksThePromisesOfEachFeature() {
        SwarmRun run = new SwarmRun(
                plan(1, 2, TOPICS, MAPS, REQUESTS, JOBS, LEASES, Feature.LEASES_OF_ALL, Feature.RATE_LIMITS)
                        .fault(PAUSE, 40_000, 0, 0));
        run.cluster.play(
                new FaultSchedule().at(Duration.ofSeconds(5), faults -> faults.partition(Set.of(0), Set.of(1))));

        assertThat(run.execute().audit.violations)
                .containsKeys(
                        "a view has every serving member",
                        "a retained message arrives",
                        "a write holds",
                        "replicas converge",
                        "request succeeds promptly",
                        "an accepted job is done or a dead letter",
                        "a lease has one holder",
                        RateLimitWorkload.PROMISE);
    }

    @Test
    void aReadLeaseThatIsALittleTooLongBreaksThePromisesOfMapsAndCaches() {
        Plan plan = plan(1, 3, Feature.LATEST_READS, Feature.HIBERNATE_CACHE);
        for (int fault = 0; fault < 40; fault++) {
            plan = plan.fault(PARTITION, 5_000 + 4_000L * fault, 500, fault % 3);
        }
        SwarmRun defective = new SwarmRun(plan);
        defective.leaseExcess = Duration.ofMillis(75);

        assertThat(violations(plan)).isEmpty();
        assertThat(defective.execute().audit.violations)
                .containsOnlyKeys(LatestReadWorkload.PROMISE, HibernateWorkload.PROMISE);
    }

    @Test
    void anAimedFaultStrikesTheHolderOfALease() {
        for (long seed = 1; seed <= 4; seed++) {
            SwarmRun run = new SwarmRun(plan(seed, 5, LEASES).fault(KILL, 10_000, 1_000, Fault.Aim.HOLDER, 0));
            List<Instance> holders = new ArrayList<>();
            run.targets(Fault.Aim.HOLDER)
                    .filter(holder -> run.timeline.now() >= 10_000)
                    .subscribe(holders::add);

            assertThat(run.execute().timeline.instances)
                    .filteredOn(instance -> instance.wasKilled)
                    .containsExactly(holders.get(0));
        }
    }

    @Test
    void theReportShowsTheShareOfChecksThatCouldNotHaveFailed() {
        Audit audit = new Audit();
        audit.check("p", true, () -> "", Audit.unless("wide", () -> true), Audit.upTo("bounded", () -> true));
        audit.check("p", true, () -> "", Audit.unless("wide", () -> false), Audit.upTo("bounded", () -> true));
        audit.check("p", false, () -> "", Audit.unless("wide", () -> false), Audit.upTo("bounded", () -> true));
        audit.check("p", false, () -> "too large", Audit.upTo("bounded", () -> false));

        assertThat(audit.violations).containsExactly(Map.entry("p", "too large"));
        assertThat(audit.toString().lines())
                .containsExactly(
                        "p: 4 checks, 25.0 % could not have failed",
                        "    bounded: applies to 25.0 %, excused 1, alone 1",
                        "    wide: applies to 25.0 %, excused 0, alone 0");
    }

    @Test
    void aFailingPlanShrinksToItsCauseAndPrintsAsJava() {
        Plan plan = plan(7, 5, TOPICS, MAPS)
                .fault(PAUSE, 1, 2, 4)
                .fault(KILL, 3, 4, 0, 1, 2)
                .fault(PARTITION, 5, 6, 1);

        Plan shrunk = Shrinker.shrink(
                plan,
                smaller -> smaller.has(MAPS)
                        && smaller.faults().stream()
                                .anyMatch(fault ->
                                        fault.kind() == KILL && fault.hosts().contains(1)));

        assertThat(shrunk).hasToString("plan(7L, 2, MAPS).fault(KILL, 3, 4, 1)");
    }
}
