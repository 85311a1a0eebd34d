package dev.grapevine.protocol.topics.replay;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.SELF;
import static dev.grapevine.protocol.topics.Fixture.control;
import static dev.grapevine.protocol.topics.Fixture.deliver;
import static dev.grapevine.protocol.topics.Fixture.digest;
import static dev.grapevine.protocol.topics.Fixture.gap;
import static dev.grapevine.protocol.topics.Fixture.noted;
import static dev.grapevine.protocol.topics.Fixture.run;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.CAUGHT_UP;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.SUB;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.WAITS;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.pull;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.query;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.replayGap;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.replayed;
import static dev.grapevine.protocol.topics.replay.ReplayEffects.started;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.topics.Fixture;
import dev.grapevine.protocol.topics.stream.Limits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A member that met Ann when she had published 10 messages. */
class ReplayTest {

    private static Effect historyQuery(Origin to, long number) {
        return control(to, new HistoryQuery(number, NEWS, 0, 0));
    }

    private static History history(long number, long retained, long last) {
        return new History(number, 0, List.of(new StreamHistory(NEWS, retained, last, List.of())), 0);
    }

    private final Fixture node = new Fixture();

    private void met() {
        node.linkUp(ANN);
        node.receive(ANN, digest(ANN, NEWS, 11, 3, 10));
    }

    /** The subscription has begun and knows that Ann retains from 3 on; it takes 100. */
    private void begun() {
        met();
        node.replay(SUB);
        node.receive(ANN, history(1, 3, 10));
        node.room(SUB, 100);
    }

    @Test
    void thePublisherIsAskedWhatItRetainsAndThenForAsMuchAsTheSubscriptionTakes() {
        met();

        assertThat(node.replay(SUB)).containsExactly(historyQuery(ANN, 1));
        assertThat(node.receive(ANN, history(1, 3, 10))).containsExactly(started(ANN, 3, 11), WAITS);
        assertThat(node.room(SUB, 5)).containsExactly(pull(ANN, 3, 7));
        assertThat(node.receive(3, 7)).containsExactly(replayed(ANN, 3, 7), WAITS);
        assertThat(node.room(SUB, 5)).containsExactly(pull(ANN, 8, 10));
        assertThat(node.receive(8, 10)).containsExactly(replayed(ANN, 8, 10), CAUGHT_UP);
    }

    @Test
    void fromWhenItHasCaughtUpItIsGivenWhatEverybodyIs() {
        begun();
        node.receive(3, 10);

        assertThat(node.receive(11, 12)).containsExactly(deliver(ANN, 11, 12), replayed(ANN, 11, 12));
        assertThat(node.receive(ANN, new Unavailable(ANN, NEWS, 13, 13))).noneMatch(Effect.ReplayGap.class::isInstance);
        node.receive(14, 14);
        assertThat(node.receive(ANN, new Unavailable(ANN, NEWS, 13, 13)))
                .contains(gap(ANN, 13, 13), replayGap(ANN, 13, 13), deliver(ANN, 14, 14), replayed(ANN, 14, 14));
    }

    @Test
    void whatEverybodyIsGivenMeanwhileComesBehindWhatIsRetainedWithoutBeingAskedFor() {
        begun();

        assertThat(node.receive(11, 12)).containsExactly(deliver(ANN, 11, 12));
        assertThat(node.receive(3, 10)).containsExactly(replayed(ANN, 3, 10), replayed(ANN, 11, 12), CAUGHT_UP);
    }

    @Test
    void itsAnswerIsForItAloneAndNoDuplicate() {
        begun();

        assertThat(node.receive(3, 10)).containsExactly(replayed(ANN, 3, 10), CAUGHT_UP);
        assertThat(node.receive(3, 10)).containsExactly(noted(ProtocolEvent.DUPLICATE_MESSAGE, 8));
    }

    @Test
    void whatGaveWayBeforeItWasFetchedIsAGapInItsPlace() {
        begun();

        assertThat(node.receive(ANN, new Unavailable(ANN, NEWS, 3, 5)))
                .containsExactly(replayGap(ANN, 3, 5), pull(ANN, 6, 10)[0], pull(ANN, 6, 10)[1]);
        assertThat(node.receive(6, 10)).containsExactly(replayed(ANN, 6, 10), CAUGHT_UP);
    }

    @Test
    void anAnswerThatIsLostInPartIsAskedForOnceMore() {
        begun();
        node.receive(3, 4);

        assertThat(node.receive(8, 10)).containsExactly(noted(ProtocolEvent.DUPLICATE_MESSAGE, 3));
        assertThat(node.after(Duration.ofMillis(499))).isEmpty();
        assertThat(node.after(Duration.ofMillis(1))).containsExactly(pull(ANN, 5, 10));
    }

    @Test
    void anAnswerThatTookItsTimeIsNone() {
        node.replay(SUB);
        node.linkUp(ANN);
        node.receive(ANN, digest(ANN, NEWS, 13, 3, 12));

        assertThat(node.receive(ANN, digest(ANN, NEWS, 11, 11, 10))).isEmpty();
        assertThat(node.receive(ANN, digest(ANN, NEWS, 11, 12, 12))).containsExactly(started(ANN, 12, 13), WAITS);
        assertThat(node.room(SUB, 9)).containsExactly(pull(ANN, 12, 12));
    }

    @Test
    void aQuestionThatIsLostIsAskedAgain() {
        met();
        node.replay(SUB);

        assertThat(node.after(Duration.ofMillis(500))).containsExactly(historyQuery(ANN, 1));
        assertThat(node.after(Duration.ofMillis(1000))).containsExactly(historyQuery(ANN, 1));
    }

    @Test
    void afterEachLargeMessageASubscriptionIsAskedAgainHowMuchItTakes() {
        List<Bytes> three = Fixture.payloadsOfLength(3, 100_000);
        node.publish(NEWS, three);
        node.publish(4, 6);
        node.replay(SUB);

        for (int sequence = 1; sequence <= 3; sequence++) {
            Effect.Deliver large = new Effect.Deliver(NEWS, SELF, sequence, three.subList(0, 1));
            assertThat(node.room(SUB, 9)).containsExactly(new Effect.Replayed(SUB, large), WAITS);
        }
        assertThat(node.room(SUB, 9)).containsExactly(replayed(SELF, 4, 6), CAUGHT_UP);
    }

    @Test
    void whatIsStillOnItsWayBehindALargeMessageIsGivenAndThenItIsAskedHowMuchItTakes() {
        begun();
        Bytes large = Bytes.wrap(new byte[60_000]);
        node.receive(ANN, new Announcement(ANN, NEWS, 3, large.length(), PathMetrics.NONE));
        node.after(Duration.ofMillis(300));
        node.receive(ANN, new Chunk(ANN, NEWS, 3, 0, large.slice(0, 49_152)));
        for (int i = 0; i < 3; i++) {
            node.after(Duration.ofMillis(400)); // the rest takes its time, and what is behind is asked for once more
        }
        assertThat(node.receive(ANN, new Chunk(ANN, NEWS, 3, 49_152, large.slice(49_152, 10_848))))
                .contains(WAITS);

        assertThat(node.receive(4, 8)).containsExactly(replayed(ANN, 4, 8));
        assertThat(node.after(Duration.ofSeconds(1)))
                .noneMatch(effect -> effect instanceof Effect.Send send && send.frame() instanceof Pull);
        assertThat(node.room(SUB, 5)).containsExactly(pull(ANN, 9, 10));
    }

    @Test
    void whatThisMemberPublishedItselfComesFromItsOwnWindow() {
        node.publish(1, 4);

        assertThat(node.replay(SUB)).containsExactly(started(SELF, 1, 5), WAITS);
        assertThat(node.room(SUB, 3)).containsExactly(replayed(SELF, 1, 3), WAITS);
        assertThat(node.publish(5, 5)).containsExactly(deliver(SELF, 5, 5));
        assertThat(node.room(SUB, 3)).containsExactly(replayed(SELF, 4, 5), CAUGHT_UP);
        assertThat(node.publish(6, 6)).containsExactly(deliver(SELF, 6, 6), replayed(SELF, 6, 6));
    }

    @Test
    void aPublisherThatIsMetLaterIsReplayedTooUnlessItsStreamBeginsThen() {
        node.replay(SUB);
        node.linkUp(ANN);
        node.linkUp(BEN);

        assertThat(node.receive(ANN, digest(ANN, NEWS, 11, 3, 10)))
                .containsExactly(
                        noted(ProtocolEvent.STREAM_OPENED, 1), historyQuery(ANN, 1), historyQuery(BEN, 2), query(ANN));
        assertThat(node.receive(BEN, run(BEN, NEWS, 1, 2)))
                .contains(deliver(BEN, 1, 2), replayed(BEN, 1, 2))
                .doesNotContain(query(BEN));
        assertThat(node.receive(BEN, run(BEN, NEWS, 3, 3))).containsExactly(deliver(BEN, 3, 3), replayed(BEN, 3, 3));
    }

    @Test
    void criticalMessagesAreCaughtUpWithFirst() {
        String critical = StreamName.critical(NEWS);
        node.linkUp(ANN);
        node.receive(ANN, digest(ANN, NEWS, 11, 3, 10));
        node.receive(ANN, digest(ANN, critical, 3, 1, 2));

        node.replay(SUB);
        List<StreamHistory> streams =
                List.of(new StreamHistory(NEWS, 3, 10, List.of()), new StreamHistory(critical, 1, 2, List.of()));
        node.receive(ANN, new History(1, 0, streams, 0));

        assertThat(node.room(SUB, 100))
                .containsExactly(control(ANN, new Pull(ANN, critical, 1, 2)), noted(ProtocolEvent.REPAIR_REQUESTED, 2));
    }

    @Test
    void aPublisherThatDoesNotAnswerBecomesAGapAndTheOthersGoOn() {
        met();
        node.linkUp(BEN);
        node.receive(BEN, digest(BEN, NEWS, 3, 1, 2));
        assertThat(node.replay(SUB)).containsExactly(historyQuery(ANN, 1), historyQuery(BEN, 2));
        node.receive(BEN, history(2, 1, 2));

        assertThat(node.after(Duration.ofMillis(500))).containsExactly(historyQuery(ANN, 1));
        assertThat(node.after(Duration.ofSeconds(4)))
                .containsExactly(historyQuery(ANN, 1), replayGap(ANN, 1, 0), started(BEN, 1, 3), WAITS);
    }

    @Test
    void ofAPublisherThatIsGoneNothingIsRetainedInAFullMeshButWhatEverybodyWasGivenSinceIsNotLeftOutInSilence() {
        met();
        node.replay(SUB);
        node.receive(11, 12);
        node.linkDown(ANN);
        node.memberGone(ANN);
        node.after(Duration.ofMillis(50));

        assertThat(node.room(SUB, 10)).containsExactly(replayed(ANN, 11, 12));
    }

    @Test
    void liveMessagesThatWaitedForTheHistoryOutliveTheirPublisher() {
        begun();
        node.linkUp(BEN);
        node.receive(BEN, digest(BEN, NEWS, 3, 1, 2));
        node.receive(BEN, run(BEN, NEWS, 3, 4));
        node.linkDown(BEN);
        node.memberGone(BEN);

        assertThat(node.receive(3, 10)).startsWith(replayed(ANN, 3, 10)).endsWith(replayed(BEN, 3, 4), CAUGHT_UP);
    }

    @Test
    void thatItsPublisherMayHaveSaidMoreIsToldBehindWhatWasYetToCome() {
        begun();
        node.linkDown(ANN);
        node.memberGone(ANN);

        Effect others = new Effect.TailLoss(ANN, Map.of(NEWS, 11L), false);
        assertThat(node.unheard(ANN)).containsExactly(others);
        assertThat(node.after(Duration.ofMillis(50)))
                .containsExactly(replayGap(ANN, 3, 10), replayGap(ANN, 11, 10), CAUGHT_UP);
        assertThat(node.unheard(ANN)).containsExactly(others, replayGap(ANN, 11, 10));
    }

    @Test
    void aPublisherThatWasGoneBeforeItCouldSayWhatItRetainsIsAskedWhenItComesBack() {
        met();
        node.replay(SUB);
        node.linkDown(ANN);
        node.memberGone(ANN);
        node.unheard(ANN);
        assertThat(node.after(Duration.ofMillis(50)))
                .containsExactly(replayGap(ANN, 1, 0), CAUGHT_UP, started(ANN, 11, 11));

        node.linkUp(ANN);

        assertThat(node.receive(ANN, digest(ANN, NEWS, 11, 3, 10))).containsExactly(historyQuery(ANN, 2), query(ANN));
        node.receive(ANN, digest(ANN, NEWS, 11, 3, 10));
        assertThat(node.room(SUB, 100)).containsExactly(pull(ANN, 3, 10));
    }

    @Test
    void queriesForHistoryBeyondTheBudgetOfAPeerFollowOnTheNextTick() {
        node.linkUp(ANN);
        int asked = 0;
        for (int subscription = 1; subscription <= 200; subscription++) {
            asked += node.replay(subscription).size();
        }

        assertThat(asked).isEqualTo(Limits.HISTORY_QUERIES_PER_TICK);
        assertThat(node.after(Duration.ofMillis(50))).hasSize(200 - Limits.HISTORY_QUERIES_PER_TICK);
    }

    @Test
    void anInvalidHistoryIsRejectedAndOneFromAnotherPeerIsIgnored() {
        node.linkUp(ANN);
        assertThat(node.replay(SUB)).containsExactly(control(ANN, new HistoryQuery(1, NEWS, 0, 0)));
        History invalid = new History(1, 0, List.of(new StreamHistory(NEWS, 12, 10, List.of())), 0);
        History none = new History(1, 0, List.of(), 0);

        assertThat(node.receive(ANN, invalid)).singleElement().isInstanceOf(Effect.Rejected.class);
        assertThat(node.receive(BEN, none)).isEmpty();
        assertThat(node.receive(ANN, none)).containsExactly(CAUGHT_UP);
    }

    @Test
    void aLinkThatDropsIsWaitedFor() {
        begun();
        node.linkDown(ANN);
        assertThat(node.after(Duration.ofSeconds(20))).isEmpty();

        node.linkUp(ANN);

        assertThat(node.after(Duration.ofMillis(50))).containsExactly(pull(ANN, 3, 10));
    }

    @Test
    void nothingIsAskedForWhenTheSubscriptionIsOver() {
        begun();
        assertThat(node.replayEnd(SUB)).isEmpty();

        assertThat(node.receive(3, 10)).containsExactly(noted(ProtocolEvent.DUPLICATE_MESSAGE, 8));
        assertThat(node.receive(11, 11)).containsExactly(deliver(ANN, 11, 11));
        assertThat(node.after(Duration.ofSeconds(1))).isEmpty();
    }

    @Test
    void onlySoManyRequestsAreUnderWayAndTheNextFollowsTheFirstAnswer() {
        met();
        for (long subscription = 1; subscription <= Limits.REPLAY_REQUESTS + 1; subscription++) {
            node.replay(subscription);
            node.receive(ANN, history(subscription, 3, 10));
            List<Effect> asked = node.room(subscription, 100);
            assertThat(asked).hasSize(subscription <= Limits.REPLAY_REQUESTS ? 2 : 0);
        }

        assertThat(node.receive(3, 10)).contains(pull(ANN, 3, 10));
    }

    @Test
    void theQuestionsOfManySubscriptionsAreCountedWithTheRequestsOfRepair() {
        for (int subscription = 1; subscription <= 100; subscription++) {
            node.replay(subscription);
        }

        node.linkUp(ANN);
        assertThat(node.receive(ANN, digest(ANN, NEWS, 11, 3, 10)))
                .filteredOn(query(ANN)::equals)
                .hasSize(Limits.REQUESTS_PER_TICK);
        assertThat(node.after(Duration.ofMillis(50)))
                .hasSize(100 - Limits.REQUESTS_PER_TICK)
                .allMatch(query(ANN)::equals);
        assertThat(node.after(Duration.ofMillis(400))).isEmpty();
    }

    @Test
    void manySubscriptionsMayBeServedByTheSameAnswer() {
        met();
        for (long subscription : List.of(SUB, SUB + 1)) {
            node.replay(subscription);
            node.receive(ANN, history(subscription - SUB + 1, 3, 10));
            node.room(subscription, 100);
        }

        assertThat(node.receive(3, 10))
                .containsExactly(
                        replayed(ANN, 3, 10),
                        new Effect.Replayed(SUB + 1, (Effect.Deliver) deliver(ANN, 3, 10)),
                        CAUGHT_UP,
                        new Effect.ReplayCaughtUp(SUB + 1));
    }

    @Test
    void whatNeedsNoMoreThanTheTailOfWhatCameIsBoundedAndTheRestIsAskedFor() {
        begun();
        int length = Limits.REPLAY_TAIL_BYTES / 4;
        for (long sequence = 11; sequence <= 16; sequence++) {
            node.receive(ANN, new Publications(ANN, NEWS, sequence, Fixture.payloadsOfLength(1, length)));
        }

        assertThat(node.receive(3, 10))
                .containsExactly(replayed(ANN, 3, 10), pull(ANN, 11, 13)[0], pull(ANN, 11, 13)[1], CAUGHT_UP);
    }
}
