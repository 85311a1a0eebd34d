package dev.grapevine.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.storage.SyncPolicy;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** All members lose power together, again and again, as soon as a call has ended. */
@NullMarked
@Tag("ci")
class PowerCutTest {

    private static Plan plan(long seed, int members, Feature workload) {
        Plan plan = Plan.plan(seed, members, workload, Feature.STORAGE, Feature.BUSY, Feature.CHANGING_SEEDS);
        Integer[] all = IntStream.range(0, members).boxed().toArray(Integer[]::new);
        for (int cut = 0; cut < 6; cut++) {
            plan = plan.fault(Fault.Kind.POWER_CUT, 10_000 + 25_000L * cut, 1_000, Fault.Aim.FINISHER, all);
        }
        return plan;
    }

    @ParameterizedTest
    @EnumSource(names = {"CONFIRMED_WRITES", "ATOMIC_MAPS", "JOBS", "LEASES"})
    void confirmedCallsHoldOnDefaultsWithoutAWaiver(Feature workload) {
        for (int members : new int[] {1, 2, 3, 5}) {
            SwarmRun run = new SwarmRun(plan(members, members, workload)).execute();

            assertThat(run.audit.violations).isEmpty();
            assertThat(run.voters.onDisk.mayBeRefoundedSince(0)).isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CONFIRMED_WRITES", "ATOMIC_MAPS", "JOBS", "LEASES"})
    void theCheckersFindWhatASyncPerSecondLoses(Feature workload) {
        String promise =
                switch (workload) {
                    case CONFIRMED_WRITES -> ConfirmedWriteWorkload.PROMISE;
                    case ATOMIC_MAPS -> "an atomic key is linearizable";
                    case JOBS -> "an accepted job is done or a dead letter";
                    default -> "a name has one first caller";
                };

        assertThat(LongStream.rangeClosed(1, 5)
                        .mapToObj(seed -> new SwarmRun(plan(seed, 3, workload), SyncPolicy.EVERY_SECOND).execute())
                        .anyMatch(run -> run.audit.violations.containsKey(promise)))
                .isTrue();
    }
}
