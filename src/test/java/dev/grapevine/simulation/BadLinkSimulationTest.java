package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.simulation.FaultSchedule.Kind;
import dev.grapevine.simulation.FaultSchedule.LinkFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One of three to five members on default settings has a bad link. */
@NullMarked
@Tag("ci")
class BadLinkSimulationTest {

    private static final String NAME = "BadLinkSimulationTest";
    private static final Duration LENGTH = Duration.ofSeconds(30);
    private static final Duration CATCH_UP = Duration.ofSeconds(90);
    private static final Duration NOTICEABLE = Duration.ofMillis(400);
    private static final Duration LONGEST_HOLD_UP = Duration.ofMillis(1_500);

    /** More than twice what the widest thin link carries. */
    private static final int SATURATING_FEED = 3_000;

    private static final int LIGHT_FEED = 50;

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void aMemberWithABadLinkDelaysOnlyItself(LinkFault fault) {
        Seeds.run(NAME, TestScale.size(1, 30), seed -> {
            SimulatedCluster cluster = start(seed);
            IsolationChecker checker =
                    run(cluster, seed, fault, fault == LinkFault.THIN || seed % 2 == 0 ? SATURATING_FEED : LIGHT_FEED);
            List<String> violations =
                    checker.violations(NOTICEABLE, LONGEST_HOLD_UP, fault == LinkFault.REPEATED_OUTAGE ? 2 : 1);
            if (!violations.isEmpty()) {
                throw cluster.failure(fault + ": " + violations);
            }
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"FORGOTTEN_CONNECTIONS", "PARTIAL_REACHABILITY"})
    @Tag("full")
    void messagesBypassDeadConnectionsWithinThreeSecondsAndNobodyIsRemoved(LinkFault fault) {
        Seeds.run(NAME, TestScale.size(20, 100), seed -> {
            SimulatedCluster cluster = start(seed);
            IsolationChecker checker = run(cluster, seed, fault, LIGHT_FEED);
            assertThat(cluster.context().members().removedAlive())
                    .as("removals")
                    .isZero();
            assertThat(checker.longestImpairedDelay()).as("longest delay in ms").isLessThanOrEqualTo(3_000);
        });
    }

    @Test
    void linkFaultsCombinedWithAPauseAndARestartKeepEveryInvariant() {
        Seeds.run(NAME, TestScale.size(50, 300), seed -> {
            SimulatedCluster cluster = start(seed);
            SimulationRandom random = SimulationRandom.derive(seed, "kinds");
            Set<LinkFault> faults = EnumSet.allOf(LinkFault.class);
            faults.removeIf(fault -> random.nextBoolean());
            ClusterWorkload workload = new ClusterWorkload(cluster);
            cluster.play(FaultSchedule.randomLinkFaults(
                    seed, cluster.size(), random.nextInt(cluster.size()), LENGTH, faults));
            cluster.play(FaultSchedule.random(seed, cluster.size(), LENGTH, EnumSet.of(Kind.STALL, Kind.RESTART)));
            workload.plan(LENGTH, Duration.ofMillis(100));
            cluster.advance(LENGTH);
            cluster.heal();
            workload.awaitConvergence(CATCH_UP);
            assertThat(workload.operations()).isGreaterThan(100);
        });
    }

    private static SimulatedCluster start(long seed) {
        int members = 3 + (int) (seed % 3);
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .expectedMembers(members)
                .seed(seed)
                .replay(Seeds.replay(NAME, seed))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        return cluster;
    }

    private static IsolationChecker run(SimulatedCluster cluster, long seed, LinkFault fault, int feedRate) {
        int members = cluster.size();
        int impaired = SimulationRandom.derive(seed, "impaired").nextInt(members);
        List<LinkEvent> events = new ArrayList<>();
        List<LinkWorkload> workloads = new ArrayList<>();
        for (int member = 0; member < members; member++) {
            workloads.add(new LinkWorkload(cluster.node(member), member, impaired, cluster.scheduler(), events::add));
        }
        cluster.advance(Duration.ofSeconds(5));
        for (int member = 0; member < members; member++) {
            workloads.get(member).start(member == (impaired + 1) % members ? feedRate : 0);
        }
        cluster.play(FaultSchedule.randomLinkFaults(seed, members, impaired, LENGTH, Set.of(fault)));
        cluster.advance(LENGTH);
        workloads.forEach(LinkWorkload::stop);
        Duration deadline = cluster.time().plus(CATCH_UP);
        IsolationChecker checker;
        do {
            cluster.advance(Duration.ofSeconds(5));
            checker = new IsolationChecker(members, impaired, 0, events);
        } while (!checker.missing().isEmpty() && cluster.time().compareTo(deadline) < 0);
        return checker;
    }
}
