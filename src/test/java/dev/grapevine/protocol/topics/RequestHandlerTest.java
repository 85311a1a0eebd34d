package dev.grapevine.protocol.topics;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.step.Effect;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class RequestHandlerTest {

    @Test
    void aMemberThatIsBehindRepeatsTheStartOfANewNeighbour() {
        Fixture node = Fixture.partial(DisseminationSettings.defaults(), ANN);
        node.receive(1, 5);
        node.after(Duration.ofSeconds(1));
        node.linkUp(BEN);

        assertThat(node.receive(BEN, new Pull(ANN, NEWS, 6, 7)))
                .singleElement()
                .isInstanceOfSatisfying(Effect.Send.class, reply -> assertThat(reply.frame())
                        .isEqualTo(Fixture.digest(ANN, NEWS, 6, 6, 5)));
    }
}
