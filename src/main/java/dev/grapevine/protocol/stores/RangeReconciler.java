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
 * Makes a peer's state out of the one that is held here: compares the sums of ranges of keys, goes down where they differ, and
 * fetches the entries that do. (Meyer, "Range-based set reconciliation", 2023.)
 *
 * <p>The ranges are cut by the peer, evenly, so a step divides the number of entries that may differ by 32, and the first
 * one by 512. Sums travel as four bytes. Two ranges that differ may look equal by them once in 2<sup>32</sup>, and a peer may
 * talk nonsense: so the sum of the whole decides in the end whether the result is the peer's state.
 */
final class RangeReconciler {

    /** What an answer did. */
    enum Progress {
        /** It had come before. */
        REPEATED,
        /** It makes no sense. */
        ABSURD,
        /** The state cannot be fetched in this way. */
        FAILED,
        /** More is to come. */
        MORE,
        /** The peer's state is there. */
        COMPLETE
    }

    /** How many questions may be under way at once. */
    private static final int QUESTIONS = 64;

    /** A range that is cut into pieces counts as so many small ones: it takes either side longer. */
    private static final int CUT = 2;

    /** If this member holds more entries than this where the peer has a handful, they give way together. */
    private static final int MOST_LISTED = 2 * RangeResponder.SINGLE;

    private final Origin peer;
    private final long session;
    private SortedTree<Siblings> state;
    private @Nullable StateOutline outline;
    private int numbers;

    /** Ranges whose sums differ, the next one first. What is found in a range comes before its neighbours, so they stay few. */
    private final ArrayDeque<Range> differing = new ArrayDeque<>();

    /** Entries that this member lacks. */
    private final ArrayDeque<Span> wanted = new ArrayDeque<>();

    private final TreeMap<Integer, Question> underWay = new TreeMap<>();
    private long progressAt;
    private long askedAt;

    /**
     * A range of the peer's entries.
     *
     * @param from no key in it is less
     * @param to all keys in it are less; null if it reaches the end
     */
    private record Range(Bytes from, @Nullable Bytes to, Span span) {}

    /** A question that is not answered, and the ranges that it is about if it asks for sums. */
    private record Question(RangeQuery query, List<Range> ranges) {}

    /**
     * A comparison that has not begun.
     *
     * @param held what is held here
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

    /** The questions that can be asked now. */
    List<RangeQuery> ask(String store, Time now) {
        List<RangeQuery> queries = new ArrayList<>();
        if (outline == null) {
            queries.add(new RangeQuery(store, session, 0, false, List.of()));
        }
        while (underWay.size() < QUESTIONS && !(wanted.isEmpty() && differing.isEmpty())) {
            Question question = wanted.isEmpty() ? forSums(store) : forEntries(store);
            underWay.put(question.query.number(), question);
            queries.add(question.query);
        }
        askedAt = queries.isEmpty() ? askedAt : now.nanos();
        return queries;
    }

    private Question forSums(String store) {
        List<Range> ranges = new ArrayList<>();
        List<Span> spans = new ArrayList<>();
        int left = RangeFrame.MAX_CUTS;
        while (!differing.isEmpty() && left > 0) {
            Range range = differing.remove();
            left -= range.span.size() > RangeResponder.SINGLE ? CUT : 1;
            ranges.add(range);
            spans.add(range.span);
        }
        return new Question(new RangeQuery(store, session, ++numbers, false, spans), ranges);
    }

    private Question forEntries(String store) {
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
        return new Question(new RangeQuery(store, session, ++numbers, true, spans), List.of());
    }

    /** What is under way once more, if nothing has come and nothing been asked for so long. */
    List<RangeQuery> askAgain(String store, Time now, long nanos) {
        if (now.nanos() - progressAt < nanos || now.nanos() - askedAt < nanos) {
            return List.of();
        }
        askedAt = now.nanos();
        return outline == null
                ? ask(store, now)
                : underWay.values().stream().map(Question::query).toList();
    }

    boolean isStale(Time now, long nanos) {
        return now.nanos() - progressAt >= nanos;
    }

    Progress accept(RangeFrame answer, Time now) {
        Progress progress;
        if (answer instanceof StateOutline whole) {
            progress = outline == null ? begin(whole) : Progress.REPEATED;
        } else if (answer instanceof RangeSums sums) {
            progress = sums(sums);
        } else if (answer instanceof RangeEntries entries) {
            progress = entries(entries);
        } else {
            return Progress.ABSURD;
        }
        if (progress != Progress.MORE) {
            return progress;
        }
        progressAt = now.nanos();
        StateOutline whole = outline;
        if (whole == null || !(underWay.isEmpty() && differing.isEmpty() && wanted.isEmpty())) {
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
            return Progress.ABSURD;
        }
        outline = whole;
        compare(List.of(all), List.of(whole.cut()));
        return Progress.MORE;
    }

    private Progress sums(RangeSums answer) {
        Question asked = underWay.get(answer.number());
        if (asked == null) {
            return answer.number() > 0 && answer.number() <= numbers ? Progress.REPEATED : Progress.ABSURD;
        }
        int answered = answer.cuts().size();
        if (answered > asked.ranges.size()) {
            return Progress.ABSURD;
        }
        for (int i = 0; i < answered; i++) {
            if (!fits(asked.ranges.get(i), answer.cuts().get(i))) {
                return Progress.ABSURD;
            }
        }
        underWay.remove(answer.number());
        putFirst(asked.ranges.subList(answered, asked.ranges.size()));
        compare(asked.ranges, answer.cuts());
        return answered == 0 ? Progress.FAILED : Progress.MORE;
    }

    /** Whether a range can be cut like this. */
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

    /** Looks for the pieces of ranges whose sums differ. */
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

    /** Leaves out the entries that the peer does not hold, and notes those that are not held here. */
    private void compareEntries(Range range, Bytes sums) {
        int here = state.indexOf(range.from);
        int end = range.to == null ? state.size() : state.indexOf(range.to);
        if (end - here > MOST_LISTED) {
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
        Question asked = underWay.get(answer.number());
        StateOutline whole = outline;
        if (asked == null || whole == null) {
            return answer.number() > 0 && answer.number() <= numbers ? Progress.REPEATED : Progress.ABSURD;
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
            return Progress.ABSURD;
        }
        underWay.remove(answer.number());
        wanted.addAll(rest);
        state = state.withAll(keys);
        return keys.isEmpty() ? Progress.FAILED : Progress.MORE;
    }

    /** The peer's state, once complete. */
    DotMap.Snapshot state() {
        return new DotMap.Snapshot(outline == null ? CausalContext.EMPTY : outline.context(), state);
    }
}
