package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One peer's unserved chunk requests. A request waits because the allowance is exhausted, or because the chunk has not
 * arrived here yet. Available chunks overtake the others.
 */
final class PendingChunks {

    private final Origin peer;
    private final FetchBacklog unfetched;
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();

    /**
     * The local messages that the peer is fetching, which outlast their eviction. A peer that is a whole window behind
     * always fetches the oldest message, and would otherwise complete none.
     */
    private final Map<MessageId, Bytes> pinned = new LinkedHashMap<>();

    PendingChunks(Origin peer, FetchBacklog unfetched) {
        this.peer = peer;
        this.unfetched = unfetched;
    }

    boolean isEmpty() {
        return pending.isEmpty();
    }

    void clear() {
        pending.clear();
        pinned.clear();
    }

    /** Queues a request; returns false if too many are pending. */
    boolean add(KnownStream stream, ChunkRequest request, long now) {
        for (Pending other : pending) {
            if (other.stream == stream && other.request.equals(request)) {
                return true;
            }
        }
        if (pending.size() >= Limits.PENDING_CHUNKS) {
            return false;
        }
        pending.add(new Pending(stream, request, now));
        return true;
    }

    /**
     * Sends the available chunks, and returns the number of bytes sent.
     *
     * @param allowance how many bytes may be sent; one chunk may exceed it
     */
    long serve(long allowance, long now, Effects out) {
        long cost = 0;
        for (int left = pending.size(); left > 0; left--) {
            Pending next = pending.remove();
            DisseminationFrame answer = cost < allowance ? answer(next) : null;
            if (answer == null) {
                if (now - next.since < Limits.MAX_BACKOFF_NANOS) {
                    pending.add(next);
                } // else drop it: the peer has long since retried, here or elsewhere
                continue;
            }
            out.add(new Effect.Send(peer, next.stream.repairLane(), answer));
            cost += answer.size();
            if (answer instanceof Chunk chunk && next.stream instanceof LocalStream) {
                unfetched.fetched(next.stream, chunk.sequence(), chunk.bytes().length(), now);
            }
        }
        return cost;
    }

    private @Nullable DisseminationFrame answer(Pending next) {
        ChunkRequest request = next.request;
        MessageId id = new MessageId(next.stream, request.sequence());
        Bytes message = pinned.remove(id);
        if (message == null && next.stream instanceof LocalStream) {
            message = next.stream.runs().large(request.sequence());
        }
        long end = request.offset() + (long) request.length();
        if (message == null || end > message.length()) {
            return next.answer();
        }
        if (end < message.length()) {
            BoundedMaps.put(pinned, id, message, Limits.TRANSFERS_PER_PEER);
        }
        Bytes part = message.slice(request.offset(), request.length());
        return new Chunk(request.origin(), request.topic(), request.sequence(), request.offset(), part);
    }

    private record MessageId(KnownStream stream, long sequence) {}

    private record Pending(KnownStream stream, ChunkRequest request, long since) {
        /** Returns the chunk or an {@code Unavailable} response, or null while the chunk has yet to arrive. */
        private @Nullable DisseminationFrame answer() {
            long sequence = request.sequence();
            if (request.offset() + (long) request.length() > stream.largeLength(sequence)) {
                return new Unavailable(stream.origin(), stream.topic(), sequence, sequence);
            }
            Bytes part = stream.part(sequence, request.offset(), request.length());
            return part == null ? null : new Chunk(stream.origin(), stream.topic(), sequence, request.offset(), part);
        }
    }
}
