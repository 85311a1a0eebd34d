package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cut;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Entry;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeEntries;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeSums;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Span;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOutline;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Answers a peer's range queries from one snapshot of a store, with range hashes or entries (Meyer, "Range-based set
 * reconciliation", 2023).
 *
 * <p>An answer covers as much of the query as fits in a frame. An empty answer makes the peer fall back to a full state
 * transfer, for example when the keys are too long to serve as range boundaries.
 */
final class RangeResponder {

    /** For a range of up to this size, the hash of each entry is sent. */
    static final int SINGLE = 64;

    /** Minimum average number of entries per subrange of a larger range. */
    private static final int PIECE = SINGLE / 2;

    /** Number of subranges into which a range is split, unless it is the whole state. */
    private static final int PIECES = 32;

    /**
     * Maximum size of the boundary keys of one split, which is the space left in a frame beside the longest context.
     */
    private static final int MAX_KEY_BYTES = 64 << 10;

    /** Below the wire frame limit. */
    private static final int MAX_ANSWER_BYTES = 900 << 10;

    private RangeResponder() {}

    /** Returns the empty answer. */
    static RangeFrame none(RangeQuery query) {
        return query.entries()
                ? new RangeEntries(query.store(), query.session(), query.number(), List.of())
                : new RangeSums(query.store(), query.session(), query.number(), List.of());
    }

    /** Answers a {@linkplain FrameValidator validated} query; returns null if the ranges are outside the state. */
    static @Nullable RangeFrame to(RangeQuery query, DotMap.Snapshot state, int bytes) {
        SortedTree<Siblings> entries = state.entries();
        if (query.number() == 0) {
            Span all = new Span(0, entries.size());
            Cut fine = cut(entries, all, RangeFrame.MAX_PIECES);
            Cut cut = fine.sums().length() == 0 ? cut(entries, all, PIECES) : fine;
            return new StateOutline(
                    query.store(), query.session(), entries.size(), entries.sum(), state.context(), cut);
        }
        for (Span span : query.spans()) {
            if (span.from() > entries.size() - span.size()) {
                return null;
            }
        }
        return query.entries() ? entries(query, entries, bytes) : sums(query, entries, bytes);
    }

    private static RangeFrame sums(RangeQuery query, SortedTree<Siblings> entries, int most) {
        List<Cut> cuts = new ArrayList<>();
        int bytes = 0;
        for (Span span : query.spans()) {
            Cut cut = cut(entries, span, PIECES);
            bytes += cut.size();
            if (cut.sums().length() == 0 || (bytes > most && !cuts.isEmpty())) {
                break;
            }
            cuts.add(cut);
        }
        return new RangeSums(query.store(), query.session(), query.number(), Collections.unmodifiableList(cuts));
    }

    private static Cut cut(SortedTree<Siblings> entries, Span span, int most) {
        boolean single = span.size() <= SINGLE;
        int pieces = single ? span.size() : Math.min(most, span.size() / PIECE);
        List<Bytes> keys = new ArrayList<>();
        ByteBuffer sums = ByteBuffer.allocate(Integer.BYTES * pieces);
        int bytes = 0;
        int from = span.from();
        for (int piece = 1; piece <= pieces; piece++) {
            int to = span.boundary(piece, pieces);
            sums.putInt((int) entries.sum(from, to));
            from = to;
            if (!single && piece < pieces) {
                Bytes key = limit(entries.at(to - 1).getKey(), entries.at(to).getKey());
                keys.add(key);
                bytes += key.length();
                if (bytes > MAX_KEY_BYTES) {
                    return Cut.NONE;
                }
            }
        }
        int shared = keys.isEmpty() ? 0 : shared(keys.get(0), keys.get(keys.size() - 1));
        Bytes prefix = keys.isEmpty() ? Bytes.EMPTY : keys.get(0).slice(0, shared);
        keys.replaceAll(key -> key.slice(shared, key.length() - shared));
        return new Cut(prefix, Collections.unmodifiableList(keys), Bytes.wrap(sums.array()));
    }

    /** Returns the shortest prefix of a key that is greater than the preceding key. */
    private static Bytes limit(Bytes before, Bytes key) {
        return key.slice(0, shared(before, key) + 1);
    }

    private static int shared(Bytes one, Bytes other) {
        int most = Math.min(one.length(), other.length());
        int shared = 0;
        while (shared < most && one.get(shared) == other.get(shared)) {
            shared++;
        }
        return shared;
    }

    private static RangeFrame entries(RangeQuery query, SortedTree<Siblings> state, int most) {
        List<Entry> entries = new ArrayList<>();
        int bytes = 0;
        for (Span span : query.spans()) {
            for (int place = span.from(); place < span.from() + span.size(); place++) {
                Map.Entry<Bytes, Siblings> key = state.at(place);
                int before = entries.size();
                for (Sibling sibling : key.getValue().all()) {
                    Entry entry = new Entry(key.getKey(), sibling.dot(), sibling.stamp(), sibling.value());
                    entries.add(entry);
                    bytes += entry.size();
                    if (bytes > (before == 0 ? MAX_ANSWER_BYTES : most)
                            || entries.size() > AntiEntropyFrame.MAX_ENTRIES) {
                        List<Entry> whole = Collections.unmodifiableList(entries.subList(0, before));
                        return new RangeEntries(query.store(), query.session(), query.number(), whole);
                    }
                }
            }
        }
        return new RangeEntries(query.store(), query.session(), query.number(), Collections.unmodifiableList(entries));
    }
}
