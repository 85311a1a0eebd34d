package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.SERVICE;
import static dev.grapevine.protocol.calls.CallFixtures.call;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.frame.CallMessage.More;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Abort;
import dev.grapevine.protocol.step.CallEvent.Interrupt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the core has a cancelled handler interrupted. */
class InterruptTest {

    private final CoreDriver node = new CoreDriver(1);
    private ScriptedPeer caller;
    private long execution;

    @BeforeEach
    void startAHandler() {
        node.apply(new CallCommand.Serve(1, SERVICE, 1, false));
        node.takeEvents();
        caller = new ScriptedPeer(node, 2);
        caller.send(call(1, SERVICE));
        execution = node.takeExecute().execution();
    }

    @Test
    void aCancelledHandlerIsInterruptedOnceAfterTenSeconds() {
        caller.send(new More(1, 0));
        node.advance(9_950);
        assertThat(node.takeEvents()).containsExactly(new Abort(execution));

        node.advance(50);
        assertThat(node.takeEvents()).containsExactly(new Interrupt(execution));

        node.advance(1_000);
        assertThat(node.takeEvents()).isEmpty();
    }

    @Test
    void theEndOfTheDrainInterruptsWithoutAGracePeriod() {
        node.leave();
        node.apply(new CallCommand.Shutdown(2, SECOND));

        node.advance(1_000);

        assertThat(node.takeEvents())
                .containsExactly(new Abort(execution), new Interrupt(execution), new CallEvent.Completed(2));
    }
}
