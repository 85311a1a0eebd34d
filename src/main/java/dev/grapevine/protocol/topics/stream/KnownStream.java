package dev.grapevine.protocol.topics.stream;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.StreamName;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** A stream that this member can tell of and repair: one of its own, or in a partial view one that it forwards. */
public abstract class KnownStream {

    private final Origin origin;
    private final String topic;
    private final int index;
    private final long number;
    private final TreeEdges edges;
    private final RetainedRuns runs = new RetainedRuns();

    /** The neighbours, by their slots, that are not known to know how far it is. */
    final BitSet awaitingDigest = new BitSet();

    /** How far it was when it was last to be told of. */
    long announced;

    /** When that was. */
    long changedAt;

    /** How often all are still to be told that it did not go on. */
    int idleRepeatsLeft;

    /** Whether it waits to be told of. */
    boolean isDigestPending;

    /**
     * A stream of which nothing is known.
     *
     * @param id its identity
     * @param edges of its publisher's tree
     */
    protected KnownStream(StreamId id, TreeEdges edges) {
        this.origin = id.origin();
        this.topic = id.topic();
        this.index = id.index();
        this.number = id.number();
        this.edges = edges;
    }

    public final Origin origin() {
        return origin;
    }

    public final String topic() {
        return topic;
    }

    public final int index() {
        return index;
    }

    public final long number() {
        return number;
    }

    /** Where publications and digests travel: together, so that no digest tells of a message that is still behind it. */
    public final Lane lane() {
        return isCritical() ? Lane.CRITICAL : Lane.DATA;
    }

    /** Whether it floods all links in the place of taking the tree. */
    public final boolean isCritical() {
        return StreamName.isCritical(topic);
    }

    /** Where repairs travel, and the answer that there is none. */
    public final Lane repairLane() {
        return repairLane(topic);
    }

    public static Lane repairLane(String topic) {
        return StreamName.isCritical(topic) ? Lane.CRITICAL : Lane.BULK;
    }

    public final TreeEdges edges() {
        return edges;
    }

    public final RetainedRuns runs() {
        return runs;
    }

    /** Records that the neighbour in a slot knows the stream's position and needs no digest of it. */
    public final void markUpToDate(int slot) {
        awaitingDigest.clear(slot);
    }

    /** Returns whether the stream has advanced since digests were last scheduled for it. */
    public final boolean hasAdvanced() {
        return last() > announced;
    }

    /** Takes the current position as the baseline for {@link #hasAdvanced}. */
    public final void resetAdvance() {
        announced = last();
    }

    public final boolean hasPendingDigest() {
        return isDigestPending;
    }

    /** Length of a large message that is here, or of which parts are coming just now; 0 if neither. */
    public int offered(long sequence, long now) {
        return largeLength(sequence);
    }

    /** Length of a large message of which something is here; 0 if nothing is. */
    public int largeLength(long sequence) {
        Bytes large = runs.large(sequence);
        return large == null ? 0 : large.length();
    }

    /** A part of a large message, if that is here. */
    public @Nullable Bytes part(long sequence, int offset, int length) {
        Bytes large = runs.large(sequence);
        return large == null ? null : large.slice(offset, length);
    }

    /** Oldest sequence that can be repaired; {@code last + 1} if none. */
    public final long retained() {
        return runs.isEmpty() ? last() + 1 : runs.first();
    }

    /** Newest sequence that others are told of, 0 if none: all up to here were published, and given to users here. */
    public abstract long last();

    /** Sequence with which it begins here. */
    public abstract long begin();

    public final StreamState state(long start) {
        return new StreamState(origin, topic, start, retained(), last(), begin(), edges.way());
    }
}
