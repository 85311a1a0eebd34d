package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeChange;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cursor;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Entry;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateRequest;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The receiving side of a full state transfer. Several chunks are in flight at a time, and each received chunk lets the
 * peer send another.
 *
 * <p>The chunks are staged and become visible only when all have arrived. Applying them one by one would expose the
 * effects of operations that the context may not contain yet. If the sender then failed and took those operations with
 * it, this member would diverge from all others permanently despite equal contexts. Values that are already held
 * locally are shared, not duplicated.
 */
final class IncomingTransfer {

    /** The outcome of receiving a chunk. */
    enum Progress {
        /** The chunk is a duplicate. */
        DUPLICATE,
        /** The chunk arrived before one of its predecessors. */
        EARLY,
        /** The chunk belongs to a different state than the earlier ones, so the transfer must restart. */
        BROKEN,
        /** More chunks are expected. */
        MORE,
        /** All chunks have arrived. */
        COMPLETE
    }

    private final Origin peer;
    private final long session;
    private SortedTree<Siblings> staged = DotMap.NOTHING;
    /** Out-of-order chunks by their start position. */
    private final Map<Cursor, StateChunk> outOfOrder = new HashMap<>();

    private @Nullable CausalContext context;
    private @Nullable Cursor cursor;
    private long progressAt;
    private long askedAt;

    IncomingTransfer(Origin peer, long session, Time now) {
        this.peer = peer;
        this.session = session;
        this.progressAt = now.nanos();
        this.askedAt = now.nanos();
    }

    Origin peer() {
        return peer;
    }

    long session() {
        return session;
    }

    boolean isOf(Origin from, StateChunk chunk) {
        return peer.equals(from) && session == chunk.session();
    }

    /** Returns whether no chunk has been accepted yet. */
    boolean isNew() {
        return context == null;
    }

    Progress accept(StateChunk chunk, SortedTree<Siblings> held, Time now) {
        if (!Objects.equals(chunk.from(), cursor)) {
            return keep(chunk);
        }
        for (StateChunk next = chunk; next != null; next = outOfOrder.remove(cursor)) {
            if (context != null && !context.equals(next.context())) {
                return Progress.BROKEN;
            }
            context = next.context();
            staged = staged.withAll(keys(next.entries(), staged, held));
            cursor = next.to();
            if (cursor == null) {
                return Progress.COMPLETE;
            }
        }
        progressAt = now.nanos();
        return Progress.MORE;
    }

    private Progress keep(StateChunk chunk) {
        Cursor from = chunk.from();
        boolean isEarly = from != null
                && (cursor == null || from.compareTo(cursor) > 0)
                && outOfOrder.size() < TransferWindow.MAX_SHARE;
        return isEarly && outOfOrder.putIfAbsent(from, chunk) == null ? Progress.EARLY : Progress.DUPLICATE;
    }

    /**
     * Groups a part of a state by key.
     *
     * @param staged the earlier parts, the last of which may have ended within the first key
     * @param held the local entries, which are shared instead of duplicated
     */
    static List<TreeChange<Siblings>> keys(
            List<Entry> entries, SortedTree<Siblings> staged, SortedTree<Siblings> held) {
        List<TreeChange<Siblings>> keys = new ArrayList<>(entries.size());
        int next = 0;
        while (next < entries.size()) {
            int first = next++;
            Entry entry = entries.get(first);
            Bytes key = entry.key();
            while (next < entries.size() && entries.get(next).key().equals(key)) {
                next++;
            }
            Siblings before = first == 0 ? staged.get(key) : null;
            boolean single = before == null && next == first + 1;
            Siblings come = single ? sibling(entry) : siblings(before, entries.subList(first, next));
            Siblings here = held.get(key);
            keys.add(new TreeChange<>(key, null, here != null && here.sameDots(come) ? here : come));
        }
        return keys;
    }

    private static Siblings siblings(@Nullable Siblings before, List<Entry> entries) {
        List<Sibling> all = new ArrayList<>(before == null ? List.of() : before.all());
        entries.forEach(entry -> all.add(sibling(entry)));
        return Objects.requireNonNull(Siblings.of(all));
    }

    private static Sibling sibling(Entry entry) {
        return new Sibling(entry.dot(), entry.stamp(), entry.value());
    }

    /** Returns the request for the next chunk. */
    StateRequest ask(String store, int chunks, Time now) {
        askedAt = now.nanos();
        return new StateRequest(store, session, cursor, chunks);
    }

    long progressAt() {
        return progressAt;
    }

    boolean isStale(Time now, long nanos) {
        return now.nanos() - progressAt >= nanos;
    }

    boolean isUnanswered(Time now, long nanos) {
        return now.nanos() - askedAt >= nanos;
    }

    long weight() {
        return staged.weight();
    }

    /** Returns the transferred state, which is valid once the transfer is complete. */
    DotMap.Snapshot state() {
        return new DotMap.Snapshot(context == null ? CausalContext.EMPTY : context, staged);
    }
}
