package dev.grapevine.protocol.stores;

import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.List;
import java.util.TreeMap;

/**
 * Detects members whose wall clocks are ahead of this member's, from the timestamps of their writes. An HLC may follow
 * other clocks up to the maximum drift, so a timestamp that is further ahead implicates the writer's own clock.
 */
public final class ClockSkewDetector {

    /** How long a member is reported after its last write that was too far ahead. */
    private static final long NANOS = 60_000_000_000L;

    /** Maximum number of members tracked. */
    private static final int MAX_MEMBERS = 256;

    private final long driftMillis;
    private final TreeMap<Origin, Long> seen = new TreeMap<>();

    ClockSkewDetector(long driftMillis) {
        this.driftMillis = driftMillis;
    }

    /**
     * Checks the timestamp of a received write. A timestamp in the past proves nothing, since writes can be delayed.
     */
    void stamped(Origin writer, HybridTimestamp stamp, Time now) {
        if (stamp.millis() - now.wallMillis() > driftMillis
                && (seen.size() < MAX_MEMBERS || seen.containsKey(writer))) {
            seen.put(writer, now.nanos());
        }
    }

    /** Returns the members whose clocks are ahead, in order. */
    public List<Origin> members(Time now) {
        if (seen.isEmpty()) {
            return List.of();
        }
        seen.values().removeIf(at -> now.nanos() - at >= NANOS);
        return List.copyOf(seen.keySet());
    }
}
