package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.SERVICE;
import static dev.grapevine.protocol.calls.CallFixtures.call;
import static dev.grapevine.protocol.calls.CallFixtures.reply;
import static dev.grapevine.protocol.calls.CallFixtures.stream;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.Grant;
import dev.grapevine.protocol.frame.CallMessage.GrantEnd;
import dev.grapevine.protocol.frame.CallMessage.More;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallMessage.Waiting;
import dev.grapevine.protocol.frame.CallMessage.Withdraw;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Execute;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Requests that wait for the capacity of a responder: their order, and how they move to another one. */
class WaitingRequestTest {

    private final CoreDriver node = new CoreDriver(1);

    @Nested
    class AtTheResponder {

        private ScriptedPeer caller;
        private Execute running;

        @BeforeEach
        void runOneRequestAndQueueThree() {
            node.apply(new CallCommand.Serve(1, SERVICE, 1, false));
            node.takeEvents();
            caller = new ScriptedPeer(node, 2);
            caller.send(call(1, SERVICE), call(2, SERVICE), call(3, SERVICE), call(4, SERVICE));
            running = node.takeExecute();
        }

        private long startNext() {
            node.finish(running, Status.COMPLETED);
            running = node.takeExecute();
            return running.call().id();
        }

        @Test
        void theOldestRequestStartsFirstWhileCallersWait() {
            node.advance(5_000);

            assertThat(startNext()).isEqualTo(2);
        }

        @Test
        void theNewestRequestStartsFirstForTwiceTheWaitOfACancelledOne() {
            caller.send(call(5, SERVICE));
            node.advance(500);
            caller.send(new More(2, 0));

            node.advance(950);
            assertThat(startNext()).isEqualTo(5);
            node.advance(50);
            assertThat(startNext()).isEqualTo(3);
        }

        @Test
        void theCallerIsNotifiedOnceOfTheWaitAndOfTheStart() {
            node.advance(200);
            assertThat(caller.take()).containsExactly(new Waiting(2, true), new Waiting(3, true), new Waiting(4, true));

            startNext();

            assertThat(caller.take()).containsExactly(reply(1, Status.COMPLETED), new Waiting(2, false));
        }

        @Test
        void onlyARequestThatHasNotStartedIsReturned() {
            caller.send(new Withdraw(1), new Withdraw(2));

            assertThat(caller.take()).containsExactly(reply(2, Status.BUSY));
            assertThat(startNext()).isEqualTo(3);
        }

        @Test
        void spareCapacityIsGrantedOnlyWhenNothingWaits() {
            ScriptedPeer other = new ScriptedPeer(node, 3);
            other.send(new GrantEnd(SERVICE, true));
            startNext();
            startNext();
            startNext();
            assertThat(other.take()).isEmpty();

            node.finish(running, Status.COMPLETED);

            assertThat(other.take()).containsExactly(new Grant(SERVICE, 1));
        }
    }

    @Nested
    class AtTheCaller {

        private ScriptedPeer full;
        private ScriptedPeer idle;

        @BeforeEach
        void sendTwoStreamsAndAddAResponder() {
            node.apply(new CallCommand.Activate());
            full = new ScriptedPeer(node, 2, new Offer(SERVICE, 1));
            node.apply(stream(1, 16), stream(2, 16));
            node.apply(new CallCommand.Request(3, SERVICE, 60 * SECOND, 0, "key", null, Bytes.EMPTY));
            full.take();
            idle = new ScriptedPeer(node, 3, new Offer(SERVICE, 8));
        }

        private void grant(int requests) {
            node.advance(CoreDriver.TICK_MILLIS);
            full.take();
            assertThat(idle.take()).containsExactly(new GrantEnd(SERVICE, true));
            idle.send(new Grant(SERVICE, requests));
        }

        @Test
        void aGrantedRequestIsSentAgainOnlyAfterItWasReturned() {
            full.send(new Waiting(1, true), new Waiting(2, true));

            grant(1);
            assertThat(full.take()).containsExactly(new Withdraw(1));
            node.advance(500);
            assertThat(idle.take()).isEmpty();

            full.send(reply(1, Status.BUSY));
            assertThat(idle.take())
                    .containsExactly(new Call(1, SERVICE, 0, 16, 0, Bytes.EMPTY), new GrantEnd(SERVICE, true));
            assertThat(node.takeEvents()).isEmpty();
        }

        @Test
        void aRequestThatStartsDuringItsWithdrawalStaysWithItsResponder() {
            full.send(new Waiting(1, true));
            grant(8);

            full.send(new Waiting(1, false), reply(1, Status.COMPLETED));
            node.advance(500);

            assertThat(idle.take()).isEmpty();
            assertThat(node.takeEvents()).containsExactly(new CallEvent.Completed(1));
        }

        @Test
        void aRequestWithAKeyDoesNotMove() {
            full.send(new Waiting(3, true), new Waiting(2, true));

            grant(8);

            assertThat(full.take()).containsExactly(new Withdraw(2));
        }

        @Test
        void aResponderThatHasJustFailedIsNotAskedForCapacity() {
            node.apply(stream(4, 16));
            idle.take();
            idle.send(reply(4, Status.FAILED));

            full.send(new Waiting(1, true));
            node.advance(500);

            assertThat(idle.take()).isEmpty();
        }
    }
}
