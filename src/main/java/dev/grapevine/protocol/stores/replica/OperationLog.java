package dev.grapevine.protocol.stores.replica;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * The operations that a store can still hand on one by one. Bounded by the memory that the logs of all stores take: those
 * applied first give way. It has holes where operations were learnt only as part of a state; what falls into a hole is handed on
 * as state again.
 */
public final class OperationLog {

    /**
     * An operation's stamp is later than those of its origin's earlier operations and of everything that it supersedes,
     * so in this order a receiver has to hold one back only where a clock was wrong.
     */
    private static final Comparator<Operation> CAUSAL =
            Comparator.comparing(Operation::stamp).thenComparing(Operation::dot);

    /** What an operation takes beside its key and value: its own object and arrays, and its places in the log. */
    private static final int OPERATION_BYTES = 96;

    /** What each superseded dot takes. */
    private static final int DOT_BYTES = 28;

    private final TreeMap<Origin, OriginLog> origins = new TreeMap<>();
    private final ArrayDeque<Operation> byAge = new ArrayDeque<>();
    private final LogBudget budget;
    private long bytes;

    OperationLog(LogBudget budget) {
        this.budget = budget;
    }

    /** How much memory it takes. */
    long bytes() {
        return bytes;
    }

    private static long bytesOf(Operation operation) {
        Bytes value = operation.value();
        return OPERATION_BYTES
                + operation.key().length()
                + (value == null ? 0 : value.length())
                + (long) DOT_BYTES * operation.superseded().size();
    }

    void append(Operation operation) {
        Dot dot = operation.dot();
        long more = bytesOf(operation)
                + origins.computeIfAbsent(dot.origin(), origin -> new OriginLog())
                        .add(operation);
        byAge.add(operation);
        bytes += more;
        budget.taken(more);
    }

    /** Forgets those applied first, at least one; gives the bytes that this frees. */
    long giveWay(long atLeast) {
        long before = bytes;
        do {
            forget(byAge.remove());
        } while (before - bytes < atLeast && !byAge.isEmpty());
        return before - bytes;
    }

    private void forget(Operation operation) {
        Dot dot = operation.dot();
        OriginLog held = Objects.requireNonNull(origins.get(dot.origin()));
        bytes -= bytesOf(operation) + held.remove(dot.counter());
        if (held.isEmpty()) {
            origins.remove(dot.origin());
        }
    }

    /** Whether every dot of the ranges is here. */
    public boolean holds(List<DotRange> wanted) {
        long count = 0;
        for (DotRange range : wanted) {
            count += range.size();
            if (count > byAge.size() || !holds(range)) {
                return false;
            }
        }
        return true;
    }

    private boolean holds(DotRange range) {
        OriginLog held = origins.get(range.origin());
        return held != null && held.within(range).count() == range.size();
    }

    /** Operations of the ranges in causal order, up to a number of bytes but at least one if there is any. */
    public List<Operation> take(List<DotRange> wanted, long maxTakenBytes) {
        PriorityQueue<Cursor> cursors = new PriorityQueue<>(Comparator.comparing(cursor -> cursor.head, CAUSAL));
        for (DotRange range : wanted) {
            OriginLog held = origins.getOrDefault(range.origin(), new OriginLog());
            Iterator<Operation> rest = held.within(range).iterator();
            if (rest.hasNext()) {
                cursors.add(new Cursor(rest.next(), rest));
            }
        }
        List<Operation> taken = new ArrayList<>();
        long takenBytes = 0;
        while (!cursors.isEmpty()
                && (taken.isEmpty() || takenBytes + cursors.element().head.size() <= maxTakenBytes)) {
            Cursor next = cursors.remove();
            taken.add(next.head);
            takenBytes += next.head.size();
            if (next.rest.hasNext()) {
                next.head = next.rest.next();
                cursors.add(next);
            }
        }
        return taken;
    }

    private static final class Cursor {
        private Operation head;
        private final Iterator<Operation> rest;

        Cursor(Operation head, Iterator<Operation> rest) {
            this.head = head;
            this.rest = rest;
        }
    }
}
