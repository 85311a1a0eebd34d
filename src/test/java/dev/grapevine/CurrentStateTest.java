package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.step.JoinState;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class CurrentStateTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Grapevine node =
            Grapevine.builder("states").bind("127.0.0.1:0").build();

    @Test
    void oneStateTellsOfTheWholeLife() {
        assertThat(node.currentState()).isEqualTo(JoinState.NEW);
        node.bind().block(PATIENCE);
        assertThat(node.currentState()).isEqualTo(JoinState.BOUND);
        node.join().block(PATIENCE);
        assertThat(node.joinState().blockFirst(PATIENCE)).isEqualTo(JoinState.ALONE);
        assertThat(node.currentState()).isEqualTo(JoinState.ALONE);
        node.leave().block(PATIENCE);
        assertThat(node.currentState()).isEqualTo(JoinState.LEFT);
        node.stop().block(PATIENCE);
        assertThat(node.currentState()).isEqualTo(JoinState.STOPPED);
    }
}
