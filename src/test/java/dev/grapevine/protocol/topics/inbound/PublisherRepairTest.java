package dev.grapevine.protocol.topics.inbound;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.CLE;
import static dev.grapevine.protocol.topics.Fixture.DAN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.control;
import static dev.grapevine.protocol.topics.Fixture.critical;
import static dev.grapevine.protocol.topics.Fixture.deliver;
import static dev.grapevine.protocol.topics.Fixture.digest;
import static dev.grapevine.protocol.topics.Fixture.gap;
import static dev.grapevine.protocol.topics.Fixture.payloadsOfLength;
import static dev.grapevine.protocol.topics.Fixture.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.topics.Fixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A subscriber lacks messages 3 and 4 of Ann, who is no neighbour. Its neighbours Ben and Cle cannot supply them. */
class PublisherRepairTest {

    private static final Effect DIAL = new Effect.LinkDemanded(ANN, true);
    private static final Effect PULL = control(ANN, new Pull(ANN, NEWS, 3, 4));
    private static final List<Effect> GAP = List.of(gap(ANN, 3, 4), deliver(ANN, 5, 5));
    private static final List<Effect> REPAIRED = List.of(deliver(ANN, 3, 4), deliver(ANN, 5, 5));

    private Fixture node = Fixture.partial(DisseminationSettings.defaults(), BEN, CLE);

    /** How the neighbours answer a pull. */
    private Function<Pull, DisseminationFrame> answer = pull -> new Unavailable(ANN, NEWS, pull.from(), pull.to());

    @Test
    void whatNoNeighbourRetainsIsFetchedFromThePublisherOverATemporaryLink() {
        miss();
        assertThat(ticks(200)).containsExactly(DIAL);

        link();

        assertThat(ticks(50)).containsExactly(PULL);
        assertThat(receive(ANN, run(ANN, NEWS, 3, 4))).isEqualTo(REPAIRED);
        assertThat(ticks(120_000)).isEmpty();
    }

    @Test
    void theNextLossIsRepairedByTheNeighboursAgain() {
        askPublisher();
        receive(ANN, run(ANN, NEWS, 3, 4));
        answer = pull -> run(ANN, NEWS, pull.from(), pull.to());

        receive(BEN, run(ANN, NEWS, 7, 7));

        assertThat(ticks(50)).containsExactly(deliver(ANN, 6, 6), deliver(ANN, 7, 7));
    }

    @Test
    void thePublisherIsAskedAfterTheLastRoundOfNeighboursThatAreBehind() {
        answer = pull -> digest(ANN, NEWS, 1, 3, 2);
        link();
        miss();

        assertThat(ticks(14_000)).isEmpty();
        assertThat(ticks(4_000)).contains(PULL).containsOnly(PULL, DIAL);
        assertThat(receive(ANN, run(ANN, NEWS, 3, 4))).isEqualTo(REPAIRED);
    }

    @Test
    void aStreamWhoseStartNoNeighbourKnowsIsFetchedFromItsFirstMessage() {
        node.subscribe(NEWS);
        link();
        receive(BEN, run(ANN, NEWS, 3, 3));

        assertThat(ticks(100_000)).containsOnly(DIAL, control(ANN, new Pull(ANN, NEWS, 1, 2)));
        assertThat(receive(ANN, run(ANN, NEWS, 1, 2))).containsExactly(deliver(ANN, 1, 2), deliver(ANN, 3, 3));
    }

    @Test
    void whatThePublisherHasEvictedTooIsAGap() {
        askPublisher();

        assertThat(receive(ANN, new Unavailable(ANN, NEWS, 3, 4))).isEqualTo(GAP);
    }

    @Test
    void aLateAnswerOfAFormerNeighbourIsNoGap() {
        miss();

        assertThat(receive(DAN, new Unavailable(ANN, NEWS, 3, 4))).isEmpty();
    }

    @Test
    void aMemberWithoutASubscriberDialsNobody() {
        miss();
        node.unsubscribe(NEWS);

        assertThat(ticks(5_000)).isEqualTo(GAP);
    }

    @Test
    void theWaitEndsWhenThePublisherIsGone() {
        miss();
        ticks(200);

        node.absent(ANN);

        assertThat(ticks(50)).isEqualTo(GAP);
    }

    @Test
    void anUnreachablePublisherIsGivenUpAfterAMinuteAndThenLeftAloneForAnother() {
        miss();
        assertThat(ticks(60_000)).hasSize(60).containsOnly(DIAL);
        assertThat(ticks(50)).isEqualTo(GAP);

        receive(BEN, run(ANN, NEWS, 7, 7));
        assertThat(ticks(60_000)).containsExactly(gap(ANN, 6, 6), deliver(ANN, 7, 7));

        receive(BEN, run(ANN, NEWS, 9, 9));
        assertThat(ticks(200)).containsExactly(DIAL);
    }

    @Test
    void aPublisherThatKeepsSupplyingMessagesIsNotGivenUp() {
        askPublisher();
        ticks(50_000);
        receive(ANN, run(ANN, NEWS, 3, 3));

        assertThat(ticks(50_000)).containsOnly(DIAL, control(ANN, new Pull(ANN, NEWS, 4, 4)));
    }

    @Test
    void aLostLinkIsDialledAgain() {
        askPublisher();

        node.temporaryLinkDown(ANN);
        assertThat(ticks(1_000)).containsExactly(DIAL);

        link();
        assertThat(ticks(50)).containsExactly(PULL);
    }

    @Test
    void aNeighbourThatReachedThePublisherFirstEndsTheDials() {
        miss();
        ticks(200);

        answer = pull -> run(ANN, NEWS, 3, 4);

        assertThat(ticks(60_000)).isEqualTo(REPAIRED);
    }

    @Test
    void dialsAreSpreadOverTenSecondsAmongAThousandMembers() {
        LongStream.range(6, 1_002).mapToObj(Fixture::origin).forEach(node::present);
        miss();

        assertThat(ticks(1_000)).as("the seed draws a later time").isEmpty();
        for (int period = 0; period < 5; period++) {
            assertThat(ticks(10_000)).containsExactly(DIAL);
        }
    }

    @Test
    void aMemberThatWasCutOffAtTheSwitchResumesBeforeItFetches() {
        node = new Fixture();
        List.of(ANN, BEN, CLE).forEach(node::present);
        List.of(ANN, BEN, CLE).forEach(peer -> node.linkUp(peer));
        node.demandKnown();
        node.receive(ANN, new Publications(ANN, NEWS, 1, payloadsOfLength(1, 5_000)));
        node.receive(ANN, new Publications(ANN, NEWS, 2, payloadsOfLength(1, 5_000)));
        node.linkDown(ANN);
        node.temporaryLinkDown(ANN);
        ticks(1_000);
        node.partial(true);
        node.subscribe(NEWS);
        ticks(2_000);
        receive(BEN, run(ANN, NEWS, 9, 9));
        assertThat(ticks(200)).contains(DIAL);

        link();
        assertThat(ticks(1_000)).containsOnly(DIAL, critical(ANN, new Interest(NEWS, Interest.Kind.QUERY, 2, 0)));
        receive(ANN, new StreamClock(NEWS, 0));
        receive(ANN, new Resumed(NEWS, 2, 7, 9));

        assertThat(ticks(50)).containsExactly(control(ANN, new Pull(ANN, NEWS, 7, 8)));
        assertThat(receive(ANN, run(ANN, NEWS, 7, 8))).containsExactly(deliver(ANN, 7, 8), deliver(ANN, 9, 9));
    }

    private void miss() {
        node.subscribe(NEWS);
        receive(BEN, run(ANN, NEWS, 1, 2));
        receive(BEN, run(ANN, NEWS, 5, 5));
    }

    private void link() {
        node.temporaryLinkUp(ANN);
    }

    private void askPublisher() {
        miss();
        ticks(200);
        link();
        ticks(50);
    }

    private List<Effect> ticks(long millis) {
        List<Effect> effects = new ArrayList<>();
        for (long passed = 0; passed < millis; passed += 50) {
            effects.addAll(answered(node.after(Duration.ofMillis(50))));
        }
        return effects;
    }

    private List<Effect> receive(Origin from, DisseminationFrame frame) {
        return answered(node.receive(from, frame));
    }

    /** Lets the neighbours answer, and returns what concerns the subscriber or Ann. */
    private List<Effect> answered(List<Effect> step) {
        List<Effect> effects = new ArrayList<>();
        for (Effect effect : step) {
            if (effect instanceof Effect.Send send && !send.to().equals(ANN)) {
                if (send.frame() instanceof Pull pull) {
                    effects.addAll(receive(send.to(), answer.apply(pull)));
                }
            } else if (!(effect instanceof Effect.Noted)) {
                effects.add(effect);
            }
        }
        return effects;
    }
}
