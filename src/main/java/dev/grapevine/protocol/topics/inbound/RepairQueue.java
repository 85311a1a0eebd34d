package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.RequestBudget;
import dev.grapevine.protocol.topics.stream.Topology;
import dev.grapevine.protocol.topics.stream.TreeDigestSender;
import java.util.ArrayDeque;
import java.util.function.Predicate;

/**
 * A round-robin queue of the streams that lack messages or their start. Each sends requests within the budget per tick:
 * to its publisher in a full mesh, and to a neighbour in partial-view mode.
 */
final class RepairQueue {

    private final Topology topology;
    private final TreeDigestSender digests;
    private final NeighbourRepair repair;
    private final RequestBudget allowance;
    private final ArrayDeque<InboundStream> streams = new ArrayDeque<>();

    RepairQueue(Topology topology, TreeDigestSender digests, NeighbourRepair repair, RequestBudget allowance) {
        this.topology = topology;
        this.digests = digests;
        this.repair = repair;
        this.allowance = allowance;
    }

    boolean isEmpty() {
        return streams.isEmpty();
    }

    boolean anyIncomplete(Predicate<InboundStream> which) {
        return streams.stream().anyMatch(stream -> stream.isIncomplete() && which.test(stream));
    }

    /** Follows up a change to a stream: sends due requests, queues it for retries, and schedules digests. */
    void follow(InboundStream stream, long now, Effects out) {
        if (topology.isPartial()) {
            followInTree(stream, now, out);
        } else if (stream.isIncomplete()) {
            enqueue(stream);
            if (topology.isMeshPeer(stream.origin())) {
                stream.requests().ask(stream.origin(), now, allowance, out);
            }
        }
    }

    /** The partial-view branch of {@link #follow}: asks a neighbour, and schedules digests if the stream advanced. */
    void followInTree(InboundStream stream, long now, Effects out) {
        if (stream.isIncomplete()) {
            enqueue(stream);
            repair.ask(stream, now, out);
        }
        if (stream.hasAdvanced()) {
            digests.changed(stream, -1, now);
        }
    }

    private void enqueue(InboundStream stream) {
        if (!stream.isQueued) {
            stream.isQueued = true;
            streams.addLast(stream);
        }
    }

    /** Reschedules the requests that were sent over a closed link. */
    void linkDown(Neighbour neighbour, long now) {
        streams.forEach(stream -> repair.linkDown(stream, neighbour, now));
    }

    /** Visits the streams in order. Those that the budget does not cover come first on the next tick. */
    void tick(long now, Effects out) {
        for (int left = streams.size(); left > 0 && !allowance.isEmpty(); left--) {
            InboundStream stream = streams.removeFirst();
            if (!stream.isIncomplete()) {
                stream.isQueued = false;
                continue;
            }
            streams.addLast(stream);
            if (topology.isMeshPeer(stream.origin())) {
                stream.requests().tick(now, allowance, out);
            } else if (topology.isPartial() && !topology.neighbours().isEmpty()) {
                repair.tick(stream, now, out);
                follow(stream, now, out);
            }
        }
    }
}
