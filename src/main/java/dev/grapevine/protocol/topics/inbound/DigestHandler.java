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
 * Applies the entries of received digests: the position of a stream, where it starts for this member, and the sender's
 * path from the publisher.
 *
 * <p>Only the first peers of a new member set where streams start. An unknown stream that a later peer advertises began
 * while this member was present, and so starts with its first message.
 *
 * <p>In partial-view mode a new member starts where its first neighbours were at its start, and at least half a second
 * before they saw it. It therefore also receives earlier messages that reach them late. Messages carry no time, so a
 * later start could skip some that it is owed. If it starts during a partition, it may miss, without a gap, what was
 * published before its first neighbours saw it.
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

    /** Applies a stream's state, sent by its publisher or by a peer that may forward it. */
    void onDigest(
            Origin from,
            @Nullable Neighbour treeSender,
            InboundStream stream,
            StreamState state,
            long now,
            Effects out) {

        if (treeSender != null) {
            learn(stream, state, treeSender, now, out);
        } else if (topology.isPartial()) { // the sender already counts this member as a neighbour, but not the reverse
            onDigestFromNonNeighbour(stream, state, neighbours.isJoining(now), now, out);
        } else if (from.equals(state.origin())) {
            stream.learn(state, now, out);
        } else if (state.begin() == 1) {
            // The publisher will supply the position once it is linked. It must supply any start other than 1 too, or
            // earlier messages would be lost silently.
            stream.onAdvertised(1, 0, 0, now, out);
        }
    }

    /** Applies a stream's state from a peer that is not a neighbour; {@code isFirst} if it arrived while joining. */
    void onDigestFromNonNeighbour(InboundStream stream, StreamState state, boolean isFirst, long now, Effects out) {
        if (neighbours.isJoining(now)) {
            stream.progress().beginsBefore(state.start(), now);
        }
        stream.onAdvertised(isFirst ? state.start() : 1, state.last(), Limits.GRAFT_DELAY_NANOS, now, out);
    }

    /**
     * Handles a push that starts at sequence 1. If it comes from an initial neighbour, the message was published while
     * this member was present, whatever start a faster peer advertised. Causal streams are exempt, because messages
     * that depend on those before the advertised start may already have been delivered.
     */
    void onFirstMessagePushed(Origin from, InboundStream stream, long now) {
        Neighbour sender = neighbours.get(from);
        boolean isOwedFromStart = sender != null && sender.isInitial() && !StreamName.isCausal(stream.topic());
        if (isOwedFromStart) {
            stream.progress().beginAtOne(now);
        }
    }

    private void learn(InboundStream stream, StreamState state, Neighbour treeSender, long now, Effects out) {
        long start = treeSender.isInitial() ? state.start() : 1;
        if (treeSender.isInitial() && neighbours.isJoining(now)) {
            stream.progress().beginsBefore(start, now);
        }
        boolean hasNext = state.retained() <= stream.next() && stream.next() <= state.last();
        boolean offersRepair = hasNext && stream.isOpen() && stream.isIncomplete();
        if (offersRepair) {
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
