package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.member;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Sync;
import dev.grapevine.protocol.frame.CallMessage.Synced;
import dev.grapevine.protocol.frame.CallSegment;
import java.util.ArrayList;
import java.util.List;

/** The other end of a core's session, which sends whatever messages a test chooses. */
final class ScriptedPeer {

    final Member member;

    private final CoreDriver node;
    private long number;
    private long nodeNumber;
    private long sent;
    private long received;

    ScriptedPeer(CoreDriver node, int member, Offer... offers) {
        this.node = node;
        this.member = member(member);
        node.linkUp(this.member);
        openSession(offers);
    }

    /** Completes the handshake of a new session, which replaces any earlier one. */
    void openSession(Offer... offers) {
        sent = 0;
        received = 0;
        node.takeSegments(member);
        node.receive(member, new CallSegment(++number, 0, 0, 0, List.of()));
        take();
        send(offers);
        send(new Sync(), new Synced());
        take();
    }

    void send(CallMessage... messages) {
        node.receive(member, new CallSegment(number, nodeNumber, ++sent, received, List.of(messages)));
    }

    void sendUnnumbered(CallMessage... messages) {
        node.receive(member, new CallSegment(number, nodeNumber, 0, received, List.of(messages)));
    }

    void acknowledge(long sequence) {
        node.receive(member, new CallSegment(number, nodeNumber, 0, sequence, List.of()));
    }

    /** Returns and acknowledges the new messages, until the core has no more to send. */
    List<CallMessage> take() {
        List<CallMessage> messages = new ArrayList<>();
        for (var segments = node.takeSegments(member); !segments.isEmpty(); segments = node.takeSegments(member)) {
            for (CallSegment segment : segments) {
                nodeNumber = segment.from();
                if (segment.sequence() == received + 1) {
                    received++;
                    messages.addAll(segment.messages());
                }
            }
            acknowledge(received);
        }
        return messages;
    }
}
