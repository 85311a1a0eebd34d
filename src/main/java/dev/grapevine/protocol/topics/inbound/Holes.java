package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The missing ranges of one stream, in sequence order, divided into requested and unrequested ones. At most
 * {@link Limits#PULL_RANGES} ranges and {@link Limits#PULL_MESSAGES} messages are requested at a time, lowest first,
 * because only those unblock the stream. More are requested once half have arrived. If there are more holes than that
 * and they are close together, one request spans several, and the messages between them are retransmitted too.
 *
 * <p>Adjacent unrequested holes are merged. Each hole is thus followed by a buffered run or, in a few places, by the
 * boundary of a request. The reorder buffer therefore bounds the number of holes, and a stream that is far behind
 * requests large ranges.
 */
final class Holes {

    private final Pacer pacer;
    private final ResponseTracker responses;
    private final TreeMap<Long, Hole> unasked = new TreeMap<>();
    private final TreeMap<Long, Hole> asked = new TreeMap<>();
    private long askedMessages;

    Holes(Pacer pacer, ResponseTracker responses) {
        this.pacer = pacer;
        this.responses = responses;
    }

    boolean isEmpty() {
        return unasked.isEmpty() && asked.isEmpty();
    }

    /** Returns the number of holes, which determines the memory used. */
    int count() {
        return unasked.size() + asked.size();
    }

    /** Returns the first requested sequence, or {@link Long#MAX_VALUE} if there is none. */
    long firstAsked() {
        return asked.isEmpty() ? Long.MAX_VALUE : asked.firstKey();
    }

    /** Adds a missing range that overlaps no existing hole. */
    void add(long from, long to, long due) {
        put(new Hole(from, to, due, due));
    }

    /**
     * Marks a range that arrived but could not be buffered as unrequested. It is requested immediately once no buffered
     * run precedes it; otherwise after a delay, since it may well be refused again.
     */
    void refused(long from, long to, long now) {
        remove(from, to, now);
        put(new Hole(from, to, now + pacer.retryNanos(), now));
    }

    /** Removes a range, which may cover holes wholly or partly. */
    void remove(long from, long to, long now) {
        remove(unasked, from, to, now);
        remove(asked, from, to, now);
    }

    private void remove(NavigableMap<Long, Hole> holes, long from, long to, long now) {
        for (Hole hole = overlapping(holes, from, to); hole != null; hole = overlapping(holes, from, to)) {
            drop(hole);
            if (hole.asked()) {
                responses.answered(hole.firstAsked(), now);
                hole.progressed(now, pacer.retryNanos());
            }
            if (hole.from() < from) {
                put(hole.part(hole.from(), from - 1));
            }
            if (hole.to() > to) {
                put(hole.part(to + 1, hole.to()));
            }
        }
    }

    private static @Nullable Hole overlapping(NavigableMap<Long, Hole> holes, long from, long to) {
        Map.Entry<Long, Hole> entry = holes.floorEntry(to);
        return entry != null && entry.getValue().to() >= from ? entry.getValue() : null;
    }

    /** Returns whether the response for the lowest requested hole is overdue. */
    boolean isFirstOverdue(long now) {
        return !asked.isEmpty() && asked.firstEntry().getValue().due(now);
    }

    /** Cancels the requests up to a sequence, and schedules them again for the given time. */
    void forgetRequests(long to, long due) {
        for (Hole hole : List.copyOf(asked.headMap(to, true).values())) {
            drop(hole);
            Hole missing = hole.part(hole.from(), Math.min(hole.to(), to));
            missing.forgetRequest(due);
            put(missing);
            if (hole.to() > to) {
                put(hole.part(to + 1, hole.to()));
            }
        }
    }

    /** Cancels all requests, and schedules all holes for the given time. */
    void forgetRequests(long due) {
        unasked.values().forEach(hole -> hole.forgetRequest(due));
        for (Hole hole : List.copyOf(asked.values())) {
            drop(hole);
            hole.forgetRequest(due);
            put(hole);
        }
    }

    /** Returns whether just one message is missing and requested, so that a retry costs almost nothing. */
    private boolean isOneMessage() {
        return askedMessages == 1 && unasked.isEmpty();
    }

    /**
     * Repeats the overdue requests.
     *
     * @param now the current time
     * @param request sends a request; returns false if the budget is exhausted
     */
    void askAgain(long now, Predicate<Range> request) {
        if (isOneMessage()) {
            Hole lone = asked.firstEntry().getValue();
            boolean isEarlyRetryDue = !lone.due(now) && lone.dueAlone(now) && !lone.isQueued(responses, now);
            if (isEarlyRetryDue && request.test(lone.range())) {
                lone.askedAlone(now);
            }
        }
        List<Hole> overdue = new ArrayList<>();
        asked.values().stream()
                .filter(hole -> hole.due(now) && !hole.isQueued(responses, now))
                .forEach(overdue::add);
        boolean many = overdue.size() > Limits.PULL_RANGES;
        for (int from = 0; from < overdue.size(); ) {
            int end = from + 1;
            while (many && end < overdue.size() && near(overdue.get(end - 1), overdue.get(end))) {
                end++;
            }
            List<Hole> together = overdue.subList(from, end);
            if (!request.test(span(together))) {
                return;
            }
            together.forEach(hole -> hole.askAgain(now));
            from = end;
        }
    }

    /**
     * Requests the holes that are due, within the limits.
     *
     * @param now the current time
     * @param held the reorder buffer. Filling a hole before its last run releases messages, and so needs no capacity
     * @param request sends a request; returns false if the budget is exhausted
     */
    void ask(long now, ReorderBuffer held, Predicate<Range> request) {
        if (askedMessages > Limits.PULL_MESSAGES / 2) {
            return;
        }
        while (asked.size() < Limits.PULL_RANGES && askedMessages < Limits.PULL_MESSAGES) {
            List<Hole> turn = turn(now, held);
            if (turn.isEmpty() || !request.test(span(turn))) {
                return;
            }
            turn.forEach(part -> askFirst(part, now));
        }
    }

    /** Returns the content of the next request: the lowest hole or part of it and, if there are many, those nearby. */
    private List<Hole> turn(long now, ReorderBuffer held) {
        List<Hole> turn = new ArrayList<>();
        boolean many = unasked.size() > Limits.PULL_RANGES;
        long left = Limits.PULL_MESSAGES - askedMessages;
        long capacity = held.capacity() - askedMessages;
        for (Hole hole : unasked.values()) {
            boolean joins = turn.isEmpty() || (many && near(turn.get(turn.size() - 1), hole));
            long max = hole.from() < held.last() ? left : Math.min(left, capacity);
            if (max <= 0 || !joins || !hole.due(now, hole.from() < held.first())) {
                break;
            }
            Hole part = hole.part(hole.from(), Math.min(hole.to(), hole.from() + max - 1));
            turn.add(part);
            left -= part.count();
        }
        return turn;
    }

    private static boolean near(Hole hole, Hole next) {
        return next.from() - hole.to() <= Limits.PULL_OVERLAP + 1;
    }

    private static Range span(List<Hole> holes) {
        return new Range(holes.get(0).from(), holes.get(holes.size() - 1).to());
    }

    private void askFirst(Hole part, long now) {
        Hole hole = Objects.requireNonNull(unasked.remove(part.from()));
        Hole request = hole.part(part.from(), part.to());
        request.ask(now, pacer.retryNanos());
        put(request);
        if (part.to() < hole.to()) {
            put(hole.part(part.to() + 1, hole.to()));
        }
    }

    private void put(Hole hole) {
        if (hole.asked()) {
            asked.put(hole.from(), hole);
            askedMessages += hole.count();
        } else {
            Hole below = takeUnasked(hole.from() - 1);
            Hole whole = below == null ? hole : below.with(hole);
            Hole above = takeUnasked(hole.to() + 1);
            whole = above == null ? whole : whole.with(above);
            unasked.put(whole.from(), whole);
        }
    }

    private @Nullable Hole takeUnasked(long sequence) {
        Hole hole = overlapping(unasked, sequence, sequence);
        return hole == null ? null : unasked.remove(hole.from());
    }

    private void drop(Hole hole) {
        if (hole.asked()) {
            asked.remove(hole.from());
            askedMessages -= hole.count();
        } else {
            unasked.remove(hole.from());
        }
    }
}
