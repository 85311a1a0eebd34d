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
 * Tells a peer about ranges of one version of a state. (Range-based set reconciliation: Meyer, "Range-based set
 * reconciliation", 2023.)
 *
 * <p>An answer holds as much of what was asked for as fits a frame. One that holds nothing says that the state has to be fetched
 * whole, as when its keys are too long to be told as limits of ranges.
 */
final class RangeResponder {

    /** Of a range up to this size the hashes of all entries are told. */
    static final int SINGLE = 64;

    /** How many entries a piece of a larger range has on average at least. */
    private static final int PIECE = SINGLE / 2;

    /** Into how many pieces a range is cut, unless it is the whole state. */
    private static final int PIECES = 32;

    /** What the keys of one cut may take: beside the longest context there is so much room in a frame. */
    private static final int MAX_KEY_BYTES = 64 << 10;

    /** Less than a wire frame. */
    private static final int MAX_ANSWER_BYTES = 900 << 10;

    private RangeResponder() {}

    /** The answer that says nothing. */
    static RangeFrame none(RangeQuery query) {
        return query.entries()
                ? new RangeEntries(query.store(), query.session(), query.number(), List.of())
                : new RangeSums(query.store(), query.session(), query.number(), List.of());
    }

    /** The answer to a question that has been {@linkplain FrameValidator checked}, or null if the state has no such ranges. */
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

    /** The shortest beginning of a key that is greater than the key before it. */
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
