package dev.grapevine.protocol.topics.inbound;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.CLE;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.control;
import static dev.grapevine.protocol.topics.Fixture.deliver;
import static dev.grapevine.protocol.topics.Fixture.digest;
import static dev.grapevine.protocol.topics.Fixture.gap;
import static dev.grapevine.protocol.topics.Fixture.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.Fixture;
import dev.grapevine.protocol.topics.stream.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Ben and Cle hand on what Ann said, who is gone. */
class DepartedMembersTest {

    private final Fixture node = Fixture.partial(DisseminationSettings.defaults(), BEN, CLE);

    private static Effect unheard(long next) {
        return new Effect.TailLoss(ANN, Map.of(NEWS, next), false);
    }

    private void die() {
        leave();
        node.unheard(ANN);
    }

    private void leave() {
        node.after(Duration.ofMillis(50));
        node.absent(ANN);
        node.memberGone(ANN);
    }

    /** What subscribers are given within a time. */
    private List<Effect> given(Duration duration) {
        List<Effect> effects = new ArrayList<>();
        for (long millis = 0; millis < duration.toMillis(); millis += 50) {
            effects.addAll(node.after(Duration.ofMillis(50)));
        }
        return given(effects);
    }

    private static List<Effect> given(List<Effect> effects) {
        return effects.stream()
                .filter(effect -> effect instanceof Effect.Deliver
                        || effect instanceof Effect.Gap
                        || effect instanceof Effect.TailLoss
                        || effect instanceof Effect.Rejected)
                .toList();
    }

    private List<Effect> receive(DisseminationFrame frame) {
        return given(node.receive(BEN, frame));
    }

    @Test
    void subscribersAreToldOnceMoreBehindWhatStillComesOfADeadPublisher() {
        receive(run(ANN, NEWS, 1, 2));
        die();
        assertThat(given(Duration.ofSeconds(2))).isEmpty();

        assertThat(receive(run(ANN, NEWS, 3, 4))).containsExactly(deliver(ANN, 3, 4));
        assertThat(given(Duration.ofMillis(500))).isEmpty();
        assertThat(receive(run(ANN, NEWS, 5, 5))).containsExactly(deliver(ANN, 5, 5));
        assertThat(given(Duration.ofSeconds(1))).containsExactly(unheard(6));
        assertThat(given(Duration.ofSeconds(2))).isEmpty();

        receive(run(ANN, NEWS, 6, 6));
        assertThat(given(Duration.ofSeconds(2))).containsExactly(unheard(7));
    }

    @Test
    void soTheyAreWhereNothingHadComeOfItYet() {
        die();

        assertThat(receive(run(ANN, NEWS, 1, 2))).containsExactly(deliver(ANN, 1, 2));
        assertThat(given(Duration.ofSeconds(2))).containsExactly(unheard(3));
    }

    @Test
    void soTheyAreWhereANeighbourOnlyTellsOfMessagesThatNobodyHasAnyMore() {
        node.after(
                Duration.ofSeconds(6)); // what neighbours tell of first from now on began while this member was there
        die();

        assertThat(receive(digest(ANN, NEWS, 3, 3, 2))).isEmpty();
        assertThat(node.after(Duration.ofMillis(50))).contains(control(BEN, new Pull(ANN, NEWS, 1, 2)));
        assertThat(receive(new Unavailable(ANN, NEWS, 1, 2))).isEmpty();
        assertThat(given(node.receive(CLE, new Unavailable(ANN, NEWS, 1, 2)))).containsExactly(gap(ANN, 1, 2));
        assertThat(given(Duration.ofSeconds(2))).containsExactly(unheard(3));
    }

    @Test
    void soTheyAreIfItDiedWhileThereWasAFullMesh() {
        node.partial(false);
        die();
        node.partial(true);

        assertThat(receive(run(ANN, NEWS, 1, 2))).containsExactly(deliver(ANN, 1, 2));
        assertThat(given(Duration.ofSeconds(2))).containsExactly(unheard(3));
    }

    @Test
    void soTheyAreIfNeighboursStillHandItOnWhileThereIsAFullMeshHereAgain() {
        receive(run(ANN, NEWS, 1, 2));
        node.partial(false);
        die();

        assertThat(receive(run(ANN, NEWS, 3, 4))).containsExactly(deliver(ANN, 3, 4));
        assertThat(given(Duration.ofSeconds(2))).containsExactly(unheard(5));
    }

    @Test
    void soTheyAreIfItTurnsOutToHaveLeftInOrder() {
        die();
        leave();

        assertThat(receive(run(ANN, NEWS, 1, 2))).containsExactly(deliver(ANN, 1, 2));
        assertThat(given(Duration.ofSeconds(2))).containsExactly(unheard(3));
    }

    @Test
    void whoLeavesInOrderIsHeardToTheEndWithoutADoubt() {
        leave();

        assertThat(receive(run(ANN, NEWS, 1, 2))).containsExactly(deliver(ANN, 1, 2));
        assertThat(given(Duration.ofSeconds(2))).isEmpty();
    }

    @Test
    void aPublisherThatIsBackBehindWhatCameOfItLeavesNoFurtherDoubt() {
        die();
        receive(run(ANN, NEWS, 1, 2));
        node.present(ANN);

        assertThat(receive(run(ANN, NEWS, 3, 3))).containsExactly(deliver(ANN, 3, 3));
        assertThat(given(Duration.ofSeconds(2))).isEmpty();
    }

    @Test
    void whoWasNeverAMemberIsNotSpokenFor() {
        node.absent(ANN);

        assertThat(receive(run(ANN, NEWS, 1, 2)))
                .singleElement()
                .isInstanceOfSatisfying(Effect.Rejected.class, rejected -> assertThat(rejected.reason())
                        .isEqualTo(RejectReason.FORGED_ORIGIN));
    }

    @Test
    void publishersOfWhichNothingHadComeAreForgottenToo() {
        for (int other = 100; other < 100 + Limits.GONE_SOURCES; other++) {
            node.memberGone(Fixture.origin(other));
        }
        leave();
        assertThat(receive(run(Fixture.origin(101), NEWS, 1, 1))).containsExactly(deliver(Fixture.origin(101), 1, 1));
        assertThat(receive(run(Fixture.origin(100), NEWS, 1, 1)))
                .singleElement()
                .isInstanceOf(Effect.Rejected.class);
    }
}
