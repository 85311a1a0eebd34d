package dev.grapevine.faultcost;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.faultcost.Figure.Measure;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The recorded results, and the rules that judge them. {@link FaultCostProcessTest} measures. */
@NullMarked
class CostTableTest {

    private static final Scenario KILL = new Scenario(Topology.THREE, Fault.KILL);
    private static final String EXAMPLE = """
            | Release | Column | Members | Faults | Reason |
            |---|---|---|---|---|
            | 1.0.0 | locks | 3 | one is killed | A guarantee needs it |

            ## 3 members

            | Fault | Version | messages | writes | read-your-writes | requests | jobs | locks | atomic maps | limiter | removal | next removal | job restart |
            |---|---|---|---|---|---|---|---|---|---|---|---|---|
            | one is killed | 1.0.0 | 1000 / 100, 4 failed | 1 / 1 | 1 / 1 | 1 / 1 | 1 / 1 | 2 / 1 | | 1 / 1 | 50 | 6000 | 6000 |
            | one is killed | main | 1000 / 100, 4 failed | 1 / 1 | 1 / 1 | 1 / 1 | 1 / 1 | 2000 / 1 | 100 / 1 | 1 / 1 | 50 | 6000 | 6000 |
            """;

    private final CostTable table = CostTable.read();

    CostTableTest() throws IOException {}

    private static List<Regression> everywhere(Function<Scenario, List<Regression>> search) {
        return Scenario.all().stream().map(search).flatMap(List::stream).toList();
    }

    @ParameterizedTest
    @CsvSource({
        "MESSAGES, SLOWEST, 2000",
        "MESSAGES, MEAN, 170",
        "MESSAGES, FAILED, 8",
        "WRITES, FAILED, 2",
        "JOB_RESTART, SLOWEST, 9500",
        "ATOMIC_MAPS, SLOWEST, 650", // no release has the figure
        "LOCKS, SLOWEST, 3500" // by its reason, relative to the recorded figure
    })
    void aFigureMayBeHalfWorsePlusItsAllowance(Column column, Measure measure, long limit) {
        CostTable example = new CostTable(EXAMPLE);
        Figure figure = new Figure(column, measure);
        Map<Figure, Long> measured = new HashMap<>(example.row(KILL, CostTable.MAIN));

        measured.put(figure, limit);
        assertThat(Regression.unexplained(example, KILL, measured)).isEmpty();
        measured.put(figure, limit + 1);
        assertThat(Regression.unexplained(example, KILL, measured))
                .extracting(Regression::figure)
                .containsExactly(figure);
    }

    @Test
    void everyScenarioIsRecordedForTodaysCodeAndARelease() {
        assertThat(Scenario.all()).allSatisfy(scenario -> assertThat(table.versions(scenario))
                .containsKey(CostTable.MAIN)
                .hasSizeGreaterThan(1));
    }

    @Test
    void everyScenarioIsRecordedForTheLatestRelease() {
        assertThat(Scenario.all())
                .allSatisfy(scenario -> assertThat(table.versions(scenario)).containsKey(table.latestRelease()));
    }

    @Test
    void noRecordedFigureIsWorseWithoutAReason() {
        assertThat(everywhere(scenario -> Regression.unexplained(table, scenario, table.row(scenario, CostTable.MAIN))))
                .isEmpty();
    }

    @Test
    void aReasonNamesOnlyClustersAndFaultsThatNeedIt() {
        List<Regression> all = everywhere(
                scenario -> Regression.againstReleases(table, scenario, table.row(scenario, CostTable.MAIN)));

        assertThat(table.reasons()).allSatisfy(reason -> {
            List<Scenario> explained = all.stream()
                    .filter(reason::explains)
                    .map(Regression::scenario)
                    .toList();
            assertThat(explained).extracting(Scenario::topology).hasSameElementsAs(reason.topologies());
            assertThat(explained).extracting(Scenario::fault).hasSameElementsAs(reason.faults());
        });
    }

    @Test
    void theRulesFlagTheRegressionsOf080() {
        assertThat(everywhere(scenario -> Regression.unexplained(table, scenario, table.row(scenario, "0.8.0"))))
                .extracting(found -> found.scenario() + ": " + found.figure().column().label)
                .contains(
                        "24 members, a firewall fails over: messages",
                        "24 members, two zones have no route: job restart",
                        "24 members, 2 % loss everywhere: next removal",
                        "3 members, one has a lossy link: read-your-writes");
    }

    @Test
    void theFileAndTheManualAreAsTheRecorderWritesThem() throws IOException {
        String page = Files.readString(CostSummary.PAGE);

        assertThat(Files.readString(CostTable.FILE)).isEqualTo(table.toString());
        assertThat(page).isEqualTo(CostSummary.update(page, table));
    }
}
