package dev.grapevine.protocol.topics.causal;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The bytes that all causal topics together may hold back, and who takes how many of them: where there is no room, it is the
 * publisher that takes most of it who gives way, and not whoever comes last.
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

    /** Whether there would be room for so much if nothing else were held back. */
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

    /** Of a stream something is held back no more; that was already taken out of it. */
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

    /** All streams with something held back of the publisher of whom most is; none if nothing is. */
    List<CausalStream> largest() {
        Share largest = new Share();
        for (Share share : shares.values()) {
            largest = share.bytes > largest.bytes ? share : largest;
        }
        return List.copyOf(largest.streams);
    }
}
