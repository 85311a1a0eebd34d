package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.stream.BroadcastTree;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Neighbours;
import dev.grapevine.protocol.topics.stream.Topology;
import org.jspecify.annotations.Nullable;

/**
 * What digests tell of streams: how far they are, where they begin for this member, and by which way they come to the teller.
 *
 * <p>Those whom a new member meets first tell where streams begin for it; what later ones tell of streams that it has not
 * heard of began while it was there, and so with the first message.
 */
final class DigestHandler {

    private final DisseminationSettings settings;
    private final Topology topology;
    private final Neighbours neighbours;
    private final BroadcastTree tree;
    private final NeighbourRepair repair;

    DigestHandler(DisseminationSettings settings, Topology topology, BroadcastTree tree, NeighbourRepair repair) {
        this.settings = settings;
        this.topology = topology;
        this.neighbours = topology.neighbours();
        this.tree = tree;
        this.repair = repair;
    }

    /** Somebody told how far a stream is: its publisher or, where they may, others. */
    void onDigest(
            Origin from,
            @Nullable Neighbour treeSender,
            InboundStream stream,
            StreamState state,
            long now,
            Effects out) {

        if (treeSender != null) {
            learn(stream, state, treeSender, now, out);
        } else if (topology.isPartial()) { // this member is its neighbour already, and it is not one here yet
            onDigestFromNonNeighbour(stream, state, now, out);
        } else if (from.equals(state.origin())) {
            stream.learn(state, now, out);
        } else if (state.begin() == 1) {
            // How far it is its origin will tell, once there is a link and it can be asked; where it begins here too,
            // unless it is with its first message: what is before would be lost in silence.
            stream.onAdvertised(1, 0, 0, now, out);
        }
    }

    /** One that is no neighbour here told how far a stream is. */
    void onDigestFromNonNeighbour(InboundStream stream, StreamState state, long now, Effects out) {
        boolean isFirst = neighbours.isJoining(now);
        if (isFirst) {
            stream.progress().beginsBefore(state.start(), now);
        }
        stream.onAdvertised(isFirst ? state.start() : 1, state.last(), Limits.GRAFT_DELAY_NANOS, now, out);
    }

    /**
     * A neighbour pushes a stream from its first message on. If it is one of the first of this member's life, that was published
     * while it was there already, whatever one that has it sooner told of where it begins. Not where order is causal: what
     * depends on the messages before the beginning that was told may have been given already.
     */
    void onFirstMessagePushed(Origin from, InboundStream stream, long now) {
        Neighbour sender = neighbours.get(from);
        if (sender != null && sender.isInitial() && !StreamName.isCausal(stream.topic())) {
            stream.progress().beginAtOne(now);
        }
    }

    private void learn(InboundStream stream, StreamState state, Neighbour treeSender, long now, Effects out) {
        long start = treeSender.isInitial() ? state.start() : 1;
        if (treeSender.isInitial() && neighbours.isJoining(now)) {
            stream.progress().beginsBefore(start, now);
        }
        boolean hasNext = state.retained() <= stream.next() && stream.next() <= state.last();
        if (hasNext && stream.isOpen() && stream.isIncomplete()) {
            repair.onAvailable(stream, treeSender, now);
        }
        int parent = stream.edges().parent();
        boolean mayBeOnItsWay = parent >= 0 && parent != treeSender.slot();
        long timeout =
                mayBeOnItsWay ? Limits.GRAFT_DELAY_NANOS : settings.pullDelay().toNanos();
        if (stream.onAdvertised(start, state.last(), timeout, now, out)) {
            repair.onAdvertised(stream, treeSender);
        } else if (stream.requests().isAsking() && state.last() < stream.next()) {
            repair.refused(stream, treeSender, 0, now, out);
        }
        if (state.last() >= stream.last()) {
            stream.markUpToDate(treeSender.slot());
            tree.offered(stream, treeSender, state.way(), now, out);
        }
    }
}
