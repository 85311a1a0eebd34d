package dev.grapevine.protocol.topics.stream;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.SELF;
import static dev.grapevine.protocol.topics.Fixture.bulk;
import static dev.grapevine.protocol.topics.Fixture.data;
import static dev.grapevine.protocol.topics.Fixture.digest;
import static dev.grapevine.protocol.topics.Fixture.noted;
import static dev.grapevine.protocol.topics.Fixture.payloads;
import static dev.grapevine.protocol.topics.Fixture.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.topics.Fixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Of a publisher with many streams those rest that are not used. */
class IdleStreamsTest {

    private static final int MANY = Limits.ACTIVE_STREAMS + 10;

    private final Fixture node = new Fixture();

    /** Time passes in ticks, and what may rest does. */
    private void pass(int seconds) {
        for (int i = 0; i < 4 * seconds; i++) {
            node.after(Duration.ofMillis(250));
            node.rest(true);
        }
    }

    private void publishToMany() {
        for (int topic = 0; topic < MANY; topic++) {
            node.publish("t" + topic, payloads(1, 3));
        }
    }

    @Test
    void anIdleStreamKeepsItsMessagesAndItsNumbering() {
        node.linkUp(ANN);
        publishToMany();
        pass(20);
        assertThat(isActive("t0")).isFalse();
        assertThat(node.receive(ANN, new Pull(SELF, "t0", 2, 3)))
                .containsExactly(bulk(ANN, run(SELF, "t0", 2, 3)), noted(ProtocolEvent.REPAIR_SERVED, 2));
        assertThat(node.publish("t0", payloads(4, 4)))
                .containsExactly(data(ANN, run(SELF, "t0", 4, 4)), new Effect.Deliver("t0", SELF, 4, payloads(4, 4)));
        // Whoever has forgotten it, or never knew it, begins with what came after it had rested.
        assertThat(node.receive(ANN, new StreamQuery(SELF, "t0")))
                .containsExactly(data(ANN, new StreamDigest(List.of(new StreamState(SELF, "t0", 4, 1, 4)), 1)));
    }

    @Test
    void aForgottenStreamIsUnavailableAndContinuesAboveItsPositionWhileANewOneStartsAtOne() {
        node.linkUp(ANN);
        for (int topic = 0; topic < Limits.IDLE_STREAMS + MANY; topic++) {
            node.publish("t" + topic, payloads(1, 3));
        }
        pass(20);

        assertThat(node.receive(ANN, new Pull(SELF, "t0", 2, 3)))
                .containsExactly(bulk(ANN, new Unavailable(SELF, "t0", 2, 3)));
        assertThat(node.publish("t0", payloads(4, 4))).contains(new Effect.Deliver("t0", SELF, 4, payloads(4, 4)));
        assertThat(node.publish("new", payloads(1, 1))).contains(new Effect.Deliver("new", SELF, 1, payloads(1, 1)));
    }

    @Test
    void nothingRestsWhileAPeerIsAwayOrSeemsToStandStill() {
        node.linkUp(ANN);
        node.linkUp(BEN);
        publishToMany();
        node.linkDown(BEN);
        pass(20);
        assertThat(isActive("t0")).isTrue();
        node.linkUp(BEN);
        for (int i = 0; i < 100; i++) {
            node.after(Duration.ofMillis(250));
            node.rest(i % 10 > 0);
        }
        assertThat(isActive("t0")).isTrue();
        pass(20);
        assertThat(isActive("t1")).isFalse();
    }

    @Test
    void aReaderForgetsWhatRestsAndIsGivenNothingTwice() {
        node.linkUp(ANN);
        for (int topic = 0; topic < MANY; topic++) {
            node.receive(ANN, digest(ANN, "t" + topic, 1, 1, 0));
            node.receive(ANN, run(ANN, "t" + topic, 1, 3));
        }
        pass(20);
        assertThat(node.receive(ANN, digest(ANN, "t0", 1, 1, 3))).isEmpty();
        assertThat(node.receive(ANN, run(ANN, "t0", 2, 4))).contains(new Effect.Deliver("t0", ANN, 4, payloads(4, 4)));
    }

    /** A reader is owed an active stream from its start, and nothing of an idle one. */
    private boolean isActive(String topic) {
        return node.receive(ANN, new StreamQuery(SELF, topic)).stream()
                .anyMatch(effect -> effect instanceof Effect.Send send
                        && send.frame() instanceof StreamDigest digest
                        && digest.streams().equals(List.of(new StreamState(SELF, topic, 1, 1, 3))));
    }
}
