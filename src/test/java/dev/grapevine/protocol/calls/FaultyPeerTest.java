package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.MAX_PAYLOAD;
import static dev.grapevine.protocol.calls.CallFixtures.QUEUE;
import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.SERVICE;
import static dev.grapevine.protocol.calls.CallFixtures.call;
import static dev.grapevine.protocol.calls.CallFixtures.job;
import static dev.grapevine.protocol.calls.CallFixtures.member;
import static dev.grapevine.protocol.calls.CallFixtures.reply;
import static dev.grapevine.protocol.calls.CallFixtures.request;
import static dev.grapevine.protocol.calls.CallFixtures.stream;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.More;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Part;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Abort;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.CallEvent.Completed;
import dev.grapevine.protocol.step.CallEvent.Failed;
import dev.grapevine.protocol.step.CallEvent.Next;
import dev.grapevine.protocol.step.CallEvent.Replied;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each violation is one counted rejection, after which calls in both directions go on. */
class FaultyPeerTest {

    private static final CallName SERVED = new CallName(false, "stock");
    private static final long BYSTANDER = 100;

    private final CoreDriver node = new CoreDriver(1);
    private ScriptedPeer peer;

    @BeforeEach
    void openACallThatMustSurvive() {
        node.apply(new CallCommand.Serve(1, SERVED, 8, false));
        peer = new ScriptedPeer(node, 2, new Offer(SERVICE, 8), new Offer(QUEUE, 8));
        node.apply(request(BYSTANDER, Bytes.EMPTY));
        peer.take();
        node.takeEvents();
    }

    @Test
    void aReplyToACallThatWasNeverMadeIsRejectedButALateOneIsNot() {
        node.apply(request(101, Bytes.EMPTY), new CallCommand.Cancel(101));
        node.takeEvents();
        assertThat(peer.take()).containsExactly(call(101, SERVICE), new More(101, 0));
        peer.send(reply(101, Status.LAST), reply(102, Status.LAST));
        assertRejected(RejectReason.UNREQUESTED_CHUNK, peer.member);
    }

    @Test
    void aReplyFromAnotherMemberThanTheResponderIsRejected() {
        ScriptedPeer other = new ScriptedPeer(node, 3);
        other.send(reply(BYSTANDER, Status.LAST));
        assertRejected(RejectReason.FORGED_ORIGIN, other.member);
    }

    @Test
    void aJobIsNotCompletedByAnotherMemberThanItsWorker() {
        ScriptedPeer other = new ScriptedPeer(node, 3);
        node.apply(job(101));
        assertThat(peer.take()).containsExactly(call(101, QUEUE));
        other.send(reply(101, Status.COMPLETED));
        assertRejected(RejectReason.FORGED_ORIGIN, other.member);
    }

    @Test
    void aValueInReplyToAJobIsRejected() {
        node.apply(job(101));
        peer.take();
        peer.send(reply(101, Status.VALUE), reply(101, Status.COMPLETED));
        assertThat(node.takeEvents()).containsExactly(new Completed(101));
        assertRejected(RejectReason.UNREQUESTED_CHUNK, peer.member);
    }

    @Test
    void moreRepliesThanRequestedFailAndCancelTheStream() {
        assertStreamFailsAtTheSecondReply(Status.VALUE, "The responder sent more replies than were requested");
    }

    @Test
    void aRefusalAfterAReplyFailsTheStreamInsteadOfRepeatingIt() {
        assertStreamFailsAtTheSecondReply(Status.NOT_SERVED, "The responder sent a refusal after a reply");
    }

    private void assertStreamFailsAtTheSecondReply(Status second, String detail) {
        node.apply(stream(101, 1));
        peer.take();
        peer.send(reply(101, Status.VALUE), reply(101, second), reply(101, Status.VALUE));
        assertThat(node.takeEvents())
                .containsExactly(
                        new Next(101, peer.member, Bytes.EMPTY),
                        new Failed(101, Cause.HANDLER_FAILED, peer.member, Bytes.utf8(detail), 0));
        assertThat(peer.take()).containsExactly(new More(101, 0));
        assertRejected(RejectReason.UNREQUESTED_CHUNK, peer.member);
    }

    @Test
    void anOversizedCallIsAnsweredWithAFailureAndNotRun() {
        peer.send(new Part(Bytes.wrap(new byte[MAX_PAYLOAD])), call(7, SERVED).withPayload(Bytes.utf8("x")));
        assertThat(peer.take()).containsExactly(new Reply(7, Status.FAILED, 0, oversized()));
        assertRejected(RejectReason.OVERSIZED_MESSAGE, peer.member);
    }

    @Test
    void anOversizedReplyFailsAndCancelsItsCall() {
        node.apply(stream(101, 1));
        peer.take();
        peer.send(reply(101, Status.VALUE).withPayload(Bytes.wrap(new byte[MAX_PAYLOAD + 1])));
        assertThat(node.takeEvents())
                .containsExactly(new Failed(101, Cause.HANDLER_FAILED, peer.member, oversized(), 0));
        assertThat(peer.take()).containsExactly(new More(101, 0));
        assertRejected(RejectReason.OVERSIZED_MESSAGE, peer.member);
    }

    private Bytes oversized() {
        return Bytes.utf8("The payload exceeds maxPayloadBytes of " + node.self);
    }

    @Test
    void aCallWithTheIdOfAnOpenCallIsRejectedAndTheFirstIsAnswered() {
        peer.send(call(7, SERVED), call(7, SERVED));
        node.finish(node.takeExecute(), Status.LAST);
        assertThat(peer.take()).containsExactly(reply(7, Status.LAST));
        assertRejected(RejectReason.INVALID_RANGE, peer.member);
    }

    @Test
    void demandBeyondTheLimitCancelsTheStream() {
        peer.send(new Call(7, SERVED, 0, CallMessage.MAX_DEMAND - 1, 0, Bytes.EMPTY));
        long execution = node.takeExecute().execution();
        peer.send(new More(7, 1), new More(7, 1));
        assertThat(node.takeEvents()).containsExactly(new CallEvent.Demand(execution, 1), new Abort(execution));
        assertThat(peer.take()).containsExactly(reply(7, Status.ABANDONED));
        assertRejected(RejectReason.INVALID_RANGE, peer.member);
    }

    @Test
    void demandForARequestWithASingleReplyCancelsIt() {
        peer.send(call(7, SERVED));
        long execution = node.takeExecute().execution();
        peer.send(new More(7, 1));
        assertThat(node.takeEvents()).containsExactly(new Abort(execution));
        assertThat(peer.take()).containsExactly(reply(7, Status.ABANDONED));
        assertRejected(RejectReason.INVALID_RANGE, peer.member);
    }

    @Test
    void anOfferBeyondTheLimitIsRejectedAndNotUsed() {
        for (int offers = 2; offers < CallCore.MAX_HANDLERS; offers++) {
            peer.send(new Offer(new CallName(false, "service-" + offers), 1));
        }
        CallName excess = new CallName(false, "excess");
        peer.send(new Offer(excess, 1));
        node.apply(new CallCommand.Request(101, excess, SECOND, 0, null, null, Bytes.EMPTY));
        assertThat(node.takeEvents()).containsExactly(new Failed(101, Cause.NO_RESPONDER, null, Bytes.EMPTY, 0));
        assertRejected(RejectReason.TOO_MANY_STREAMS, peer.member);
    }

    @Test
    void anAcknowledgementOfASegmentThatWasNotSentIsRejected() {
        peer.acknowledge(1_000);
        assertRejected(RejectReason.INVALID_RANGE, peer.member);
    }

    @Test
    void aSegmentWithoutASessionNumberIsRejected() {
        node.receive(peer.member, new CallSegment(0, 1, 1, 0, List.of(call(7, SERVED))));
        assertRejected(RejectReason.INVALID_RANGE, peer.member);
    }

    @Test
    void aSegmentFromAMemberWithoutALinkIsRejected() {
        node.receive(member(3), new CallSegment(1, 0, 0, 0, List.of()));
        assertThat(node.takeSegments(member(3))).isEmpty();
        assertRejected(RejectReason.INVALID_RANGE, member(3));
    }

    private void assertRejected(RejectReason reason, Member culprit) {
        assertThat(node.takeEvents()).isEmpty();
        peer.send(reply(BYSTANDER, Status.LAST));
        assertThat(node.takeEvents()).containsExactly(new Replied(BYSTANDER, peer.member, Bytes.EMPTY));
        peer.send(call(BYSTANDER, SERVED));
        node.finish(node.takeExecute(), Status.LAST);
        assertThat(peer.take()).containsExactly(reply(BYSTANDER, Status.LAST));

        assertThat(node.rejections).extracting(Effect.Rejected::reason).containsExactly(reason);
        assertThat(node.rejections.get(0).peer()).isEqualTo(culprit.origin());
    }
}
