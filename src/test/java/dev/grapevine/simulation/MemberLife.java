package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Origin;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** One life of a member, with the faults that excuse a gap in what it publishes. */
final class MemberLife {

    /** Less than the default retention window, so that the way in which messages are counted does not matter. */
    private static final long SAFELY_RETAINED = 15 << 20;

    final int index;
    final Origin origin;
    final Grapevine node;
    final Duration start;

    /** When this life last declared another one dead. */
    private final Map<Origin, Duration> removals = new HashMap<>();

    /** The topics of which this life had no room for a stream. */
    private final Set<String> refusals = new HashSet<>();

    private long publishedBytes;
    private boolean hasEnded;
    private boolean hasCrashed;
    private boolean endedAbruptly;
    private boolean isStopping;

    MemberLife(SimulatedCluster cluster, int index) {
        this.index = index;
        this.origin = cluster.origin(index);
        this.node = cluster.node(index);
        this.start = cluster.time();
    }

    boolean sees(MemberLife other) {
        return this == other
                || node.members().stream().anyMatch(member -> member.origin().equals(other.origin));
    }

    void removed(Origin other, Duration now) {
        removals.put(other, now);
    }

    boolean hasRemoved(MemberLife other, Duration since) {
        Duration removal = removals.get(other.origin);
        return removal != null && removal.compareTo(since) >= 0;
    }

    void refused(String topic) {
        refusals.add(topic);
    }

    boolean hasRefused(String topic) {
        return refusals.contains(topic);
    }

    void published(int bytes) {
        publishedBytes += bytes + 256;
    }

    boolean retainsAll() {
        return publishedBytes < SAFELY_RETAINED;
    }

    void crashed() {
        hasCrashed = true;
        hasEnded = true;
        endedAbruptly = true;
    }

    void stopping(boolean isReachable) {
        hasEnded = true;
        endedAbruptly = !isReachable;
        isStopping = true;
        node.stop().doOnTerminate(() -> isStopping = false).subscribe();
    }

    /** A fault has begun, which may keep a stopping member from handing its messages over. */
    void disturbed() {
        endedAbruptly |= isStopping;
    }

    boolean isStopping() {
        return isStopping;
    }

    boolean hasCrashed() {
        return hasCrashed;
    }

    boolean hasEnded() {
        return hasEnded;
    }

    /** Whether it crashed, or stopped while others may have been unable to reach it. */
    boolean endedAbruptly() {
        return endedAbruptly;
    }

    @Override
    public String toString() {
        String end = endedAbruptly ? ", ended abruptly" : ", stopped";
        return "node " + index + " (since " + start + (hasEnded ? end : "") + ")";
    }
}
