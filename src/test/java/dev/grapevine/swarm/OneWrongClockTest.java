package dev.grapevine.swarm;

import static dev.grapevine.swarm.Fault.Kind.FAST_CLOCK;
import static dev.grapevine.swarm.Fault.Kind.KILL;
import static dev.grapevine.swarm.Fault.Kind.PARTITION;
import static dev.grapevine.swarm.Fault.Kind.SLOW_CLOCK;
import static dev.grapevine.swarm.Plan.plan;
import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@NullMarked
@Tag("ci")
class OneWrongClockTest {

    /** The durations select errors of an hour and of 90 s. */
    @ParameterizedTest
    @EnumSource(names = {"TTL", "JOBS", "LEASES", "SESSIONS", "ATOMIC_MAPS"})
    void theGuaranteesHoldWithoutAWaiver(Feature workload) {
        SwarmRun run = new SwarmRun(plan(1, 3, workload, Feature.BUSY)
                        .fault(FAST_CLOCK, 15_000, 30_003, 2)
                        .fault(KILL, 25_000, 2_000, 2)
                        .fault(SLOW_CLOCK, 55_000, 15_003, 0)
                        .fault(PARTITION, 75_000, 10_000, 1)
                        .fault(FAST_CLOCK, 80_000, 15_002, 1))
                .execute();

        assertThat(run.audit.violations).isEmpty();
        assertThat(run.clocks.errorSince(0)).isZero();
    }
}
