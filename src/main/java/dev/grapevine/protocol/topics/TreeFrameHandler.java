package dev.grapevine.protocol.topics;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Prune;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pushed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.inbound.InboundStreams;
import dev.grapevine.protocol.topics.outbound.LocalStream;
import dev.grapevine.protocol.topics.outbound.LocalStreams;
import dev.grapevine.protocol.topics.outbound.RemoteReader;
import dev.grapevine.protocol.topics.stream.DigestBatch;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Topology;
import dev.grapevine.protocol.topics.stream.TreeEdges;
import java.util.function.BiFunction;

/**
 * Handles graft and prune requests from neighbours, and messages that loop back to their publisher (Plumtree: Leitao,
 * Pereira, Rodrigues, "Epidemic Broadcast Trees", 2007, section 3.2).
 */
final class TreeFrameHandler {

    private final Origin self;
    private final Topology topology;
    private final LocalStreams local;
    private final InboundStreams inbound;
    private final BiFunction<KnownStream, Neighbour, StreamState> states;

    /**
     * Creates the handler.
     *
     * @param states returns the state of a stream as it is advertised to a neighbour
     */
    TreeFrameHandler(
            Origin self,
            Topology topology,
            LocalStreams local,
            InboundStreams inbound,
            BiFunction<KnownStream, Neighbour, StreamState> states) {
        this.self = self;
        this.topology = topology;
        this.local = local;
        this.inbound = inbound;
        this.states = states;
    }

    /** Handles this member's own messages coming back, and prunes the link unless the stream is critical. */
    void echo(Origin from, Pushed run, Effects out) {
        Neighbour sender = topology.treeNeighbour(from);
        LocalStream stream = local.find(run.topic());
        if (sender == null || stream == null || !isPossible(run) || run.last() > stream.last()) {
            out.add(new Effect.Rejected(
                    RejectReason.FORGED_ORIGIN, from, "Peer may not send on behalf of this member"));
            return;
        }
        out.add(new Effect.Noted(ProtocolEvent.DUPLICATE_MESSAGE, run.last() - run.first() + 1));
        if (!stream.isCritical()) {
            out.add(new Effect.Send(from, Lane.CONTROL, new Prune(self)));
        }
    }

    private static boolean isPossible(Pushed run) {
        return run instanceof Publications publications
                ? Limits.isRun(publications)
                : Limits.isRange(run.first(), run.last());
    }

    /** Makes the link to a neighbour eager in a publisher's tree. */
    void graft(Origin from, Origin publisher, Effects out) {
        edge(from, publisher, false, out);
    }

    /** Makes the link to a neighbour lazy in a publisher's tree. */
    void prune(Origin from, Origin publisher, Effects out) {
        edge(from, publisher, true, out);
    }

    private void edge(Origin from, Origin publisher, boolean isLazy, Effects out) {
        Neighbour neighbour = topology.treeNeighbour(from);
        TreeEdges edges = publisher.equals(self) ? local.edges() : inbound.edges(publisher);
        if (neighbour != null && edges == null && topology.isPresent(publisher)) {
            return; // no stream of this publisher is known yet, and until then all its links are eager
        }
        if (neighbour == null || edges == null) {
            out.add(new Effect.Rejected(
                    RejectReason.INVALID_RANGE, from, "Cannot graft or prune: no tree link for " + publisher));
        } else if (isLazy) {
            edges.lazy(neighbour.slot());
            local.pruned(from, publisher);
        } else {
            edges.eager(neighbour.slot());
            grafted(publisher, edges, neighbour, out);
        }
    }

    /**
     * Sends a digest of the active streams to a grafting neighbour, which may have missed the latest pushes. A graft
     * from the parent means that the parent has lost its own path, so this member looks for another.
     */
    private void grafted(Origin publisher, TreeEdges edges, Neighbour by, Effects out) {
        if (edges.parent() == by.slot()) {
            inbound.orphaned(publisher, edges, out);
            return;
        }
        RemoteReader reader = local.reader(by.origin());
        DigestBatch batch = new DigestBatch(by.origin(), out);
        for (KnownStream stream : publisher.equals(self) ? local.streams() : inbound.streams(publisher)) {
            if (stream.hasPendingDigest() && reader != null && reader.charge(DigestBatch.bytes(stream.topic()))) {
                stream.markUpToDate(by.slot());
                batch.add(stream.lane(), states.apply(stream, by));
            }
        }
        batch.end();
    }
}
