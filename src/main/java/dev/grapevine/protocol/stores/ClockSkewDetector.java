package dev.grapevine.protocol.stores;

import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.List;
import java.util.TreeMap;

/**
 * Members whose wall clocks are ahead of this member's, by the stamps of their writes. A stamp may follow those of others up to the
 * drift; one that is further ahead was made by a clock that is itself.
 */
final class ClockSkewDetector {

    /** For how long a clock counts as ahead after its last write that showed it. */
    private static final long NANOS = 60_000_000_000L;

    /** Most members that are remembered. */
    private static final int MOST = 256;

    private final long driftMillis;
    private final TreeMap<Origin, Long> seen = new TreeMap<>();

    ClockSkewDetector(long driftMillis) {
        this.driftMillis = driftMillis;
    }

    /** A member's write was stamped; writes that come late say nothing. */
    void stamped(Origin writer, HybridTimestamp stamp, Time now) {
        if (stamp.millis() - now.wallMillis() > driftMillis && (seen.size() < MOST || seen.containsKey(writer))) {
            seen.put(writer, now.nanos());
        }
    }

    /** Whose clocks are ahead, in order. */
    List<Origin> members(Time now) {
        if (seen.isEmpty()) {
            return List.of();
        }
        seen.values().removeIf(at -> now.nanos() - at >= NANOS);
        return List.copyOf(seen.keySet());
    }
}
