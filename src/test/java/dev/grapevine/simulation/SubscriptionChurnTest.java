package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.SubscriptionChurn.Scenario;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Muting streams costs no guarantee of topics. {@link SubscriptionChecker} states what a subscription is owed. After a
 * change to muting, run it with {@code -Dsimulations=SubscriptionChurnTest:1000}.
 */
@Tag("ci")
class SubscriptionChurnTest {

    private static final String NAME = "SubscriptionChurnTest";

    @Test
    @Tag("full")
    void aSubscriberGetsWhatIsPublishedAfterItSubscribedWhileSubscriptionsComeAndGoUnderFaults() {
        Seeds.run(NAME, 100, seed -> {
            // Mode switches take several times as long.
            Scenario scenario = seed % 20 == 10 ? Scenario.MODE_SWITCHES : Scenario.FULL_MESH;
            new SubscriptionChurn(seed, scenario, Seeds.replay(NAME, seed)).play();
        });
    }

    @Test
    void aSubscriberLosesNothingSilentlyWhileStreamTablesOverflow() {
        Seeds.run(NAME, 40, seed -> {
            SubscriptionChurn run = new SubscriptionChurn(seed, Scenario.FULL_TABLES, Seeds.replay(NAME, seed));
            run.play();
            assertThat(run.hasOverflowed()).as("a stream was refused").isTrue();
        });
    }

    /** In these seeds, no neighbour has messages from before the switch that a subscriber is owed. */
    @ParameterizedTest
    @ValueSource(longs = {190, 230, 430})
    @Tag("full")
    void aSwitchToPartialViewsLosesNothingThatThePublisherRetains(long seed) {
        new SubscriptionChurn(seed, Scenario.MODE_SWITCHES, Seeds.replay(NAME, seed)).play();
    }
}
