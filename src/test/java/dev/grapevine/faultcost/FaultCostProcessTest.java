package dev.grapevine.faultcost;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.TestScale;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Measures what each fault costs, and compares that with the releases' rows of the table. */
@NullMarked
class FaultCostProcessTest {

    private static final boolean IS_FULL = TestScale.size(0, 1) == 1;

    /** The large clusters take longest, so only the third tier measures them. */
    @Test
    void noFaultCostsMoreThanOnARelease() throws Exception {
        List<Scenario> scenarios = Scenario.all().stream()
                .filter(scenario -> IS_FULL || scenario.topology().members <= 3)
                .toList();
        CostTable recorded = CostTable.read();

        CostTable measured = Measurement.run(CostTable.MAIN, Measurement.mainClasses(), scenarios);

        assertThat(scenarios)
                .flatMap(scenario -> Regression.unexplained(recorded, scenario, measured.row(scenario, CostTable.MAIN)))
                .as("figures that need a fix, or a reason in " + CostTable.FILE)
                .isEmpty();
    }

    /** Fails if the simulation has changed, or a release was made, and the table was not recorded again. */
    @Test
    void theLastReleaseReproducesItsRows() throws Exception {
        Path jar = Path.of(System.getProperty("grapevine.released.jars", ""), "grapevine.jar");
        assumeTrue(Files.exists(jar), "the last release is not built");
        List<Scenario> scenarios = Scenario.all().stream()
                .filter(scenario -> IS_FULL
                        ? scenario.topology() != Topology.PARTIAL_VIEW
                        : scenario.topology() == Topology.THREE && scenario.fault().reach == Fault.Reach.BLIP)
                .toList();
        CostTable recorded = CostTable.read();
        String release = recorded.latestRelease();

        CostTable measured = Measurement.run(release, jar, scenarios);

        assertThat(scenarios).allSatisfy(scenario -> assertThat(measured.row(scenario, release))
                .as("%s on %s", scenario, release)
                .isEqualTo(recorded.row(scenario, release)));
    }
}
