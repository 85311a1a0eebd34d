package dev.grapevine.simulation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The promises of {@code docs/guide/topics.md} hold whatever members and subscribers do.
 *
 * <p>{@link OwedStream} says what each subscriber is owed, {@link PublishedStream} what all of them agree on. Causal order itself is
 * checked by {@code CausalPropertyTest}.
 */
@Tag("full")
class TopicLivesTest {

    @ParameterizedTest
    @EnumSource
    void eachSubscriberIsGivenEverythingInOrderOrToldWhatIsMissing(TopicLives.Kind kind) {
        Seeds.run("TopicLivesTest", 3, seed -> play(kind, seed));
    }

    /** Each of these once lost messages in silence. */
    @ParameterizedTest
    @CsvSource({"FEW_LINKS, 54", "FEW_LINKS, 56", "FEW_LINKS, 88", "SPLITS, 31"})
    void soItIsWhereMembersGoOverToFewLinksOrBackAndWhereTheyStopWhileCutOff(TopicLives.Kind kind, long seed) {
        play(kind, seed);
    }

    private static void play(TopicLives.Kind kind, long seed) {
        new TopicLives(kind, seed, Seeds.replay("TopicLivesTest", seed)).play();
    }
}
