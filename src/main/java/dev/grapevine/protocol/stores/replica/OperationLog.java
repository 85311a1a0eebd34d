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
 * An in-memory cache of a store's recent operations, used for incremental repair. It is bounded by the
 * {@link LogBudget} of all stores, and evicts in the order of application. Operations learned only through a state
 * transfer leave gaps, and a peer that needs them receives a state transfer too.
 */
public final class OperationLog {

    /**
     * An operation's timestamp is later than those of its origin's earlier operations and of everything that it
     * supersedes. In this order, a receiver has to buffer an operation only if a clock was wrong.
     */
    private static final Comparator<Operation> CAUSAL =
            Comparator.comparing(Operation::stamp).thenComparing(Operation::dot);

    /** Overhead per operation in addition to its key and value: its object, its arrays and its slots in the log. */
    private static final int OPERATION_BYTES = 96;

    /** Memory per superseded dot. */
    private static final int DOT_BYTES = 28;

    private final TreeMap<Origin, OriginLog> origins = new TreeMap<>();
    private final ArrayDeque<Operation> byAge = new ArrayDeque<>();
    private final LogBudget budget;
    private long bytes;

    OperationLog(LogBudget budget) {
        this.budget = budget;
    }

    /** Returns the memory in use. */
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

    /** Evicts the oldest operations, at least one, and returns the bytes freed. */
    long evict(long atLeast) {
        long before = bytes;
        do {
            remove(byAge.remove());
        } while (before - bytes < atLeast && !byAge.isEmpty());
        return before - bytes;
    }

    private void remove(Operation operation) {
        Dot dot = operation.dot();
        OriginLog held = Objects.requireNonNull(origins.get(dot.origin()));
        bytes -= bytesOf(operation) + held.remove(dot.counter());
        if (held.isEmpty()) {
            origins.remove(dot.origin());
        }
    }

    /** Returns whether the log contains every dot of the ranges. */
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

    /** Returns operations of the ranges in causal order, up to a byte limit but at least one if there is any. */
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
