package dev.grapevine.protocol.topics;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Graft;
import dev.grapevine.protocol.frame.DisseminationFrame.Prune;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Time;

/** What peers send, given to whom it is for: who reads their streams, who serves them, or a replay that asked for it. */
final class Incoming {

    private final Origin self;
    private final Topology topology;
    private final LocalStreams local;
    private final InboundStreams inbound;
    private final Serving serving;
    private final TreeLinks treeLinks;
    private final Replays replays;

    Incoming(
            Origin self,
            Topology topology,
            LocalStreams local,
            InboundStreams inbound,
            Serving serving,
            TreeLinks treeLinks,
            Replays replays) {
        this.self = self;
        this.topology = topology;
        this.local = local;
        this.inbound = inbound;
        this.serving = serving;
        this.treeLinks = treeLinks;
        this.replays = replays;
    }

    /** A frame arrived. */
    void take(Origin from, DisseminationFrame frame, Time now, Effects out) {
        if (frame instanceof Publications publications) {
            publications(from, publications, now, out);
        } else if (frame instanceof StreamDigest digest) {
            inbound.digest(from, digest, now.nanos(), out);
            replays.told(from, digest, now.nanos());
        } else if (frame instanceof Unavailable unavailable) {
            inbound.unavailable(from, unavailable, now.nanos(), out);
            replays.unavailable(from, unavailable, now.nanos(), out);
        } else if (frame instanceof Pull pull) {
            serving.pull(from, pull, now.nanos(), out);
        } else if (frame instanceof StreamQuery query) {
            serving.query(from, query, now.nanos(), out);
        } else if (frame instanceof Graft graft) {
            treeLinks.graft(from, graft.origin(), out);
        } else if (frame instanceof Prune prune) {
            treeLinks.prune(from, prune.origin(), out);
        } else {
            large(from, frame, now, out);
        }
    }

    private void large(Origin from, DisseminationFrame frame, Time now, Effects out) {
        if (frame instanceof Announcement announcement) {
            announcement(from, announcement, now, out);
        } else if (frame instanceof ChunkRequest request) {
            serving.chunkRequest(from, request, now.nanos(), out);
        } else if (frame instanceof Chunk chunk) {
            Transfer transfer = inbound.chunk(from, chunk, now.nanos(), out);
            if (transfer != null && transfer.isAgain()) {
                replays.fetched(transfer, now.nanos(), out);
            } else if (transfer != null && topology.isPartial()) {
                local.moved(chunk.bytes().length(), now.nanos(), out);
            }
        }
    }

    private void announcement(Origin from, Announcement announcement, Time now, Effects out) {
        if (topology.isPartial() && announcement.origin().equals(self)) {
            treeLinks.echo(from, announcement, out);
        } else if (replays.expects(from, announcement, now.nanos())) {
            if (!inbound.fetchAgain(from, announcement, now.nanos(), out)) {
                long sequence = announcement.sequence();
                Unavailable none = new Unavailable(announcement.origin(), announcement.topic(), sequence, sequence);
                replays.unavailable(from, none, now.nanos(), out);
            }
        } else {
            inbound.announcement(from, announcement, now.nanos(), out);
        }
    }

    private void publications(Origin from, Publications run, Time now, Effects out) {
        if (topology.isPartial() && run.origin().equals(self)) {
            treeLinks.echo(from, run, out);
        } else if (!replays.answered(from, run, now.nanos(), out)) {
            inbound.publications(from, run, now.nanos(), out);
        }
    }
}
