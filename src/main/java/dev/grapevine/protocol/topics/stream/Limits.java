package dev.grapevine.protocol.topics.stream;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.TimeMark;
import dev.grapevine.protocol.frame.PatternSyntax;
import dev.grapevine.protocol.frame.StreamName;
import java.util.List;

/** The fixed limits of topics, and validation against them. */
public final class Limits {

    /** The largest sequence. No publisher reaches it, and the sum of two fits into a long. */
    public static final long MAX_SEQUENCE = 1L << 60;

    /** A digest frame ends with the stream that takes it past this size. */
    static final int DIGEST_BYTES = 48 << 10;

    /** A message longer than this is <em>large</em>: it is announced and fetched in chunks instead of being pushed. */
    public static final int LARGE_BYTES = DisseminationFrame.MAX_CHUNK_BYTES;

    /** The memory overhead of a stored message, in bytes. */
    public static final int MESSAGE_OVERHEAD = DisseminationFrame.MESSAGE_OVERHEAD;

    /** The memory overhead of a buffered run: its entry, and the hole before it. */
    public static final int RUN_OVERHEAD = 192;

    /** The memory overhead of a transfer: the object, its holders and its entry in the reorder buffer. */
    private static final int TRANSFER_OVERHEAD = 1 << 10;

    /** The memory overhead of each chunk of a transfer. */
    private static final int CHUNK_OVERHEAD = 64;

    /**
     * Maximum chunks of one message in flight. Enough for 4 MB/s per message at a round trip of 50 ms, and few enough
     * not to delay the repairs that share their lane.
     */
    public static final int CHUNKS_IN_FLIGHT = 4;

    /** Maximum concurrent inbound transfers. Further transfers wait. */
    public static final int TRANSFERS = 8;

    /** Maximum concurrent transfers from one peer. */
    public static final int TRANSFERS_PER_PEER = 2;

    /** Maximum streams with queued transfers examined per step; the rest follow in later steps. */
    public static final int TRANSFER_SCAN = 64;

    /** A transfer that receives fewer bytes than this within {@link #SLOW_NANOS} moves to the next holder. */
    public static final int SLOW_BYTES = 256 << 10;

    /** The period over which {@link #SLOW_BYTES} is measured. */
    public static final long SLOW_NANOS = 4_000_000_000L;

    /** How often that period may double, once for each pass through all holders. Anything slower is no progress. */
    public static final int SLOW_ROUNDS = 4;

    /** Maximum queued chunk requests per peer. A further request is rejected, and the peer repeats it. */
    public static final int PENDING_CHUNKS = 64;

    /** Publishers of large messages wait while a peer has more announced bytes than this left to fetch. */
    public static final long UNFETCHED_BYTES = 1 << 20;

    /** How long a peer that fetches nothing may delay the publishers of large messages. */
    public static final long UNFETCHED_NANOS = 1_000_000_000L;

    /** Maximum unfetched messages tracked per peer; the oldest is dropped first. */
    public static final int UNFETCHED_MESSAGES = 64;

    /**
     * Maximum outstanding requested messages per stream; more are requested as they arrive. The lowest need no buffer
     * space, so this bounds the cost of one response. At half of it per round trip of 200 ms, repair outpaces a stream
     * of 40,000 messages per second.
     */
    public static final int PULL_MESSAGES = 16_384;

    /** Maximum outstanding requested ranges per stream. */
    public static final int PULL_RANGES = 16;

    /** Maximum received messages between two holes that one request may span, when there are too many holes to list. */
    public static final int PULL_OVERLAP = 16;

    /**
     * How many digests repeat a publication after a loss, at half the interval, since a peer may not know of it yet.
     */
    public static final int DIGEST_REPEATS_AFTER_LOSS = 10;

    /** The maximum backoff between two requests for the same data. */
    public static final long MAX_BACKOFF_NANOS = 8_000_000_000L;

    /** The minimum retry interval when a single message is missing. */
    public static final long LONE_RETRY_NANOS = 100_000_000L;

    /** That interval grows to the time since the first request divided by this. */
    public static final int LONE_RETRY_SHARE = 32;

    /** Maximum requests of all streams per tick, which keeps the control lane free for membership. */
    public static final int REQUESTS_PER_TICK = 64;

    /**
     * Repair bytes served to one peer per tick, plus twice what was published during the previous tick, so that a
     * lagging reader catches up at any publishing rate. One frame may exceed it.
     */
    public static final int REPAIR_BYTES_PER_TICK = 512 << 10;

    /** The part of that allowance that chunks leave for smaller repairs. */
    public static final int NON_CHUNK_RESERVE_BYTES = 64 << 10;

    /** The cap on repair bytes per peer and tick at any publishing rate, because a full outbox drops frames. */
    public static final int MAX_REPAIR_BYTES_PER_TICK = 4 << 20;

    /** Maximum queued ranges per peer. A further request is rejected, and the peer repeats it. */
    public static final int PENDING_REPAIRS = 256;

    /** A publisher may have this many times the free stream capacity: on its own, three quarters of the total. */
    public static final int STREAMS_SHARE = 3;

    /** The number of streams per publisher that are kept however long they are idle. */
    public static final int ACTIVE_STREAMS = 1024;

    /** Beyond that number, a publisher evicts streams that are idle for this long, and a reader after twice as long. */
    public static final long UNUSED_NANOS = 5_000_000_000L;

    /** The interval between sweeps for idle streams. */
    public static final long IDLE_SWEEP_NANOS = 1_000_000_000L;

    /** A publisher keeps this many idle streams, and a reader the positions of at least a quarter as many. */
    public static final int IDLE_STREAMS = 32_768;

    /** How many digests repeat a publication before only idle digests do. */
    public static final int DIGEST_REPEATS = 5;

    /** The rate limit for digests sent more often than configured, unless a budget sets one. */
    static final long QUICK_DIGEST_BYTES_PER_SECOND = 64 << 10;

    /**
     * Maximum unlinked peers whose start positions are kept; the one unlinked longest is evicted first. If it returns
     * with the same epoch, messages may be duplicated or start at the live position.
     */
    public static final int UNLINKED_PEERS = 4096;

    /** Removed members whose start positions are kept; {@linkplain Topology#maxDeparted more} in a larger cluster. */
    public static final int REMOVED_PEERS = 64;

    /**
     * Maximum departed origins whose streams are kept, so that a return yields no duplicates. The eldest goes first.
     */
    public static final int GONE_SOURCES = 256;

    /** The positions kept for departed publishers whose streams were evicted. */
    public static final int GONE_POSITIONS = 65_536;

    /** How long late messages of a dead publisher are collected before possible tail loss is reported again. */
    public static final long LATE_NANOS = 1_000_000_000L;

    /** A member is joining for this long after its first link. Peers linked in that time set where streams start. */
    public static final long FIRST_LINKS_NANOS = 5_000_000_000L;

    /**
     * Messages received this shortly before a new peer appeared count as published while it was present, because their
     * publisher may have learned of it earlier through other members.
     */
    public static final long START_LOOKBACK_NANOS = 500_000_000L;

    /** How long digests to a new peer carry its start positions in the forwarded streams. */
    public static final long STARTS_NANOS = 30_000_000_000L;

    /** How long to wait for an advertised message to arrive through the tree before requesting it. */
    public static final long GRAFT_DELAY_NANOS = 200_000_000L;

    /** How long after a repair request duplicates are treated as responses to it. */
    static final long REPAIR_NANOS = 2_000_000_000L;

    /** How many times all neighbours are asked for missing messages; up to twice as many if some do not respond. */
    public static final int REPAIR_ROUNDS = 6;

    /** The cost of one forwarding hop in the length of a path, in microseconds. */
    static final int HOP_MICROS = 1_000;

    /** The assumed one-way latency of an unmeasured link, in microseconds; high, so that it is not preferred. */
    static final int UNMEASURED_MICROS = 100_000;

    /** The minimum gain in path length for swapping the parent, in microseconds. It decides within a site. */
    static final int SWAP_MICROS = 500;

    /** The gain must also reach the current length divided by this. It decides between sites. */
    static final int SWAP_SHARE = 16;

    /** The minimum interval between parent swaps in one tree. */
    static final long SWAP_NANOS = 1_000_000_000L;

    /** One lazy neighbour gets a digest for this many forwarded runs, and at least one per interval. */
    static final int RUNS_PER_DIGEST = 5;

    /** How many idle digests repeat an unchanged position to the neighbours. */
    static final int IDLE_DIGEST_REPEATS = 2;

    /** Maximum replay requests in flight; further ones wait. */
    public static final int REPLAY_REQUESTS = 16;

    /** Maximum further requests in flight for streams whose turn is yet to come, so that not each costs a round trip. */
    public static final int REPLAY_PREFETCHES = 128;

    /** Maximum queries for history per peer and tick, which stays below the rate at which a peer is banned. */
    public static final int HISTORY_QUERIES_PER_TICK = 128;

    /** How long a replay waits for a silent member before it reports a gap and goes on with the others. */
    public static final long REPLAY_PATIENCE_NANOS = 4_000_000_000L;

    /** Maximum streams replayed to one subscription; further streams are delivered live only, after a gap. */
    public static final int REPLAY_STREAMS = 65_536;

    /** Bytes of live messages buffered for a subscription that catches up with their stream, and of those fetched ahead. */
    public static final int REPLAY_TAIL_BYTES = 256 << 10;

    /** The same limit for all subscriptions together. What does not fit is requested again. */
    public static final long REPLAY_TAILS_BYTES = 16L << 20;

    /** Maximum publishers that a causal message lists as dependencies. Later messages list the less recent ones. */
    public static final int CAUSES = 1024;

    /** One message in this many lists all dependencies, for receivers that lost the messages in between. */
    public static final int FULL_CAUSES_EVERY = 64;

    /** How long after its arrival a causal message is delivered without its missing dependencies. */
    public static final long CAUSE_NANOS = 30_000_000_000L;

    /** The extended limit, which applies while the dependencies keep arriving. */
    public static final long MAX_CAUSE_NANOS = 120_000_000_000L;

    /** The maximum depth to which a chain of blocked dependencies is followed. */
    public static final int CAUSE_LINKS = 16;

    /** How long to wait for a dependency on an unknown publisher, which may just have joined. */
    public static final long UNKNOWN_PUBLISHER_NANOS = 5_000_000_000L;

    /** The memory overhead of a buffered dependency: the object, its origin and its list entry. */
    public static final int CAUSE_OVERHEAD = 96;

    /** Maximum publishers that one causal stream remembers as not worth waiting for. */
    public static final int SKIPPED_PUBLISHERS = 16;

    private Limits() {}

    /** Doubles a timeout up to {@link #MAX_BACKOFF_NANOS}. A timeout that is already longer stays as it is. */
    public static long backOff(long timeoutNanos) {
        return Math.max(timeoutNanos, Math.min(2 * timeoutNanos, MAX_BACKOFF_NANOS));
    }

    public static long cost(Bytes payload) {
        return Demand.cost(payload);
    }

    /** Returns the memory overhead of a transfer that fetches the given number of bytes. */
    public static int transferOverhead(int length) {
        return TRANSFER_OVERHEAD + length / DisseminationFrame.MAX_CHUNK_BYTES * CHUNK_OVERHEAD;
    }

    public static boolean isLarge(int length) {
        return length > LARGE_BYTES;
    }

    /** Returns whether a run is a large message, which never shares a run with others. */
    public static boolean isLarge(Publications run) {
        return run.payloads().size() == 1 && isLarge(run.payloads().get(0).length());
    }

    /** Returns whether a request is for a valid part of a message of the given length; 0 stands for any length. */
    public static boolean isPart(ChunkRequest request, int messageLength) {
        long end = request.offset() + (long) request.length();
        return (messageLength == 0 || end <= messageLength)
                && isRange(request.sequence(), request.sequence())
                && request.offset() >= 0
                && request.length() >= 1
                && request.length() <= DisseminationFrame.MAX_CHUNK_BYTES;
    }

    public static boolean isName(String topic) {
        return !StreamName.isPattern(topic) && StreamName.isTopic(StreamName.topic(topic));
    }

    public static boolean isNameOrPattern(String stream) {
        return StreamName.isPattern(stream) ? PatternSyntax.problem(StreamName.topic(stream)) == null : isName(stream);
    }

    public static boolean isRange(long from, long to) {
        return from >= 1 && from <= to && to <= MAX_SEQUENCE;
    }

    public static boolean isRun(Publications run) {
        List<Bytes> payloads = run.payloads();
        return !payloads.isEmpty()
                && payloads.size() <= DisseminationFrame.MAX_PAYLOADS
                && run.first() <= MAX_SEQUENCE
                && isRange(run.first(), run.last());
    }

    public static boolean isState(StreamState state) {
        return state.last() >= 0
                && state.last() <= MAX_SEQUENCE
                && within(state.start(), state.last() + 1)
                && within(state.begin(), state.last() + 1)
                && within(state.retained(), state.last() + 1);
    }

    public static boolean isHistory(StreamHistory stream) {
        long previous = 0;
        for (TimeMark mark : stream.times()) {
            if (mark.last() <= previous || mark.last() > stream.last()) {
                return false;
            }
            previous = mark.last();
        }
        return isName(stream.topic()) && isRange(1, stream.last()) && within(stream.retained(), stream.last() + 1);
    }

    private static boolean within(long sequence, long end) {
        return sequence >= 1 && sequence <= end;
    }
}
