package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cursor;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Entry;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateRequest;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The sending side of a store's state transfers, with at most one session per linked peer. All chunks of a session come
 * from the snapshot taken at its start, regardless of its duration and of concurrent writes. An idle session expires,
 * which releases the snapshot.
 *
 * <p>The window of chunks in flight is limited by the peer's request and to 1 MiB. Each request is a cumulative
 * acknowledgement that advances the window, and a duplicate request triggers retransmission of the lost chunk. As in TCP
 * NewReno, each partial acknowledgement after that triggers the next retransmission, so a burst of losses costs one
 * timeout.
 */
final class OutgoingTransfers {

    private static final int MAX_BYTES_IN_FLIGHT = 1 << 20;

    /** Below the wire frame limit, most of which a context with the maximum number of origins takes up. */
    private static final int MAX_CHUNK_BYTES = 900 << 10;

    private static final int LONG_CONTEXT_BYTES = 32 << 10;

    /** Maximum size of a chunk, as a multiple of the configured size. */
    private static final int MAX_CHUNK_FACTOR = 4;

    private final Map<Origin, Session> sessions = new TreeMap<>();
    private final int chunkBytes;

    OutgoingTransfers(int chunkBytes) {
        this.chunkBytes = chunkBytes;
    }

    private static final class Session {
        private final long id;
        private final DotMap.Snapshot state;

        /** Sent but unacknowledged chunks, in order. */
        private final ArrayDeque<StateChunk> inFlight = new ArrayDeque<>();

        /** How many of the chunks in flight were sent before the latest retransmission. */
        private int recovering;

        private long bytesInFlight;
        private @Nullable StateRequest last;
        private long usedAt;

        Session(long id, DotMap.Snapshot state) {
            this.id = id;
            this.state = state;
        }

        /** Acknowledges all chunks before a position. */
        void confirm(@Nullable Cursor place) {
            while (!inFlight.isEmpty() && !Objects.equals(inFlight.element().from(), place)) {
                bytesInFlight -= inFlight.remove().size();
                recovering = Math.max(0, recovering - 1);
            }
        }

        void sent(StateChunk chunk) {
            inFlight.add(chunk);
            bytesInFlight += chunk.size();
        }

        boolean hasCapacity(int chunks) {
            return inFlight.isEmpty() || (inFlight.size() < chunks && bytesInFlight < MAX_BYTES_IN_FLIGHT);
        }
    }

    /**
     * Returns the chunks to send now. If the session has expired, they come from the current state, and the receiver
     * detects from the context whether that matches its earlier chunks.
     */
    List<StateChunk> answer(Origin peer, StateRequest request, DotMap map, Time now) {
        Session session = session(peer, request.session(), map, now);
        session.confirm(request.cursor());
        List<StateChunk> chunks = new ArrayList<>(1);
        StateChunk last = session.inFlight.peekLast();
        if (last != null && request.equals(session.last)) {
            session.recovering = session.inFlight.size();
        }
        if (session.recovering > 0) {
            chunks.add(session.inFlight.element());
        }
        session.last = request;
        while (session.hasCapacity(request.chunks()) && (last == null || last.to() != null)) {
            last = cut(request, last == null ? request.cursor() : last.to(), session.state);
            session.sent(last);
            chunks.add(last);
        }
        return chunks;
    }

    private Session session(Origin peer, long id, DotMap map, Time now) {
        Session session = sessions.get(peer);
        if (session == null || session.id != id) {
            session = new Session(id, map.snapshot());
            sessions.put(peer, session);
        }
        session.usedAt = now.nanos();
        return session;
    }

    /**
     * Answers a range query. If the session has expired, its follow-up queries get an empty answer.
     *
     * @return the answer, or null if the ranges are outside the state
     */
    @Nullable RangeFrame answer(Origin peer, RangeQuery query, DotMap map, Time now) {
        Session known = sessions.get(peer);
        boolean isOver = query.number() > 0 && (known == null || known.id != query.session());
        return isOver
                ? RangeResponder.none(query)
                : RangeResponder.to(query, session(peer, query.session(), map, now).state, chunkBytes);
    }

    /**
     * Returns the bytes of values per chunk. Every chunk repeats the context, so with a long context the values get as
     * many bytes as the context, if they fit.
     */
    private long bytesOfValues(StateRequest request, CausalContext context) {
        int rest = new StateChunk(request.store(), request.session(), null, null, List.of(), context).size();
        long most = Math.min(MAX_CHUNK_FACTOR * (long) chunkBytes, MAX_CHUNK_BYTES - rest);
        return rest < LONG_CONTEXT_BYTES ? chunkBytes : Math.max(chunkBytes, Math.min(rest, most));
    }

    /**
     * Returns the chunk that starts at a position. It contains at least one value, even if that exceeds the chunk size.
     */
    private StateChunk cut(StateRequest request, @Nullable Cursor from, DotMap.Snapshot state) {
        Iterator<Map.Entry<Bytes, Siblings>> keys = state.entries().iterator(from == null ? null : from.key());
        List<Entry> entries = new ArrayList<>();
        Cursor to = null;
        long most = bytesOfValues(request, state.context());
        long bytes = 0;
        while (keys.hasNext() && to == null) {
            Map.Entry<Bytes, Siblings> next = keys.next();
            Dot first = from != null && next.getKey().equals(from.key()) ? from.dot() : null;
            for (Sibling sibling : next.getValue().from(first)) {
                Entry entry = new Entry(next.getKey(), sibling.dot(), sibling.stamp(), sibling.value());
                boolean full = bytes + entry.size() > most || entries.size() == AntiEntropyFrame.MAX_ENTRIES;
                if (full && !entries.isEmpty()) {
                    to = new Cursor(entry.key(), entry.dot());
                    break;
                }
                entries.add(entry);
                bytes += entry.size();
            }
        }
        return new StateChunk(
                request.store(), request.session(), from, to, Collections.unmodifiableList(entries), state.context());
    }

    boolean isEmpty() {
        return sessions.isEmpty();
    }

    void end(Origin peer) {
        sessions.remove(peer);
    }

    /** The chunks for a slow peer may still be queued, so its session lasts for as long as it would wait for them. */
    void expire(Time now, long nanos, BacklogDetector backlogs) {
        sessions.entrySet()
                .removeIf(session -> now.nanos() - session.getValue().usedAt
                        >= nanos + (backlogs.isSlow(session.getKey()) ? BacklogDetector.MAX_WAIT_NANOS : 0));
    }
}
