package dev.grapevine.protocol.topics;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Graft;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Prune;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.DisseminationFrame.UnknownStream;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.topics.inbound.InboundStream;
import dev.grapevine.protocol.topics.inbound.InboundStreams;
import dev.grapevine.protocol.topics.inbound.Transfer;
import dev.grapevine.protocol.topics.outbound.LocalStreams;
import dev.grapevine.protocol.topics.outbound.StartOrderResolver;
import dev.grapevine.protocol.topics.replay.ReplayManager;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.function.BiFunction;

/** Passes each frame to the part that handles it. Replays see an answer before the live streams do. Holds no state. */
public final class FrameDispatcher {

    private final Origin self;
    private final Topology topology;
    private final LocalStreams local;
    private final InboundStreams inbound;
    private final FlowControl flow;
    private final ReplayManager replays;
    private final StartOrderResolver startOrder;
    private final TreeFrameHandler treeHandler;
    private final RequestHandler requestHandler;

    /** Wraps the sink for frames that may deliver messages. */
    private final BiFunction<Time, Effects, Effects> ordered;

    FrameDispatcher(
            Origin self,
            Topology topology,
            LocalStreams local,
            InboundStreams inbound,
            FlowControl flow,
            ReplayManager replays,
            StartOrderResolver startOrder,
            TreeFrameHandler treeHandler,
            BiFunction<Time, Effects, Effects> ordered) {
        this.self = self;
        this.topology = topology;
        this.local = local;
        this.inbound = inbound;
        this.flow = flow;
        this.replays = replays;
        this.startOrder = startOrder;
        this.treeHandler = treeHandler;
        this.ordered = ordered;
        this.requestHandler = new RequestHandler(self, local, inbound, topology);
    }

    public void receive(Origin from, DisseminationFrame frame, Time now, Effects out) {
        if (frame instanceof Credit credit) {
            flow.ledger.granted(from, credit, now.nanos(), out);
            local.interest().answered(from, credit.topic(), now.nanos(), out);
        } else if (frame instanceof Interest interest) {
            local.interest().receive(from, interest, now.nanos(), out);
        } else if (frame instanceof StreamClock clock) {
            inbound.interest().clock(from, clock, now.nanos(), out);
        } else if (frame instanceof CreditRequest request) {
            flow.issuer.requested(from, request.topic(), now.nanos(), out);
        } else if (frame instanceof HistoryQuery query) {
            local.history(from, query, now.nanos(), out);
        } else if (frame instanceof History history) {
            replays.history(from, history, now.nanos(), out);
        } else if (frame instanceof UnknownStream answer) {
            replays.unknown(from, answer);
        } else {
            dispatch(from, frame, now.nanos(), ordered.apply(now, out));
        }
        replays.proceed(now.nanos(), out);
    }

    private void dispatch(Origin from, DisseminationFrame frame, long now, Effects out) {
        if (frame instanceof Publications publications) {
            receivePublications(from, publications, now, out);
        } else if (frame instanceof StreamDigest received) {
            StreamDigest digest = startOrder.resolve(from, received);
            inbound.digest(from, digest, now, out);
            replays.onDigest(from, digest, now);
        } else if (frame instanceof Unavailable unavailable) {
            if (!replays.unavailable(from, unavailable, now, out)) {
                inbound.unavailable(from, unavailable, now, out);
            }
        } else if (frame instanceof Pull pull) {
            flow.joinGuard.repairing(now);
            requestHandler.pull(from, pull, now, out);
        } else if (frame instanceof StreamQuery query) {
            requestHandler.query(from, query, now, out);
        } else if (frame instanceof Graft graft) {
            treeHandler.graft(from, graft.origin(), out);
        } else if (frame instanceof Prune prune) {
            treeHandler.prune(from, prune.origin(), out);
        } else if (frame instanceof Resumed answer) {
            resumed(from, answer, now, out);
        } else {
            dispatchLarge(from, frame, now, out);
        }
    }

    private void resumed(Origin from, Resumed answer, long now, Effects out) {
        InboundStream stream = inbound.interest().resumed(from, answer, now, out);
        if (stream != null) {
            replays.discovered(stream);
        }
    }

    private void dispatchLarge(Origin from, DisseminationFrame frame, long now, Effects out) {
        if (frame instanceof Announcement announcement) {
            receiveAnnouncement(from, announcement, now, out);
        } else if (frame instanceof ChunkRequest request) {
            flow.joinGuard.repairing(now);
            requestHandler.chunkRequest(from, request, now, out);
        } else if (frame instanceof Chunk chunk) {
            Transfer transfer = inbound.chunk(from, chunk, now, out);
            if (transfer != null && transfer.isForReplay()) {
                replays.fetched(transfer, now, out);
            } else if (transfer != null && topology.isPartial()) {
                local.moved(chunk.bytes().length(), now, out);
            }
        }
    }

    private void receiveAnnouncement(Origin from, Announcement announcement, long now, Effects out) {
        if (topology.isPartial() && announcement.origin().equals(self)) {
            treeHandler.echo(from, announcement, out);
        } else if (replays.expects(from, announcement, now)) {
            if (!inbound.fetchForReplay(from, announcement, now, out)) {
                long sequence = announcement.sequence();
                Unavailable none = new Unavailable(announcement.origin(), announcement.topic(), sequence, sequence);
                replays.unavailable(from, none, now, out);
            }
        } else {
            inbound.announcement(from, announcement, now, out);
        }
    }

    private void receivePublications(Origin from, Publications run, long now, Effects out) {
        if (topology.isPartial() && run.origin().equals(self)) {
            treeHandler.echo(from, run, out);
        } else if (!replays.answered(from, run, now, out)) {
            inbound.publications(from, run, now, out);
        }
    }
}
