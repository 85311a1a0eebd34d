package dev.grapevine.protocol.topics.stream;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.StreamName;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** A stream that this member can advertise and repair: a local one or, in partial-view mode, one that it forwards. */
public abstract class KnownStream {

    private final Origin origin;
    private final String topic;
    private final int index;
    private final long number;
    private final TreeEdges edges;
    private final RetainedRuns runs;

    /** The slots of the neighbours that may not know the current position. */
    final BitSet awaitingDigest = new BitSet();

    /** The position when digests were last scheduled. */
    long announced;

    /** The time when digests were last scheduled. */
    long changedAt;

    /** How many idle digests are still to repeat the unchanged position. */
    int idleRepeatsLeft;

    /** Whether the stream is queued for a digest. */
    boolean isDigestPending;

    /**
     * Creates an empty stream.
     *
     * @param id its identity
     * @param edges this member's links in the publisher's tree
     */
    protected KnownStream(StreamId id, TreeEdges edges) {
        this(id, edges, new RetainedRuns());
    }

    /** Creates a stream that already retains messages. */
    protected KnownStream(StreamId id, TreeEdges edges, RetainedRuns runs) {
        this.runs = runs;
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

    /** Returns the lane of publications and digests, which is shared so that a digest never overtakes its messages. */
    public final Lane lane() {
        return isCritical() ? Lane.CRITICAL : Lane.DATA;
    }

    /** Returns whether the stream floods all links instead of following the tree. */
    public final boolean isCritical() {
        return StreamName.isCritical(topic);
    }

    /** Returns the lane of retransmissions and {@code Unavailable} responses. */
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

    /** Returns the length of a large message that is complete or currently arriving, or else 0. */
    public int offered(long sequence, long now) {
        return largeLength(sequence);
    }

    /** Returns the length of a large message that is at least partly available, or else 0. */
    public int largeLength(long sequence) {
        Bytes large = runs.large(sequence);
        return large == null ? 0 : large.length();
    }

    /** Returns the encoded headers of a large message that is at least partly available. */
    public Bytes largeHeaders(long sequence) {
        Bytes large = runs.large(sequence);
        return large == null ? Bytes.EMPTY : HeaderedBytes.headersOf(large);
    }

    /** Returns a part of a large message, or null if that part is not available. */
    public @Nullable Bytes part(long sequence, int offset, int length) {
        Bytes large = runs.large(sequence);
        return large == null ? null : large.slice(offset, length);
    }

    /** Returns the oldest sequence that can be retransmitted, or {@code last + 1} if there is none. */
    public final long retained() {
        return runs.isEmpty() ? last() + 1 : runs.first();
    }

    /** Returns the highest sequence to advertise, or 0. Everything up to it was published and delivered locally. */
    public abstract long last();

    /** Returns the sequence at which the stream starts on this member. */
    public abstract long begin();

    public final StreamState state(long start) {
        return new StreamState(origin, topic, start, retained(), last(), begin(), edges.way());
    }
}
