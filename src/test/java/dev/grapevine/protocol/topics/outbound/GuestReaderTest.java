package dev.grapevine.protocol.topics.outbound;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.SELF;
import static dev.grapevine.protocol.topics.Fixture.bulk;
import static dev.grapevine.protocol.topics.Fixture.noted;
import static dev.grapevine.protocol.topics.Fixture.origin;
import static dev.grapevine.protocol.topics.Fixture.payloadsOfLength;
import static dev.grapevine.protocol.topics.Fixture.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.Fixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** In partial-view mode, a publisher also repairs its streams for peers that are not its neighbours, such as Ann. */
class GuestReaderTest {

    private static final Duration TICK = Duration.ofMillis(50);

    private final Fixture node = Fixture.partial(DisseminationSettings.defaults(), BEN);

    @Test
    void aGuestIsServedWhatItAsksForAndIsPushedNothing() {
        node.publish(1, 5);

        assertThat(node.receive(ANN, new Pull(SELF, NEWS, 3, 4)))
                .containsExactly(bulk(ANN, run(SELF, NEWS, 3, 4)), noted(ProtocolEvent.REPAIR_SERVED, 2));
        assertThat(sequencesForAnn(node.publish(6, 6))).isEmpty();
    }

    @Test
    void aGuestFetchesALargeMessage() {
        node.publish(NEWS, payloadsOfLength(1, 100_000));

        assertThat(node.receive(ANN, new Pull(SELF, NEWS, 1, 1)))
                .startsWith(bulk(ANN, new Announcement(SELF, NEWS, 1, 100_000, PathMetrics.NONE)));
        node.after(TICK);
        assertThat(node.receive(ANN, new ChunkRequest(SELF, NEWS, 1, 0, 1_000)))
                .containsExactly(bulk(ANN, new Chunk(SELF, NEWS, 1, 0, Bytes.wrap(new byte[1_000]))));
    }

    @Test
    void aLongRepairContinuesOverSeveralTicks() {
        node.publish(NEWS, payloadsOfLength(50, 40_000));
        node.after(TICK);
        node.after(TICK);

        List<Long> served = new ArrayList<>(sequencesForAnn(node.receive(ANN, new Pull(SELF, NEWS, 1, 50))));
        assertThat(served).hasSize(14);
        for (int tick = 0; tick < 3; tick++) {
            served.addAll(sequencesForAnn(node.after(TICK)));
        }

        assertThat(served).isEqualTo(LongStream.rangeClosed(1, 50).boxed().toList());
    }

    @Test
    void furtherGuestsAreRefusedUntilOthersAreServed() {
        node.publish(1, 1);
        Pull pull = new Pull(SELF, NEWS, 1, 1);
        for (int i = 0; i < Readers.MAX_GUESTS; i++) {
            assertThat(node.receive(origin(100 + i), pull)).startsWith(bulk(origin(100 + i), run(SELF, NEWS, 1, 1)));
        }

        assertThat(node.receive(ANN, pull)).containsExactly(refusal(ANN));
        node.after(TICK);
        assertThat(sequencesForAnn(node.receive(ANN, pull))).containsExactly(1L);
    }

    @Test
    void aGuestIsNotServedTheStreamsOfOthers() {
        node.receive(BEN, run(BEN, NEWS, 1, 2));

        assertThat(node.receive(ANN, new Pull(BEN, NEWS, 1, 2))).containsExactly(refusal(ANN));
    }

    private static Effect refusal(Origin peer) {
        return new Effect.Rejected(RejectReason.NOT_READY, peer, "Request from a peer that is not a neighbour");
    }

    private static List<Long> sequencesForAnn(List<Effect> effects) {
        List<Long> sequences = new ArrayList<>();
        for (Effect effect : effects) {
            if (effect instanceof Effect.Send send
                    && send.to().equals(ANN)
                    && send.frame() instanceof Publications run) {
                LongStream.rangeClosed(run.first(), run.last()).forEach(sequences::add);
            }
        }
        return sequences;
    }
}
