package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.MAX_PAYLOAD;
import static dev.grapevine.protocol.calls.CallFixtures.QUEUE;
import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.SERVICE;
import static dev.grapevine.protocol.calls.CallFixtures.call;
import static dev.grapevine.protocol.calls.CallFixtures.member;
import static dev.grapevine.protocol.calls.CallFixtures.reply;
import static dev.grapevine.protocol.calls.CallFixtures.request;
import static dev.grapevine.protocol.calls.CallFixtures.stream;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Part;
import dev.grapevine.protocol.frame.CallMessage.Poll;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Resend;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallMessage.Sync;
import dev.grapevine.protocol.frame.CallMessage.Synced;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Abort;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.CallEvent.Completed;
import dev.grapevine.protocol.step.CallEvent.Execute;
import dev.grapevine.protocol.step.CallEvent.Failed;
import dev.grapevine.protocol.step.CallEvent.Replied;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CallSessionTest {

    private static final Member PEER = member(2);
    private static final Offer OFFER = new Offer(SERVICE, 64);

    private final CoreDriver node = new CoreDriver(1);

    @Test
    void aMemberThatUsesNoCallsSendsNothingAndNeedsNoTimer() {
        node.linkUp(PEER);
        assertThat(node.takeSegments(PEER)).isEmpty();
        assertThat(node.isAtRest()).isTrue();
    }

    @Test
    void theHandshakeIsRepeatedUntilItIsAnsweredAndThenTheOffersFollow() {
        node.apply(new CallCommand.Serve(1, SERVICE, 64, false));
        node.linkUp(PEER);
        node.advance(1_000);
        CallSegment handshake = new CallSegment(1, 0, 0, 0, List.of());
        assertThat(node.takeSegments(PEER)).containsExactly(handshake, handshake);

        node.receive(PEER, new CallSegment(7, 1, 0, 0, List.of()));
        assertThat(node.takeSegments(PEER)).containsExactly(new CallSegment(1, 7, 1, 0, List.of(OFFER, new Sync())));
    }

    @Test
    void serveCompletesWhenThePeerHasConfirmedTheOffer() {
        ScriptedPeer peer = new ScriptedPeer(node, 2);
        node.apply(new CallCommand.Serve(1, SERVICE, 64, false));
        assertThat(peer.take()).containsExactly(OFFER, new Sync());
        assertThat(node.takeEvents()).isEmpty();
        peer.send(new Synced());
        assertThat(node.takeEvents()).containsExactly(new Completed(1));
    }

    @Test
    void anEarlySegmentWaitsForItsTurnAndADuplicateIsOnlyAcknowledged() {
        node.apply(new CallCommand.Serve(1, SERVICE, 64, false));
        node.takeEvents();
        node.linkUp(PEER);
        node.receive(PEER, new CallSegment(7, 1, 2, 0, List.of(call(12, SERVICE))));
        assertThat(node.takeEvents()).isEmpty();

        CallSegment first = new CallSegment(7, 1, 1, 1, List.of(call(11, SERVICE)));
        node.receive(PEER, first);
        assertThat(node.takeEvents())
                .map(event -> ((CallEvent.Execute) event).call())
                .containsExactly(call(11, SERVICE), call(12, SERVICE));
        node.advance(CoreDriver.TICK_MILLIS);
        node.takeSegments(PEER);

        node.receive(PEER, first);
        node.advance(CoreDriver.TICK_MILLIS);
        assertThat(node.takeSegments(PEER)).containsExactly(new CallSegment(1, 7, 0, 2, List.of()));
        assertThat(node.takeEvents()).isEmpty();
        assertThat(node.rejections).isEmpty();
    }

    @Test
    void aReplyIsAcknowledgedAfter200MillisecondsUnlessItIsLarge() {
        ScriptedPeer peer = new ScriptedPeer(node, 2, OFFER);
        node.advance(1_000);
        node.apply(request(1, Bytes.EMPTY), request(2, Bytes.EMPTY));
        peer.take();

        peer.send(new Reply(1, Status.LAST, 0, Bytes.EMPTY));
        node.advance(150);
        assertThat(node.takeSegments(PEER)).isEmpty();
        node.advance(50);
        assertThat(node.takeSegments(PEER)).hasSize(1);

        peer.send(new Reply(2, Status.LAST, 0, Bytes.wrap(new byte[16 << 10])));
        node.advance(50);
        assertThat(node.takeSegments(PEER)).hasSize(1);
        assertThat(node.isAtRest()).isTrue();
    }

    @Test
    void aTimeoutDoesNotWaitForTheNextAcknowledgement() {
        new ScriptedPeer(node, 2, OFFER);
        node.advance(1_000);
        node.apply(new CallCommand.Request(1, SERVICE, 250_000_000, 0, null, null, Bytes.EMPTY));

        node.advance(200);
        assertThat(node.takeEvents()).isEmpty();
        node.advance(50);
        assertThat(node.takeEvents()).containsExactly(new Failed(1, Cause.TIMED_OUT, PEER, Bytes.EMPTY, 0));
    }

    @Test
    void aSegmentIsRetransmittedOnlyOnceAPollHasShownItsLoss() {
        new ScriptedPeer(node, 2, OFFER).take();
        node.apply(request(1, Bytes.EMPTY));
        CallSegment first = node.takeSegments(PEER).get(0);
        node.advance(3_000);
        Poll poll = new Poll(0, first.sequence());
        assertThat(node.takeSegments(PEER))
                .flatExtracting(CallSegment::messages)
                .containsExactly(poll, poll);

        CallSegment answer = new CallSegment(1, 1, 0, 0, List.of(new Resend(0)));
        node.receive(PEER, answer);
        node.receive(PEER, answer);
        assertThat(node.takeSegments(PEER)).containsExactly(first);
    }

    @Test
    void aPollIsAnsweredWithResendOnlyIfASegmentIsMissing() {
        new ScriptedPeer(node, 2).take();
        node.receive(PEER, new CallSegment(1, 1, 0, 0, List.of(new Poll(5, 2))));
        node.receive(PEER, new CallSegment(1, 1, 0, 0, List.of(new Poll(5, 3))));
        assertThat(node.takeSegments(PEER))
                .extracting(CallSegment::messages)
                .containsExactly(List.of(), List.of(new Resend(5)));
    }

    @Test
    void theWindowGrowsToOneMebibyteAndShrinksWhileAcknowledgementsAreLate() {
        ScriptedPeer peer = new ScriptedPeer(node, 2, OFFER);
        Bytes large = Bytes.wrap(new byte[MAX_PAYLOAD]);
        node.apply(request(1, large), request(2, large), request(3, large));
        List<Integer> sizes = new ArrayList<>();
        for (int millis : new int[] {0, 0, 0, 800, 800, 800, 800, 800}) {
            List<CallSegment> window = node.takeSegments(PEER);
            sizes.add(Math.round(window.stream().mapToInt(CallSegment::size).sum() / (128f * 1024)));
            node.advance(millis);
            peer.acknowledge(window.get(window.size() - 1).sequence());
        }
        assertThat(sizes).as("in units of 128 KiB").containsExactly(2, 4, 8, 8, 4, 2, 1, 1);
    }

    @Test
    void aPartialAcknowledgementMovesTheWindowAndWidensItByAsMuch() {
        ScriptedPeer peer = new ScriptedPeer(node, 2, OFFER);
        node.apply(request(1, Bytes.wrap(new byte[MAX_PAYLOAD])));
        List<CallSegment> window = node.takeSegments(PEER);

        peer.acknowledge(window.get(0).sequence());
        long last = window.get(window.size() - 1).sequence();
        assertThat(node.takeSegments(PEER)).extracting(CallSegment::sequence).containsExactly(last + 1, last + 2);
    }

    @Test
    void aPayloadAtTheLimitIsReassembledFromItsParts() {
        node.apply(new CallCommand.Serve(1, SERVICE, 64, false));
        node.takeEvents();
        ScriptedPeer peer = new ScriptedPeer(node, 2);
        byte[] content = new byte[MAX_PAYLOAD];
        new Random(1).nextBytes(content);
        Bytes payload = Bytes.wrap(content);

        peer.send(new Part(payload.slice(0, 10)), new Part(payload.slice(10, MAX_PAYLOAD - 11)));
        peer.send(call(1, SERVICE).withPayload(payload.slice(MAX_PAYLOAD - 1, 1)));
        assertThat(node.takeExecute().call().payload()).isEqualTo(payload);
    }

    @Test
    void aCallContinuesIfItsLinkIsBackWithinTenSeconds() {
        ScriptedPeer peer = new ScriptedPeer(node, 2, OFFER);
        node.apply(request(1, Bytes.EMPTY));
        node.takeSegments(PEER); // lost with the link
        node.linkDown(PEER);
        node.advance(9_950);
        assertThat(node.takeSegments(PEER)).isEmpty();

        node.linkUp(PEER);
        assertThat(peer.take()).containsExactly(call(1, SERVICE), new Sync());
        peer.send(reply(1, Status.LAST));
        assertThat(node.takeEvents()).containsExactly(new Replied(1, PEER, Bytes.EMPTY));
    }

    @Test
    void aSessionEndsAfterTenSecondsWithoutALinkAndTheNextHasAHigherNumber() {
        new ScriptedPeer(node, 2, OFFER).take();
        node.apply(request(1, Bytes.EMPTY));
        node.takeSegments(PEER);
        node.linkDown(PEER);
        node.advance(10_000);
        assertThat(node.takeEvents()).containsExactly(new Failed(1, Cause.RESPONDER_LOST, PEER, Bytes.EMPTY, 0));

        node.linkUp(PEER);
        assertThat(node.takeSegments(PEER)).containsExactly(new CallSegment(2, 0, 0, 0, List.of()));
    }

    @Test
    void withPartialViewsACallKeepsItsLinkBeforeTheNextTick() {
        node.isPartial = true;
        node.apply(new CallCommand.Serve(1, QUEUE, 1, false));
        new ScriptedPeer(node, 2, OFFER).take();
        ScriptedPeer sender = new ScriptedPeer(node, 3);
        assertThat(node.wantedLinks).isEmpty();

        node.apply(request(2, Bytes.EMPTY));
        sender.send(call(1, QUEUE));
        assertThat(node.wantedLinks).containsExactly(PEER.origin(), sender.member.origin());
    }

    @Test
    void withPartialViewsASenderThatLeftWithoutALinkStillGetsItsResult() {
        node.isPartial = true;
        node.apply(new CallCommand.Serve(1, QUEUE, 1, false));
        node.takeEvents();
        ScriptedPeer peer = new ScriptedPeer(node, 2);
        peer.send(call(1, QUEUE));
        node.linkDown(PEER);
        node.advance(100);
        node.finish(node.takeExecute(), Status.COMPLETED);
        node.peersHaveLeft = true;
        node.remove(PEER);
        node.advance(1_500);

        node.linkUp(PEER);
        assertThat(peer.take()).containsExactly(new Reply(1, Status.COMPLETED, 1, Bytes.EMPTY), new Sync());
    }

    @Test
    void withPartialViewsAResponderThatLeftWithoutALinkHasTwoSecondsToReturn() {
        node.isPartial = true;
        new ScriptedPeer(node, 2, OFFER).take();
        node.apply(request(1, Bytes.EMPTY));
        node.peersHaveLeft = true;
        node.remove(PEER);
        node.advance(1_950);
        assertThat(node.takeEvents()).isEmpty();
        node.advance(CoreDriver.TICK_MILLIS);
        assertThat(node.takeEvents()).containsExactly(new Failed(1, Cause.RESPONDER_LOST, PEER, Bytes.EMPTY, 0));
    }

    @Test
    void aSessionStartsOverWhenItsLinkedPeerAcknowledgesNothingForAMinute() {
        new ScriptedPeer(node, 2, OFFER).take();
        node.apply(stream(1, 1));
        node.advance(59_950);
        node.takeSegments(PEER);
        assertThat(node.takeEvents()).isEmpty();
        node.advance(CoreDriver.TICK_MILLIS);
        assertThat(node.takeEvents()).containsExactly(new Failed(1, Cause.RESPONDER_LOST, PEER, Bytes.EMPTY, 0));
        assertThat(node.takeSegments(PEER)).containsExactly(new CallSegment(2, 0, 0, 0, List.of()));
    }

    @Test
    void aCallerThatIsBehindOnItsRepliesWaitsWithoutDelayingOthers() {
        node.apply(new CallCommand.Serve(1, SERVICE, 64, false));
        node.takeEvents();
        ScriptedPeer slow = new ScriptedPeer(node, 2);
        ScriptedPeer other = new ScriptedPeer(node, 3);
        for (long id = 1; id <= 5; id++) {
            slow.send(call(id, SERVICE));
            node.apply(new CallCommand.Emit(
                    node.takeExecute().execution(), Status.LAST, Bytes.wrap(new byte[MAX_PAYLOAD])));
        }
        slow.send(call(6, SERVICE));
        other.send(call(1, SERVICE));
        assertThat(node.takeExecute().sender()).isEqualTo(other.member);
        slow.take();
        assertThat(node.takeExecute().call()).isEqualTo(call(6, SERVICE));
    }

    @Test
    void aHigherSessionNumberEndsTheOpenCallsAndSegmentsOfTheOldSessionAreIgnored() {
        ScriptedPeer peer = new ScriptedPeer(node, 2, OFFER);
        node.apply(request(1, Bytes.EMPTY));
        peer.openSession(OFFER);
        assertThat(node.takeEvents()).containsExactly(new Failed(1, Cause.RESPONDER_LOST, PEER, Bytes.EMPTY, 0));

        node.apply(request(2, Bytes.EMPTY));
        assertThat(peer.take()).containsExactly(call(2, SERVICE));
        node.receive(PEER, new CallSegment(1, 1, 3, 0, List.of(reply(2, Status.LAST))));
        assertThat(node.takeEvents()).isEmpty();
        peer.send(reply(2, Status.LAST));
        assertThat(node.takeEvents()).containsExactly(new Replied(2, PEER, Bytes.EMPTY));
        assertThat(node.rejections).isEmpty();
    }

    @Test
    void anUndecodableJobIsReportedWithItsOwnStatus() {
        node.apply(new CallCommand.Serve(1, QUEUE, 1, false));
        node.takeEvents();
        ScriptedPeer peer = new ScriptedPeer(node, 2);
        peer.take();

        peer.send(call(7, QUEUE));
        node.finish(node.takeExecute(), Status.UNDECODABLE);
        assertThat(peer.take()).containsExactly(new Reply(7, Status.UNDECODABLE, 1, Bytes.EMPTY));
    }

    @Test
    void theEndOfASessionCancelsItsRequestsAndTheSenderResumesItsRunningJob() {
        node.apply(new CallCommand.Serve(1, SERVICE, 1, false), new CallCommand.Serve(2, QUEUE, 1, false));
        node.takeEvents();
        ScriptedPeer peer = new ScriptedPeer(node, 2);
        peer.send(call(11, SERVICE));
        Execute request = node.takeExecute();
        peer.send(call(12, QUEUE));
        Execute job = node.takeExecute();

        peer.openSession();
        peer.send(new Call(12, QUEUE, 60 * SECOND, 0, 2, Bytes.EMPTY));
        assertThat(node.takeEvents()).containsExactly(new Abort(request.execution()));
        node.advance(100);
        node.finish(request, Status.ABANDONED);
        node.finish(job, Status.COMPLETED);
        assertThat(peer.take()).containsExactly(new Reply(12, Status.COMPLETED, 1, Bytes.EMPTY));
    }
}
