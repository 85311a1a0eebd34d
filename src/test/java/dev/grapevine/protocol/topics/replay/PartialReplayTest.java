package dev.grapevine.protocol.topics.replay;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.CLE;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.deliver;
import static dev.grapevine.protocol.topics.Fixture.run;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.CAUGHT_UP;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.SUB;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.WAITS;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.pull;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.query;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.replayGap;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.replayed;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.DisseminationFrame.UnknownStream;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.topics.Fixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Beyond a full mesh all neighbours may retain what Ann published, and this member does too. */
class PartialReplayTest {

    private static StreamDigest told(long retained, long last) {
        return new StreamDigest(List.of(new StreamState(ANN, NEWS, 5, retained, last, 1, new PathMetrics(1, 0))));
    }

    private static Fixture beyondAMesh() {
        Fixture node = Fixture.partial(DisseminationSettings.defaults(), BEN, CLE);
        node.receive(BEN, told(2, 4));
        node.receive(BEN, run(ANN, NEWS, 5, 6));
        return node;
    }

    private static Fixture replayingWhatOthersRetain() {
        Fixture node = Fixture.partial(DisseminationSettings.defaults(), BEN, CLE);
        node.receive(BEN, told(2, 4));
        node.replay(SUB);
        node.receive(BEN, told(2, 4));
        node.receive(CLE, told(2, 4));
        return node;
    }

    @Test
    void beyondAMeshAllNeighboursAreAskedWhatTheyRetainAndThisMemberGivesWhatItHas() {
        Fixture node = beyondAMesh();

        assertThat(node.replay(SUB)).containsExactly(query(BEN), query(CLE));
        assertThat(node.receive(BEN, told(3, 6))).doesNotContain(WAITS);
        assertThat(node.receive(CLE, told(2, 6))).contains(WAITS);
        assertThat(node.room(SUB, 9)).containsExactly(pull(BEN, 2, 4));
        assertThat(node.receive(BEN, run(ANN, NEWS, 2, 4)))
                .containsExactly(replayed(ANN, 2, 4), replayed(ANN, 5, 6), CAUGHT_UP);
    }

    @Test
    void beyondAMeshItIsAGapOnlyWhenNoNeighbourRetainsIt() {
        Fixture node = beyondAMesh();
        node.replay(SUB);
        node.receive(BEN, told(3, 6));
        node.receive(CLE, told(2, 6));
        node.room(SUB, 9);

        assertThat(node.receive(BEN, new Unavailable(ANN, NEWS, 2, 3))).containsExactly(pull(CLE, 2, 4));
        assertThat(node.receive(CLE, new Unavailable(ANN, NEWS, 2, 2)))
                .containsExactly(replayGap(ANN, 2, 2), pull(BEN, 3, 4)[0], pull(BEN, 3, 4)[1]);
        assertThat(node.receive(BEN, run(ANN, NEWS, 3, 4)))
                .containsExactly(replayed(ANN, 3, 4), replayed(ANN, 5, 6), CAUGHT_UP);
    }

    @Test
    void aNeighbourThatHasNotGotTheStreamRetainsNothingOfIt() {
        Fixture node = beyondAMesh();
        node.replay(SUB);
        node.receive(CLE, told(1, 0));
        node.receive(BEN, told(7, 6));
        assertThat(node.after(Duration.ofMillis(500))).contains(query(CLE)).doesNotContain(query(BEN));
        assertThat(node.after(Duration.ofMillis(1000))).contains(WAITS).doesNotContain(query(CLE));

        assertThat(node.room(SUB, 9)).containsExactly(replayed(ANN, 5, 6), CAUGHT_UP);
    }

    @Test
    void aReplayDoesNotWaitForNeighboursThatDoNotKnowTheStream() {
        Fixture node = beyondAMesh();
        node.replay(SUB);

        assertThat(node.receive(CLE, new UnknownStream(ANN, NEWS))).isEmpty();
        assertThat(node.receive(BEN, new UnknownStream(ANN, NEWS))).contains(WAITS);
        assertThat(node.room(SUB, 9)).containsExactly(replayed(ANN, 5, 6), CAUGHT_UP);
    }

    @Test
    void aQueryForAnUnknownStreamIsAnswered() {
        Fixture node = Fixture.partial(DisseminationSettings.defaults(), BEN, CLE);

        assertThat(node.receive(BEN, new StreamQuery(ANN, NEWS)))
                .containsExactly(Fixture.control(BEN, new UnknownStream(ANN, NEWS)));
    }

    @Test
    void whatThisMemberGaveThoughNoNeighbourAnsweredIsNotGivenAgain() {
        Fixture node = beyondAMesh();
        node.replay(SUB);
        node.room(SUB, 9);
        List<Effect> given = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            given.addAll(node.after(Duration.ofSeconds(1)));
        }
        assertThat(given).filteredOn(Effect.Replayed.class::isInstance).containsExactly(replayed(ANN, 5, 6));

        assertThat(node.receive(BEN, told(5, 6))).isEmpty();
        assertThat(node.receive(BEN, run(ANN, NEWS, 7, 7))).contains(replayed(ANN, 7, 7));
    }

    @Test
    void whoBeginsWithWhatADeadPublisherSaidIsToldBehindItThatThereMayBeMore() {
        Fixture node = beyondAMesh();
        node.absent(ANN);
        node.memberGone(ANN);
        node.unheard(ANN);
        node.replay(SUB);
        node.receive(BEN, told(5, 6));
        node.receive(CLE, told(5, 6));

        assertThat(node.room(SUB, 9)).containsExactly(replayed(ANN, 5, 6), replayGap(ANN, 7, 6), CAUGHT_UP);
    }

    @Test
    void aStreamThatBeginsEarlierThanWasToldAtFirstGivesNothingTwice() {
        Fixture node = replayingWhatOthersRetain();
        node.room(SUB, 9);
        assertThat(node.receive(BEN, run(ANN, NEWS, 2, 4))).containsExactly(replayed(ANN, 2, 4), CAUGHT_UP);

        assertThat(node.receive(BEN, run(ANN, NEWS, 1, 6)))
                .contains(deliver(ANN, 1, 6), replayed(ANN, 5, 6))
                .filteredOn(Effect.Replayed.class::isInstance)
                .hasSize(1);
    }

    @Test
    void whatWasAskedForAStreamThatTurnedOutToBeginEarlierSinceIsGivenToEverybody() {
        Fixture node = replayingWhatOthersRetain();
        assertThat(node.room(SUB, 9)).containsExactly(pull(BEN, 2, 4));
        assertThat(node.receive(CLE, run(ANN, NEWS, 1, 1))).contains(deliver(ANN, 1, 1));

        assertThat(node.receive(BEN, run(ANN, NEWS, 2, 4))).contains(deliver(ANN, 2, 4), replayed(ANN, 2, 4));
    }
}
