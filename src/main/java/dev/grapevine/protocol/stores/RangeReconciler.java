package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeChange;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cut;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeEntries;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeSums;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Span;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOutline;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reconstructs a peer's state from the local one by Merkle-style reconciliation: compares the hashes of key ranges,
 * descends into those that differ, and fetches the differing entries (Meyer, "Range-based set reconciliation", 2023).
 *
 * <p>The peer splits each range evenly, so a step divides the number of candidate entries by 32, and the first step by
 * 512. Range hashes are truncated to four bytes on the wire. Two differing ranges collide once in 2<sup>32</sup>, and a
 * peer may send wrong data, so the result is finally verified against the peer's full root hash.
 */
final class RangeReconciler {

    /** The outcome of receiving an answer. */
    enum Progress {
        /** The answer is a duplicate. */
        DUPLICATE,
        /** The answer is invalid. */
        INVALID,
        /** The state cannot be fetched by range reconciliation. */
        FAILED,
        /** More answers are expected. */
        MORE,
        /** The peer's state is reconstructed. */
        COMPLETE
    }

    /** Maximum number of queries in flight. */
    private static final int MAX_QUERIES = 64;

    /** The weight of a range that must be split, relative to a small one. It costs both sides more time. */
    private static final int CUT = 2;

    /** If more local entries than this fall into one of the peer's small ranges, they are dropped in bulk. */
    private static final int MAX_LISTED = 2 * RangeResponder.SINGLE;

    private final Origin peer;
    private final long session;
    private SortedTree<Siblings> state;
    private @Nullable StateOutline outline;
    private int numbers;

    /** Ranges whose hashes differ, next first. The traversal is depth-first, which keeps this queue short. */
    private final ArrayDeque<Range> differing = new ArrayDeque<>();

    /** Entries that this member lacks. */
    private final ArrayDeque<Span> wanted = new ArrayDeque<>();

    private final TreeMap<Integer, PendingQuery> inFlight = new TreeMap<>();
    private long progressAt;
    private long askedAt;

    /**
     * A range of the peer's entries.
     *
     * @param from the lower bound of the keys, inclusive
     * @param to the upper bound of the keys, exclusive; null if unbounded
     */
    private record Range(Bytes from, @Nullable Bytes to, Span span) {}

    /** An unanswered query and, if it asks for hashes, its ranges. */
    private record PendingQuery(RangeQuery query, List<Range> ranges) {}

    /**
     * Creates a reconciliation that has not started.
     *
     * @param held the local entries
     */
    RangeReconciler(Origin peer, long session, SortedTree<Siblings> held, Time now) {
        this.peer = peer;
        this.session = session;
        this.state = held;
        this.progressAt = now.nanos();
    }

    Origin peer() {
        return peer;
    }

    long session() {
        return session;
    }

    boolean isOf(Origin from, RangeFrame answer) {
        return peer.equals(from) && session == answer.session();
    }

    /** Returns the queries that can be sent now. */
    List<RangeQuery> ask(String store, Time now) {
        List<RangeQuery> queries = new ArrayList<>();
        if (outline == null) {
            queries.add(new RangeQuery(store, session, 0, false, List.of()));
        }
        while (inFlight.size() < MAX_QUERIES && !(wanted.isEmpty() && differing.isEmpty())) {
            PendingQuery question = wanted.isEmpty() ? forSums(store) : forEntries(store);
            inFlight.put(question.query.number(), question);
            queries.add(question.query);
        }
        askedAt = queries.isEmpty() ? askedAt : now.nanos();
        return queries;
    }

    private PendingQuery forSums(String store) {
        List<Range> ranges = new ArrayList<>();
        List<Span> spans = new ArrayList<>();
        int left = RangeFrame.MAX_CUTS;
        while (!differing.isEmpty() && left > 0) {
            Range range = differing.remove();
            left -= range.span.size() > RangeResponder.SINGLE ? CUT : 1;
            ranges.add(range);
            spans.add(range.span);
        }
        return new PendingQuery(new RangeQuery(store, session, ++numbers, false, spans), ranges);
    }

    private PendingQuery forEntries(String store) {
        List<Span> spans = new ArrayList<>();
        int left = RangeFrame.MAX_WANTED;
        while (left > 0 && !wanted.isEmpty()) {
            Span next = wanted.remove();
            int size = Math.min(left, next.size());
            spans.add(new Span(next.from(), size));
            if (size < next.size()) {
                wanted.push(new Span(next.from() + size, next.size() - size));
            }
            left -= size;
        }
        spans.sort(Comparator.comparing(Span::from));
        return new PendingQuery(new RangeQuery(store, session, ++numbers, true, spans), List.of());
    }

    /** Returns the queries in flight for retransmission, if nothing was received or sent for {@code nanos}. */
    List<RangeQuery> askAgain(String store, Time now, long nanos) {
        if (now.nanos() - progressAt < nanos || now.nanos() - askedAt < nanos) {
            return List.of();
        }
        askedAt = now.nanos();
        return outline == null
                ? ask(store, now)
                : inFlight.values().stream().map(PendingQuery::query).toList();
    }

    long progressAt() {
        return progressAt;
    }

    boolean isStale(Time now, long nanos) {
        return now.nanos() - progressAt >= nanos;
    }

    Progress accept(RangeFrame answer, Time now) {
        Progress progress;
        if (answer instanceof StateOutline whole) {
            progress = outline == null ? begin(whole) : Progress.DUPLICATE;
        } else if (answer instanceof RangeSums sums) {
            progress = sums(sums);
        } else if (answer instanceof RangeEntries entries) {
            progress = entries(entries);
        } else {
            return Progress.INVALID;
        }
        if (progress != Progress.MORE) {
            return progress;
        }
        progressAt = now.nanos();
        StateOutline whole = outline;
        if (whole == null || !(inFlight.isEmpty() && differing.isEmpty() && wanted.isEmpty())) {
            return Progress.MORE;
        }
        return state.size() == whole.keys() && state.sum() == whole.sum() ? Progress.COMPLETE : Progress.FAILED;
    }

    private Progress begin(StateOutline whole) {
        if (whole.cut().sums().length() == 0 && whole.keys() > 0) {
            return Progress.FAILED;
        }
        Range all = new Range(Bytes.EMPTY, null, new Span(0, whole.keys()));
        if (whole.keys() < 0 || !fits(all, whole.cut())) {
            return Progress.INVALID;
        }
        outline = whole;
        compare(List.of(all), List.of(whole.cut()));
        return Progress.MORE;
    }

    private Progress sums(RangeSums answer) {
        PendingQuery asked = inFlight.get(answer.number());
        if (asked == null) {
            return answer.number() > 0 && answer.number() <= numbers ? Progress.DUPLICATE : Progress.INVALID;
        }
        int answered = answer.cuts().size();
        if (answered > asked.ranges.size()) {
            return Progress.INVALID;
        }
        for (int i = 0; i < answered; i++) {
            if (!fits(asked.ranges.get(i), answer.cuts().get(i))) {
                return Progress.INVALID;
            }
        }
        inFlight.remove(answer.number());
        putFirst(asked.ranges.subList(answered, asked.ranges.size()));
        compare(asked.ranges, answer.cuts());
        return answered == 0 ? Progress.FAILED : Progress.MORE;
    }

    /** Returns whether a split is valid for a range. */
    private static boolean fits(Range range, Cut cut) {
        int pieces = cut.sums().length() / Integer.BYTES;
        if (cut.sums().length() % Integer.BYTES != 0 || pieces > RangeFrame.MAX_PIECES) {
            return false;
        }
        if (cut.keys().isEmpty()) {
            return pieces == range.span.size() && pieces <= RangeResponder.SINGLE;
        }
        if (pieces != cut.keys().size() + 1 || pieces > range.span.size()) {
            return false;
        }
        Bytes last = range.from;
        for (Bytes rest : cut.keys()) {
            Bytes key = key(cut, rest);
            if (key.compareTo(last) <= 0) {
                return false;
            }
            last = key;
        }
        return range.to == null || last.compareTo(range.to) < 0;
    }

    private static Bytes key(Cut cut, Bytes rest) {
        byte[] key = new byte[cut.prefix().length() + rest.length()];
        cut.prefix().copyTo(key, 0);
        rest.copyTo(key, cut.prefix().length());
        return Bytes.wrap(key);
    }

    /** Finds the subranges whose hashes differ. */
    private void compare(List<Range> ranges, List<Cut> cuts) {
        List<Range> found = new ArrayList<>();
        for (int i = 0; i < cuts.size(); i++) {
            if (cuts.get(i).keys().isEmpty()) {
                compareEntries(ranges.get(i), cuts.get(i).sums());
            } else {
                comparePieces(ranges.get(i), cuts.get(i), found);
            }
        }
        putFirst(found);
    }

    private void putFirst(List<Range> ranges) {
        for (int i = ranges.size() - 1; i >= 0; i--) {
            differing.push(ranges.get(i));
        }
    }

    private void comparePieces(Range range, Cut cut, List<Range> found) {
        int pieces = cut.keys().size() + 1;
        Bytes from = range.from;
        int here = state.indexOf(from);
        for (int piece = 0; piece < pieces; piece++) {
            Bytes to = piece == pieces - 1 ? range.to : key(cut, cut.keys().get(piece));
            int end = to == null ? state.size() : state.indexOf(to);
            if ((int) state.sum(here, end) != sum(cut.sums(), piece)) {
                int first = range.span.boundary(piece, pieces);
                Span span = new Span(first, range.span.boundary(piece + 1, pieces) - first);
                if (here == end) {
                    wanted.add(span);
                } else {
                    found.add(new Range(from, to, span));
                }
            }
            if (to != null) {
                from = to;
            }
            here = end;
        }
    }

    private static int sum(Bytes sums, int index) {
        int at = Integer.BYTES * index;
        return sums.get(at) << 24
                | (sums.get(at + 1) & 0xff) << 16
                | (sums.get(at + 2) & 0xff) << 8
                | (sums.get(at + 3) & 0xff);
    }

    /** Drops the entries that the peer does not hold, and queues those that are missing locally. */
    private void compareEntries(Range range, Bytes sums) {
        int here = state.indexOf(range.from);
        int end = range.to == null ? state.size() : state.indexOf(range.to);
        if (end - here > MAX_LISTED) {
            state = state.without(here, end);
            end = here;
        }
        Set<Integer> there = new HashSet<>();
        for (int i = 0; i < range.span.size(); i++) {
            there.add(sum(sums, i));
        }
        Set<Integer> same = new HashSet<>();
        List<TreeChange<Siblings>> gone = new ArrayList<>();
        for (int place = here; place < end; place++) {
            int hash = (int) state.sum(place, place + 1);
            if (there.contains(hash)) {
                same.add(hash);
            } else {
                gone.add(new TreeChange<>(state.at(place).getKey(), null, null));
            }
        }
        state = state.withAll(gone);
        for (int i = 0; i < range.span.size(); i++) {
            if (!same.contains(sum(sums, i))) {
                wanted.add(new Span(range.span.from() + i, 1));
            }
        }
    }

    private Progress entries(RangeEntries answer) {
        PendingQuery asked = inFlight.get(answer.number());
        StateOutline whole = outline;
        if (asked == null || whole == null) {
            return answer.number() > 0 && answer.number() <= numbers ? Progress.DUPLICATE : Progress.INVALID;
        }
        List<TreeChange<Siblings>> keys = IncomingTransfer.keys(answer.entries(), DotMap.NOTHING, DotMap.NOTHING);
        int left = keys.size();
        List<Span> rest = new ArrayList<>();
        for (Span span : asked.query.spans()) {
            int answered = Math.min(left, span.size());
            left -= answered;
            if (answered < span.size()) {
                rest.add(new Span(span.from() + answered, span.size() - answered));
            }
        }
        StateChunk chunk = new StateChunk(answer.store(), session, null, null, answer.entries(), whole.context());
        if (!asked.query.entries() || left > 0 || FrameValidator.problem(chunk) != null) {
            return Progress.INVALID;
        }
        inFlight.remove(answer.number());
        wanted.addAll(rest);
        state = state.withAll(keys);
        return keys.isEmpty() ? Progress.FAILED : Progress.MORE;
    }

    /** Returns the peer's state, which is valid once the reconciliation is complete. */
    DotMap.Snapshot state() {
        return new DotMap.Snapshot(outline == null ? CausalContext.EMPTY : outline.context(), state);
    }
}
