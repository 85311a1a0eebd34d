package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pushed;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.ArrayDeque;

/**
 * A peer as a reader of this member's streams: its start positions and its pending repair requests. Requests are served
 * in order, within a byte allowance per tick, so a request costs what is sent, whatever range it names.
 */
public final class RemoteReader {

    /** Whether this reader is queued in the {@link RepairBudget}; kept here to avoid a lookup. */
    boolean awaitsBudget;

    private final Origin origin;
    private final StreamStarts starts;
    private final ArrayDeque<Repair> pending = new ArrayDeque<>();
    private final FetchBacklog unfetched = new FetchBacklog();
    private final PendingChunks chunks;
    private final ReaderInterest interest;
    private final RepairBudget repairs;
    private long allowance = Limits.REPAIR_BYTES_PER_TICK;

    /**
     * Creates the reader for a new peer.
     *
     * @param origin the peer
     * @param starts where the streams start for it
     * @param repairs the retransmission budget of all peers
     */
    RemoteReader(Origin origin, StreamStarts starts, RepairBudget repairs) {
        this.origin = origin;
        this.starts = starts;
        this.repairs = repairs;
        this.chunks = new PendingChunks(origin, unfetched);
        this.interest = new ReaderInterest(origin);
    }

    Origin origin() {
        return origin;
    }

    public long start(LocalStream stream) {
        return starts.of(stream);
    }

    ReaderInterest interest() {
        return interest;
    }

    boolean mutes(LocalStream stream) {
        return interest.mutes(stream);
    }

    StreamStarts starts() {
        return starts;
    }

    /** Deducts bytes from this tick's allowance; returns false if it is already exhausted. */
    public boolean charge(int bytes) {
        if (allowance <= 0) {
            return false;
        }
        allowance -= bytes;
        return true;
    }

    /** Serves a range, now or on later ticks; returns false if too many are pending. */
    public boolean pull(KnownStream stream, long from, long to, Effects out) {
        for (Repair repair : pending) {
            if (repair.covers(stream, from, to)) {
                return true;
            }
        }
        if (pending.size() >= Limits.PENDING_REPAIRS) {
            return false;
        }
        pending.addLast(new Repair(stream, from, to));
        serve(out);
        return true;
    }

    /** Serves a chunk of a large message: now, on a later tick, or once it has arrived here. */
    public void chunk(KnownStream stream, ChunkRequest request, long now, Effects out) {
        if (!chunks.add(stream, request, now)) {
            String detail = "Chunk request rejected: too many chunks are pending";
            out.add(new Effect.Rejected(RejectReason.TOO_MANY_REQUESTS, origin, detail));
            return;
        }
        serveChunks(now, out);
    }

    /**
     * Announces the consecutive large messages, starting at a sequence, that this member is still fetching.
     *
     * @return false if there are none
     */
    public boolean announce(KnownStream stream, long from, long to, long now, Effects out) {
        long at = from;
        for (int length = stream.offered(at, now); length > 0 && at <= to; length = stream.offered(at, now)) {
            Announcement frame = announcement(stream, at, length);
            if (charge(frame.size())) {
                out.add(new Effect.Send(origin, stream.repairLane(), frame));
            }
            at++;
        }
        return at > from;
    }

    private static Announcement announcement(KnownStream stream, long sequence, int length) {
        return new Announcement(
                stream.origin(),
                stream.topic(),
                sequence,
                length,
                stream.edges().way(),
                stream.largeHeaders(sequence));
    }

    /** Returns this member's large messages that the peer has yet to fetch. */
    FetchBacklog unfetched() {
        return unfetched;
    }

    /** Raises the allowance by twice the bytes of new large-message data, and serves pending chunks. */
    void moved(long bytes, long now, Effects out) {
        allowance = Math.min(allowance + 2 * bytes, Limits.MAX_REPAIR_BYTES_PER_TICK);
        serveChunks(now, out);
    }

    /** Renews the allowance, and serves pending requests within it. */
    void tick(long repairBytes, long now, Effects out) {
        allowance = repairBytes;
        unfetched.tick(now);
        if (!pending.isEmpty()) {
            serve(out);
        }
        serveChunks(now, out);
    }

    private void serveChunks(long now, Effects out) {
        if (!chunks.isEmpty()) {
            allowance -= chunks.serve(allowance - Limits.NON_CHUNK_RESERVE_BYTES, now, out);
        }
    }

    /** Returns whether the peer has pending requests, or large messages to fetch. */
    boolean isWaiting() {
        return !pending.isEmpty() || !chunks.isEmpty() || !unfetched.isEmpty();
    }

    boolean hasPendingRepairs() {
        return !pending.isEmpty();
    }

    void linkDown() {
        interest.reset();
        pending.clear();
        chunks.clear();
        unfetched.clear();
    }

    private void serve(Effects out) {
        if (repairs.isOpen()) {
            serveInTurn(out);
        } else if (!pending.isEmpty()) {
            repairs.await(this);
        }
    }

    /** Serves pending repairs within the allowance and the shared budget. */
    void serveInTurn(Effects out) {
        long served = 0;
        while (!pending.isEmpty() && allowance > 0 && !repairs.isEmpty()) {
            Repair repair = pending.getFirst();
            long available = repair.stream.runs().firstFrom(repair.from);
            if (repair.from > repair.to) {
                pending.removeFirst();
            } else if (repair.from < available) {
                sendUnavailable(repair, available, out);
            } else {
                served += retransmit(repair, out);
            }
        }
        if (served > 0) {
            out.add(new Effect.Noted(ProtocolEvent.REPAIR_SERVED, served));
        }
        if (!pending.isEmpty() && allowance > 0) {
            repairs.await(this);
        }
    }

    private void sendUnavailable(Repair repair, long available, Effects out) {
        long end = Math.min(repair.to, available - 1);
        Unavailable frame = new Unavailable(repair.stream.origin(), repair.stream.topic(), repair.from, end);
        out.add(new Effect.Send(origin, repair.stream.repairLane(), frame));
        sent(frame.size());
        repair.from = end + 1;
    }

    private int retransmit(Repair repair, Effects out) {
        KnownStream stream = repair.stream;
        Publications run = stream.runs().repair(repair.from, repair.to);
        Pushed frame = Limits.isLarge(run)
                ? announcement(stream, run.first(), run.payloads().get(0).length())
                : run.withWay(stream.edges().way());
        out.add(new Effect.Send(origin, repair.stream.repairLane(), frame));
        sent(frame.size());
        repair.from = run.last() + 1;
        return run.payloads().size();
    }

    private void sent(int bytes) {
        allowance -= bytes;
        repairs.take(bytes);
    }

    /** The unsent remainder of a requested range. */
    private static final class Repair {
        private final KnownStream stream;
        private final long to;
        private long from;

        Repair(KnownStream stream, long from, long to) {
            this.stream = stream;
            this.from = from;
            this.to = to;
        }

        boolean covers(KnownStream other, long first, long last) {
            return stream == other && from <= first && last <= to;
        }
    }
}
