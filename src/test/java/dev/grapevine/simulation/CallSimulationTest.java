package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.CallHistory.Ending;
import dev.grapevine.simulation.CallHistory.Outcome;
import dev.grapevine.simulation.CallHistory.Result;
import dev.grapevine.simulation.CallHistory.Task;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Requests and jobs of whole nodes, judged by {@link RequestChecker} and {@link JobChecker}. These accept a failed
 * request or a repeated job only if a planned failure, a crash or an outage explains it.
 */
@Tag("ci")
class CallSimulationTest {

    private static final String NAME = "CallSimulationTest";
    private static final Duration BUSY = Duration.ofMillis(40);
    private static final Duration STEADY = Duration.ofMillis(120);
    private static final NodeSettings FEW_LINKS = NodeSettings.DEFAULT.withOverlay(
            overlay -> overlay.withMaxPeers(8).withViews(views -> views.withViews(3, 8)));

    @Test
    void twoRollingRestartsUnderLoadFailNoRequestAndRepeatNoJob() {
        seeds(150, seed -> restartTwice(allServing(seed, 2 + (int) (seed % 3))));
    }

    @Test
    void crashesLoseNoJobAndRepeatOnlyThoseInFlight() {
        AtomicInteger repeated = new AtomicInteger();
        seeds(200, seed -> {
            CallScenario scenario = allServing(seed, 3 + (int) (seed % 3));
            crashTwice(scenario);
            repeated.addAndGet((int) scenario.history.jobs.stream()
                    .filter(job -> job.runs.size() > 1 && job.runs.get(0).ending == Ending.KILLED)
                    .count());
        });
        assertThat(repeated).hasPositiveValue();
    }

    @Test
    void randomFaultsBreakNoPromiseAndEverythingWorksAfterHealing() {
        seeds(550, seed -> disturb(allServing(seed, 2 + (int) (seed % 4))));
    }

    @Test
    void aSingleMemberServesItself() {
        seeds(30, seed -> {
            CallScenario scenario = allServing(seed, 1);
            scenario.jobs.includeLengthyJobs();
            scenario.load(BUSY);
            scenario.cluster.advance(Duration.ofSeconds(5));
            settle(scenario);
        });
    }

    @Test
    void tenMembersSurviveRandomFaults() {
        seeds(20, seed -> disturb(allServing(seed, 10)));
    }

    @Test
    void aSenderThatFloodsTheQueueKeepsAllWorkersBusyAndStarvesNobody() {
        seeds(20, seed -> {
            CallScenario scenario = allServing(seed, 3);
            scenario.jobs.flood(scenario.member(0), 2_000);
            scenario.load(STEADY);
            scenario.cluster.advance(Duration.ofSeconds(5));
            settle(scenario);
        });
    }

    @Test
    void withPartialViewsAllMembersReachTheFewThatServeThroughTheirRestarts() {
        seeds(10, seed -> {
            CallScenario scenario = fewServing(seed);
            scenario.load(BUSY);
            scenario.cluster.advance(Duration.ofSeconds(2));
            for (int index : new int[] {3, 4, 8, 13}) {
                scenario.restartGracefully(index);
            }
            settle(scenario);
        });
    }

    @Test
    void withPartialViewsCrashesLoseNoJob() {
        seeds(10, seed -> crashTwice(fewServing(seed)));
    }

    @Test
    void withPartialViewsRandomFaultsBreakNoPromise() {
        seeds(10, seed -> disturb(fewServing(seed)));
    }

    @Test
    @Tag("full")
    void aJobThatTakesAnHourRunsOnceAcrossAShortLossOfItsLink() {
        seeds(10, seed -> {
            SimulatedCluster cluster = builder(seed, 3).start();
            CallScenario scenario = new CallScenario(cluster, index -> index > 0, false);
            Task job = scenario.jobs.send(scenario.member(0), Duration.ofHours(1));
            cluster.advance(Duration.ofMinutes(scenario.random.nextInt(1, 59)));
            Partition cut = cluster.faults().reject(Set.of(0), Set.of(job.runs.get(0).life.index));
            cluster.advance(Duration.ofMillis(scenario.random.nextInt(10, 2_000)));
            cut.heal();
            cluster.runUntil(() -> !job.results.isEmpty(), Duration.ofHours(1));
            scenario.settle();
            assertThat(job.runs).hasSize(1);
            assertThat(job.results).extracting(Result::outcome).containsExactly(Outcome.SUCCESS);
        });
    }

    @Test
    void theSameSeedTakesTheSameSteps() {
        assertThat(traceHash(7)).isEqualTo(traceHash(7)).isNotEqualTo(traceHash(8));
    }

    private static long traceHash(long seed) {
        CallScenario scenario = allServing(seed, 4);
        restartTwice(scenario);
        disturb(scenario);
        return scenario.cluster.traceHash();
    }

    private static void restartTwice(CallScenario scenario) {
        scenario.load(BUSY);
        scenario.cluster.advance(Duration.ofSeconds(1));
        for (int i = 0; i < 2 * scenario.cluster.size(); i++) {
            scenario.restartGracefully(i % scenario.cluster.size());
        }
        settle(scenario);
    }

    private static void crashTwice(CallScenario scenario) {
        SimulatedCluster cluster = scenario.cluster;
        scenario.jobs.includeLengthyJobs();
        scenario.load(BUSY);
        for (int i = 0; i < 2; i++) {
            cluster.advance(Duration.ofMillis(scenario.random.nextInt(1_000, 2_000)));
            int victim = scenario.anyWorker();
            scenario.surge();
            cluster.crash(victim);
            cluster.advance(Duration.ofMillis(scenario.random.nextInt(1_500)));
            if (scenario.random.nextBoolean()) {
                cluster.restart(victim);
            }
        }
        settle(scenario);
    }

    private static void disturb(CallScenario scenario) {
        scenario.jobs.includeLengthyJobs();
        scenario.load(STEADY);
        new CallFaults(scenario).inject(5);
        scenario.settle();
        // The checkers excuse no failure from here on.
        scenario.cluster.advance(Duration.ofNanos(CallHistory.AFTERMATH));
        scenario.surge();
        settle(scenario);
    }

    private static void settle(CallScenario scenario) {
        scenario.settle();
        assertThat(scenario.history.calls).anyMatch(call -> !call.received.isEmpty());
        assertThat(scenario.history.jobs).anyMatch(job -> !job.runs.isEmpty());
    }

    private static CallScenario allServing(long seed, int members) {
        return new CallScenario(builder(seed, members).start(), index -> true, false);
    }

    /** Members 3, 8 and 13 of 16 serve. */
    private static CallScenario fewServing(long seed) {
        return new CallScenario(builder(seed, 16).settings(FEW_LINKS).start(), index -> index % 5 == 3, true);
    }

    private static SimulatedClusterBuilder builder(long seed, int members) {
        return SimulatedCluster.builder().members(members).seed(seed).replay(Seeds.replay(NAME, seed));
    }

    private static void seeds(int count, LongConsumer run) {
        Seeds.run(NAME, count, run);
    }
}
