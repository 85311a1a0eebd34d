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
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class SwarmTest {

    /** Shrinking takes dozens of runs, and one bug usually fails many seeds. */
    private final Set<String> shrunkPromises = ConcurrentHashMap.newKeySet();

    @Test
    void theGuaranteesHoldForRandomFeaturesSettingsAndFaults() {
        Audit total = new Audit();
        try {
            Seeds.run("SwarmTest", Long.getLong("grapevine.swarm.firstSeed", 1), TestScale.seeds(40, 2_000), seed -> {
                Plan plan = PlanGenerator.mixed(seed);
                Audit audit = new SwarmRun(plan).execute().audit;
                total.add(audit);
                assertThat(audit.violations)
                        .withFailMessage(() -> describe(plan, audit))
                        .isEmpty();
            });
        } finally {
            System.out.println(total);
        }
    }

    private String describe(Plan plan, Audit audit) {
        String promise = audit.violations.keySet().iterator().next();
        Plan shrunk = shrunkPromises.add(promise)
                ? Shrinker.shrink(plan, smaller -> violations(smaller).containsKey(promise))
                : plan;
        return "%s%nFor SwarmRegressionTest:%nverify(%s);".formatted(violations(shrunk), shrunk);
    }

    private static Map<String, String> violations(Plan plan) {
        return new SwarmRun(plan).execute().audit.violations;
    }

    @Test
    void aPartitionThatThePlanOmitsBreaksThePromisesOfEachFeature() {
        SwarmRun run = new SwarmRun(plan(1, 2, TOPICS, MAPS, REQUESTS, JOBS, LEASES, Feature.RATE_LIMITS)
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
