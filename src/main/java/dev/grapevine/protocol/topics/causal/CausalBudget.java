package dev.grapevine.protocol.topics.causal;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The byte budget of all causal buffers, with each publisher's share. When it is exhausted, the publisher with the
 * largest share is flushed rather than the latest arrival.
 */
final class CausalBudget {

    private static final class Share {
        private final Set<CausalStream> streams = new LinkedHashSet<>();
        private long bytes;
    }

    private final long limit;
    private final ByteBudget budget;
    private final Map<Origin, Share> shares = new LinkedHashMap<>();

    CausalBudget(long limit) {
        this.limit = limit;
        this.budget = new ByteBudget(limit);
    }

    /** Returns whether the bytes would fit if nothing else were buffered. */
    boolean fits(long bytes) {
        return bytes <= limit;
    }

    boolean reserve(CausalStream stream, long bytes) {
        if (!budget.reserve(bytes)) {
            return false;
        }
        Share share = shares.computeIfAbsent(stream.origin(), key -> new Share());
        share.streams.add(stream);
        share.bytes += bytes;
        return true;
    }

    /** Releases the bytes of a part that was already removed from its stream. */
    void release(CausalStream stream, long bytes) {
        budget.release(bytes);
        Share share = shares.get(stream.origin());
        if (share != null) {
            share.bytes -= bytes;
            if (stream.isEmpty()) {
                share.streams.remove(stream);
            }
            if (share.streams.isEmpty()) {
                shares.remove(stream.origin());
            }
        }
    }

    boolean isEmpty() {
        return shares.isEmpty();
    }

    /** Returns the buffering streams of the publisher with the largest share; empty if nothing is buffered. */
    List<CausalStream> largest() {
        Share largest = new Share();
        for (Share share : shares.values()) {
            largest = share.bytes > largest.bytes ? share : largest;
        }
        return List.copyOf(largest.streams);
    }
}
