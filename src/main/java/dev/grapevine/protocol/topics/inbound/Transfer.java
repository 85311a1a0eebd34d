package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The download of one large message: its received and requested chunks, and its <em>holders</em>, the peers that
 * announced it. It is <em>placed</em> while it is in its stream's reorder buffer. Otherwise it is a partly received
 * hole, and resumes when a peer announces it again.
 */
public final class Transfer implements BufferEntry {

    private static final @Nullable Bytes[] NONE = {};
    private static final int CHUNK_BYTES = DisseminationFrame.MAX_CHUNK_BYTES;

    private final InboundStream stream;
    private final long sequence;
    private final int length;
    private final Bytes headers;
    private final boolean isTooLong;
    private final int overhead;
    private final Set<Origin> holders = new LinkedHashSet<>();
    private final Set<Origin> asked = new HashSet<>();
    private final BitSet inFlight = new BitSet();
    private @Nullable Bytes[] chunks = NONE;
    private @Nullable Bytes whole;
    private int received;
    private final boolean isForReplay;
    private boolean isPlaced;
    private boolean isRunning;
    private boolean hasProgressed;
    private boolean isOver;
    private long reserved;
    private long begunAt;
    private long progressAt;
    private long measuredAt;
    private int receivedThen;
    private int exchanges;
    private int highWaterMark;
    private long timeout;

    /**
     * Creates a transfer with no chunks.
     *
     * @param stream the stream
     * @param announcement the sequence, length and headers of the message
     * @param isTooLong whether it exceeds this member's payload limit, and so becomes a gap
     * @param timeout how long to wait for a chunk before asking another holder, in nanoseconds
     * @param overhead the bytes of the reorder budget reserved for bookkeeping
     * @param isForReplay whether the message is already settled, and only a replay needs it
     */
    Transfer(
            InboundStream stream,
            Announcement announcement,
            boolean isTooLong,
            long timeout,
            int overhead,
            boolean isForReplay) {
        this.stream = stream;
        this.sequence = announcement.sequence();
        this.length = announcement.length();
        this.headers = announcement.headers();
        this.isTooLong = isTooLong;
        this.timeout = timeout;
        this.overhead = overhead;
        this.isForReplay = isForReplay;
    }

    /** Returns whether the message is already settled, and only a replay needs it. */
    public boolean isForReplay() {
        return isForReplay;
    }

    public InboundStream stream() {
        return stream;
    }

    public long sequence() {
        return sequence;
    }

    int length() {
        return length;
    }

    Bytes headers() {
        return headers;
    }

    @Override
    public int count() {
        return 1;
    }

    @Override
    public boolean isWhole() {
        return whole != null;
    }

    @Override
    public List<Bytes> payloads() {
        return whole == null ? List.of() : List.of(whole);
    }

    /** Returns whether the message exceeds the payload limit, and becomes a gap once it is next. */
    boolean isTooLong() {
        return isTooLong;
    }

    boolean isPlaced() {
        return isPlaced;
    }

    void placed(boolean value) {
        isPlaced = value;
    }

    /** Returns whether the transfer is running or queued. */
    boolean isUnfinished() {
        return (isPlaced || isForReplay) && !isOver && !isTooLong && whole == null;
    }

    /**
     * Returns whether the message is complete, or chunks are arriving. An announcement alone does not count, or members
     * would keep announcing to each other a message that none of them has.
     */
    boolean isComing(long now) {
        return whole != null || (isRunning() && hasProgressed && !isStalled(now));
    }

    /** Returns whether chunks are being requested. */
    boolean isRunning() {
        return isRunning && !isOver;
    }

    /** Returns whether the message is a partly received hole. */
    boolean isSuspended() {
        return !isOver && !isPlaced && !isForReplay;
    }

    /** Marks the transfer as obsolete: the message was delivered or abandoned. */
    void over() {
        isOver = true;
    }

    boolean isOver() {
        return isOver;
    }

    /** Adds a peer that has the message, or will have it. */
    void offeredBy(Origin holder) {
        holders.add(holder);
    }

    /** Removes a peer that lacks the message, or stopped serving it. */
    void withdrawnBy(Origin holder) {
        holders.remove(holder);
    }

    void forgetHolders() {
        holders.clear();
    }

    boolean isOfferedBy(Origin holder) {
        return holders.contains(holder);
    }

    /** Removes a peer whose link is closed, and whose responses will therefore not arrive. */
    void forget(Origin peer) {
        holders.remove(peer);
        asked.remove(peer);
    }

    /** Returns the holder to ask, initially the first to announce the message, or null if there is none. */
    @Nullable Origin holder() {
        return holders.isEmpty() ? null : holders.iterator().next();
    }

    boolean wasAsked(Origin peer) {
        return asked.contains(peer);
    }

    int overhead() {
        return overhead;
    }

    /** Returns the bytes reserved in the reorder budget. */
    long reserved() {
        return reserved;
    }

    void reserved(long bytes) {
        reserved = bytes;
    }

    int received() {
        return received;
    }

    void begin(long now) {
        isRunning = true;
        hasProgressed = false;
        begunAt = now;
        progressAt = now;
        measure(now);
        if (chunks.length == 0) {
            chunks = new @Nullable Bytes[(length + CHUNK_BYTES - 1) / CHUNK_BYTES];
        }
    }

    /** Stops the transfer, and abandons the requests in flight. */
    void stop() {
        isRunning = false;
        inFlight.clear();
    }

    /** Discards the received chunks, because there is no capacity for them. */
    void discardChunks() {
        received = 0;
        chunks = NONE;
    }

    /** Doubles the timeout after a stall. */
    void stalled() {
        timeout = Limits.backOff(timeout);
    }

    /** Returns whether the timeout has reached its maximum, so that further waiting is pointless. */
    boolean isBackoffExhausted() {
        return timeout >= Limits.MAX_BACKOFF_NANOS;
    }

    boolean isStalled(long now) {
        return now - progressAt >= timeout
                && !(stream.origin().equals(holder()) && stream.responses().isQueued(progressAt, timeout, now));
    }

    /**
     * Returns whether the throughput is so low that another holder should take over. The threshold halves after each
     * pass through all holders: if the bottleneck is on this side, switching only duplicates chunks.
     */
    boolean isSlow(long now) {
        long nanos = Limits.SLOW_NANOS << Math.min(exchanges / Math.max(1, holders.size()), Limits.SLOW_ROUNDS);
        return now - measuredAt >= nanos && received - receivedThen < Limits.SLOW_BYTES;
    }

    private void measure(long now) {
        measuredAt = now;
        receivedThen = received;
    }

    /** Returns the holders other than the current one, in order. */
    List<Origin> others() {
        return holders.stream().skip(1).toList();
    }

    /**
     * Switches to another holder, and moves the current one to the end. This does not count as progress, or two members
     * that lack the same chunk would request it from each other forever.
     */
    void exchange(Origin other, long now) {
        exchanges++;
        Origin former = holders.iterator().next();
        holders.remove(former);
        List<Origin> rest =
                holders.stream().filter(holder -> !holder.equals(other)).toList();
        holders.clear();
        holders.add(other);
        holders.addAll(rest);
        holders.add(former);
        inFlight.clear();
        measure(now);
    }

    /** Returns the next chunk request for a holder, or null if none is left or enough are in flight. */
    @Nullable ChunkRequest next(Origin holder) {
        if (inFlight.cardinality() >= Limits.CHUNKS_IN_FLIGHT) {
            return null;
        }
        for (int index = 0; index < chunks.length; index++) {
            if (chunks[index] == null && !inFlight.get(index)) {
                inFlight.set(index);
                asked.add(holder);
                int offset = index * CHUNK_BYTES;
                return new ChunkRequest(stream.origin(), stream.topic(), sequence, offset, lengthAt(offset));
            }
        }
        return null;
    }

    private int lengthAt(int offset) {
        return Math.min(CHUNK_BYTES, length - offset);
    }

    /** Returns whether a chunk has a valid offset and length for this message. */
    boolean fits(Chunk chunk) {
        int offset = chunk.offset();
        return offset >= 0
                && offset < length
                && offset % CHUNK_BYTES == 0
                && chunk.bytes().length() == lengthAt(offset);
    }

    /** Returns whether a valid chunk was already received, or none was ever requested. */
    boolean has(Chunk chunk) {
        return chunks.length == 0 || chunks[chunk.offset() / CHUNK_BYTES] != null;
    }

    /**
     * Stores a valid chunk. The last one completes the message, which is assembled once into its own array.
     *
     * @return whether more has been received than ever before. Fetching discarded chunks again is not progress
     */
    boolean take(Chunk chunk, long now) {
        int index = chunk.offset() / CHUNK_BYTES;
        chunks[index] = chunk.bytes();
        inFlight.clear(index);
        received += chunk.bytes().length();
        progressAt = now;
        hasProgressed = true;
        stream.responses().answered(begunAt, now);
        if (received - receivedThen >= Limits.SLOW_BYTES) {
            measure(now);
        }
        if (received == length) {
            whole = assembled();
            chunks = NONE;
        }
        boolean isMore = received > highWaterMark;
        highWaterMark = Math.max(highWaterMark, received);
        return isMore;
    }

    private Bytes assembled() {
        byte[] bytes = new byte[length];
        int at = 0;
        for (Bytes chunk : chunks) {
            if (chunk != null) {
                chunk.copyTo(bytes, at);
                at += chunk.length();
            }
        }
        return HeaderedBytes.of(Bytes.wrap(bytes), headers);
    }

    /** Returns a part of the message, or null if it has not arrived. */
    @Nullable Bytes part(int offset, int count) {
        if (whole != null) {
            return whole.slice(offset, count);
        }
        int index = offset / CHUNK_BYTES;
        Bytes chunk = index < chunks.length ? chunks[index] : null;
        int within = offset % CHUNK_BYTES;
        return chunk == null || within + count > chunk.length() ? null : chunk.slice(within, count);
    }
}
