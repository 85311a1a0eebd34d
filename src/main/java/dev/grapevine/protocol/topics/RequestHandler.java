package dev.grapevine.protocol.topics;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.UnknownStream;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.inbound.InboundStream;
import dev.grapevine.protocol.topics.inbound.InboundStreams;
import dev.grapevine.protocol.topics.outbound.LocalStream;
import dev.grapevine.protocol.topics.outbound.LocalStreams;
import dev.grapevine.protocol.topics.outbound.RemoteReader;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves pulls, queries and chunk requests from peers: for the local streams and, in partial-view mode, for all
 * messages that this member retains or is fetching.
 */
final class RequestHandler {

    private final Origin self;
    private final LocalStreams local;
    private final InboundStreams inbound;
    private final Topology topology;

    RequestHandler(Origin self, LocalStreams local, InboundStreams inbound, Topology topology) {
        this.self = self;
        this.local = local;
        this.inbound = inbound;
        this.topology = topology;
    }

    void chunkRequest(Origin from, ChunkRequest request, long now, Effects out) {
        RemoteReader reader = reader(from, request.origin());
        if (!topology.isPartial() || reader == null || request.origin().equals(self)) {
            local.chunkRequest(from, request, now, out);
            return;
        }
        InboundStream stream = inbound.table().find(request.origin(), request.topic());
        boolean isKnown =
                stream != null && (request.sequence() <= stream.last() || stream.largeLength(request.sequence()) > 0);
        if (!Limits.isPart(request, stream == null ? 0 : stream.largeLength(request.sequence()))) {
            reject(RejectReason.INVALID_RANGE, from, "Invalid chunk request for " + request.length() + " bytes", out);
        } else if (stream == null || !isKnown) {
            nothingYet(from, reader, request.origin(), request.topic(), stream, request.size(), out);
        } else {
            reader.chunk(stream, request, now, out);
        }
    }

    void pull(Origin from, Pull pull, long now, Effects out) {
        RemoteReader reader = reader(from, pull.origin());
        if (!topology.isPartial() || reader == null || local.isEvictedAsIdle(pull)) {
            local.pull(from, pull, now, out);
            return;
        }
        // A pull may exceed even a local stream, because a third member may have advertised a wrong position.
        KnownStream stream = pull.origin().equals(self)
                ? local.find(pull.topic())
                : inbound.table().find(pull.origin(), pull.topic());
        long last = stream == null ? 0 : stream.last();
        if (!Limits.isRange(pull.from(), pull.to())) {
            reject(RejectReason.INVALID_RANGE, from, "Invalid pull of " + pull.from() + " to " + pull.to(), out);
        } else if (stream != null && pull.from() > last && reader.announce(stream, pull.from(), pull.to(), now, out)) {
            return; // the peer will request again whatever was not announced
        } else if (stream != null && pull.from() <= last) {
            if (!reader.pull(stream, pull.from(), Math.min(pull.to(), last), out)) {
                reject(RejectReason.TOO_MANY_REQUESTS, from, "Pull rejected: too many repairs are pending", out);
            }
        } else {
            nothingYet(from, reader, pull.origin(), pull.topic(), stream, pull.size(), out);
        }
    }

    /** Returns the reader for a neighbour, or for another peer that asks for this member's own messages. */
    private @Nullable RemoteReader reader(Origin from, Origin publisher) {
        RemoteReader reader = local.reader(from);
        return reader == null && topology.isPartial() && publisher.equals(self) ? local.guest(from) : reader;
    }

    /** Responds that the requested data has not arrived here yet. The response counts against the peer's allowance. */
    private void nothingYet(
            Origin from,
            RemoteReader reader,
            Origin origin,
            String topic,
            @Nullable KnownStream stream,
            int size,
            Effects out) {
        if (!reader.charge(size)) {
            reject(RejectReason.TOO_MANY_REQUESTS, from, "Request rejected: repair allowance is exhausted", out);
            return;
        }
        long last = stream == null ? 0 : stream.last();
        Neighbour neighbour = topology.treeNeighbour(from);
        long start = stream == null || neighbour == null ? 1 : neighbour.start(stream);
        StreamState nothingYet = stream instanceof LocalStream own
                ? own.state(reader.start(own))
                : new StreamState(origin, topic, Math.min(start, last + 1), last + 1, last);
        out.add(new Effect.Send(from, KnownStream.repairLane(topic), new StreamDigest(List.of(nothingYet))));
    }

    void query(Origin from, StreamQuery query, long now, Effects out) {
        RemoteReader reader = local.reader(from);
        if (!topology.isPartial() || reader == null || query.origin().equals(self)) {
            local.query(from, query, now, out);
            return;
        }
        InboundStream stream = inbound.table().find(query.origin(), query.topic());
        Neighbour neighbour = topology.treeNeighbour(from);
        if (!reader.charge(query.size())) {
            reject(RejectReason.TOO_MANY_REQUESTS, from, "Query rejected: repair allowance is exhausted", out);
        } else if (stream != null && stream.isOpen() && neighbour != null) { // else another neighbour may know
            StreamState state = stream.state(neighbour.start(stream));
            out.add(new Effect.Send(from, stream.lane(), new StreamDigest(List.of(state))));
        } else if (stream == null) {
            out.add(new Effect.Send(from, Lane.CONTROL, new UnknownStream(query.origin(), query.topic())));
        }
    }

    private static void reject(RejectReason reason, Origin peer, String detail, Effects out) {
        out.add(new Effect.Rejected(reason, peer, detail));
    }
}
