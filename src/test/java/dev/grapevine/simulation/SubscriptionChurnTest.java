package dev.grapevine.simulation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Muting streams costs no guarantee of topics. {@link SubscriptionChecker} states what a subscription is owed. After a
 * change to muting, run it with {@code -Dgrapevine.simulation.seeds=1000}.
 */
@Tag("full")
class SubscriptionChurnTest {

    private static final String NAME = "SubscriptionChurnTest";

    @Test
    void aSubscriberGetsWhatIsPublishedAfterItSubscribedWhileSubscriptionsComeAndGoUnderFaults() {
        Seeds.run(NAME, 100, seed -> {
            boolean crossesModes = seed % 20 == 10; // these take several times as long
            new SubscriptionChurn(seed, crossesModes, Seeds.replay(NAME, seed)).play();
        });
    }

    /** In these seeds, no neighbour has messages from before the switch that a subscriber is owed. */
    @ParameterizedTest
    @ValueSource(longs = {190, 230, 430})
    void aSwitchToPartialViewsLosesNothingThatThePublisherRetains(long seed) {
        new SubscriptionChurn(seed, true, Seeds.replay(NAME, seed)).play();
    }
}
