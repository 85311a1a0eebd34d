package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("ci")
class EnqueueSimulationTest {

    @Test
    void deploysLoseRepeatAndReorderNoJob() {
        Seeds.run("EnqueueSimulationTest", 100, seed -> {
            EnqueueLedger ledger = run(seed, true, false);

            assertThat(ledger.violations()).isEmpty();
            assertThat(ledger.accepted()).isEqualTo(ledger.size());
        });
    }

    @Test
    void everyAcceptedJobIsDoneOrADeadLetterAfterPartitionsCrashesAndPauses() {
        Seeds.run("EnqueueSimulationTest", TestScale.size(150, 1_000), seed -> {
            EnqueueLedger ledger = run(seed, false, false);

            assertThat(ledger.violations()).isEmpty();
            assertThat(ledger.accepted()).isGreaterThan(ledger.size() / 4);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTIAL", "CROSSING"})
    void jobsSurviveDeploysAndFaultsBeyondAFullMesh(OverlayMode mode) {
        Seeds.run("EnqueueSimulationTest", 20, seed -> {
            boolean isGraceful = seed % 4 < 2;
            EnqueueLedger ledger = run(seed, isGraceful, false, mode);

            assertThat(ledger.violations()).isEmpty();
            assertThat(ledger.accepted()).isGreaterThanOrEqualTo(isGraceful ? ledger.size() : ledger.size() / 4);
        });
    }

    @Test
    void theLedgerFindsTheJobsThatSendLoses() {
        Stream<String> violations =
                LongStream.rangeClosed(1, 20).boxed().flatMap(seed -> run(seed, false, true).violations().stream());

        assertThat(violations.findFirst()).get().asString().endsWith("was accepted and is lost");
    }

    private static EnqueueLedger run(long seed, boolean isGraceful, boolean usesSend) {
        return run(seed, isGraceful, usesSend, OverlayMode.MESH);
    }

    private static EnqueueLedger run(long seed, boolean isGraceful, boolean usesSend, OverlayMode mode) {
        EnqueueScenario scenario = new EnqueueScenario(seed, isGraceful, usesSend, mode);
        scenario.run();
        if (seed % 20 == 1) {
            scenario.awaitEmptyStore();
        }
        return scenario.ledger;
    }
}
