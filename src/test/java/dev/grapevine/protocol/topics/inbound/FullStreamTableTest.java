package dev.grapevine.protocol.topics.inbound;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.deliver;
import static dev.grapevine.protocol.topics.Fixture.digest;
import static dev.grapevine.protocol.topics.Fixture.noted;
import static dev.grapevine.protocol.topics.Fixture.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.topics.Fixture;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class FullStreamTableTest {

    private static final DisseminationSettings ONE_STREAM =
            DisseminationSettings.defaults().withMaxStreams(1);

    private static Fixture full(Fixture node) {
        node.receive(BEN, run(BEN, "other", 1, 1));
        return node;
    }

    private static List<Effect> gaps(List<Effect> effects) {
        return effects.stream().filter(Effect.Gap.class::isInstance).toList();
    }

    @Test
    void theGapOfARefusedStreamCoversMessagesThatNeverArrived() {
        Fixture node = full(new Fixture(ONE_STREAM));

        assertThat(gaps(node.receive(3, 4))).containsExactly(new Effect.Gap(NEWS, ANN, 1, 4));
        assertThat(gaps(node.receive(2, 2))).isEmpty();
        assertThat(gaps(node.receive(ANN, digest(ANN, NEWS, 1, 1, 7))))
                .containsExactly(new Effect.Gap(NEWS, ANN, 5, 7));
    }

    @Test
    void aRefusedStreamHasNoGapBeforeTheStartThatItsPublisherGives() {
        Fixture node = full(new Fixture(ONE_STREAM));

        assertThat(gaps(node.receive(ANN, digest(ANN, NEWS, 8, 1, 7)))).isEmpty();
        assertThat(gaps(node.receive(9, 9))).containsExactly(new Effect.Gap(NEWS, ANN, 8, 9));
    }

    @Test
    void aForwardedStreamThatIsRefusedIsAGap() {
        Fixture node = full(Fixture.partial(ONE_STREAM, BEN));

        assertThat(gaps(node.receive(BEN, run(ANN, NEWS, 1, 2)))).containsExactly(new Effect.Gap(NEWS, ANN, 1, 2));
    }

    @Test
    void aRefusedCausalStreamIsAGapForItsSubscribers() {
        Fixture node = full(new Fixture(ONE_STREAM));
        String causal = StreamName.causal(NEWS);
        assertThat(gaps(node.receive(ANN, run(ANN, causal, 1, 1)))).isEmpty();

        node.subscribe(causal);

        assertThat(gaps(node.receive(ANN, run(ANN, causal, 2, 2)))).containsExactly(new Effect.Gap(causal, ANN, 1, 2));
    }

    @Test
    void aCrashReportsTailLossForARefusedStream() {
        Fixture node = full(new Fixture(ONE_STREAM));
        node.receive(1, 2);

        node.memberGone(ANN);

        assertThat(node.unheard(ANN)).containsExactly(new Effect.TailLoss(ANN, Map.of(NEWS, 3L), false));
    }

    @Test
    void aPublisherThatReturnsAfterItsStreamsWereEvictedRepeatsNothing() {
        Fixture node = new Fixture(ONE_STREAM);
        node.receive(1, 2);
        node.memberGone(ANN);
        assertThat(node.receive(BEN, run(BEN, NEWS, 1, 1))).contains(deliver(BEN, 1, 1));
        node.memberGone(BEN);

        node.linkUp(ANN);

        assertThat(node.receive(1, 3)).containsExactly(deliver(ANN, 3, 3), noted(ProtocolEvent.DUPLICATE_MESSAGE, 2));
    }

    @Test
    void thePositionsOfDepartedPublishersAreBoundedInTotal() {
        Fixture node = full(new Fixture(ONE_STREAM));
        int topics = Limits.GONE_POSITIONS / 8;
        List<Origin> publishers =
                LongStream.range(10, 19).mapToObj(Fixture::origin).toList();
        for (Origin publisher : publishers) {
            for (int topic = 0; topic < topics; topic++) {
                node.receive(publisher, run(publisher, "topic-" + topic, 1, 1));
            }
            node.memberGone(publisher);
        }

        Origin kept = publishers.get(1);
        Origin forgotten = publishers.get(0);
        assertThat(gaps(node.receive(kept, run(kept, "topic-0", 1, 1)))).isEmpty();
        assertThat(gaps(node.receive(forgotten, run(forgotten, "topic-0", 1, 1))))
                .hasSize(1);
    }
}
