package dev.grapevine.protocol.stores.replica;

import dev.grapevine.clock.Dot;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory cache of a store's recent operations, used for incremental repair. It is bounded by the
 * {@link LogBudget} of all stores, evicts in the order of application, and is trimmed once peers have its operations. Operations
 * learned only through a state transfer leave gaps, and a peer that needs them receives a state transfer too.
 */
public final class OperationLog {

    /**
     * An operation's timestamp is later than those of its origin's earlier operations and of everything that it
     * supersedes. In this order, a receiver has to buffer an operation only if a clock was wrong.
     */
    private static final Comparator<Operation> CAUSAL =
            Comparator.comparing(Operation::stamp).thenComparing(Operation::dot);

    /** The runs of each origin by their first counter. */
    private final TreeMap<Origin, NavigableMap<Long, OperationRun>> origins = new TreeMap<>();

    private final ArrayDeque<OperationRun> byAge = new ArrayDeque<>(1);
    private final LogBudget budget;

    /** The run that was written last, which the next operation of a frame continues. */
    private @Nullable OperationRun open;

    private long bytes;

    OperationLog(LogBudget budget) {
        this.budget = budget;
    }

    /** Returns the memory in use. */
    public long bytes() {
        return bytes;
    }

    void append(Operation operation) {
        Dot dot = operation.dot();
        OperationRun run = open != null && open.accepts(dot, budget.part()) ? open : runFor(dot);
        if (run == null) {
            return;
        }
        open = run;
        long before = run.bytes();
        run.add(operation);
        bytes += run.bytes() - before;
        budget.taken(run.bytes() - before);
    }

    /** Returns the run that accepts a dot, or null if the dot is logged: a pruned origin's operations can recur. */
    private @Nullable OperationRun runFor(Dot dot) {
        NavigableMap<Long, OperationRun> runs = origins.computeIfAbsent(dot.origin(), origin -> new TreeMap<>());
        Map.Entry<Long, OperationRun> previous = runs.floorEntry(dot.counter());
        if (previous != null && previous.getValue().last() >= dot.counter()) {
            return null;
        } else if (previous != null && previous.getValue().accepts(dot, budget.part())) {
            return previous.getValue();
        }
        OperationRun run = new OperationRun(dot);
        runs.put(dot.counter(), run);
        byAge.add(run);
        return run;
    }

    /** Evicts the oldest runs, at least one, and returns the bytes freed. */
    long evict(long atLeast) {
        long before = bytes;
        do {
            unlist(byAge.remove());
        } while (before - bytes < atLeast && !byAge.isEmpty());
        return before - bytes;
    }

    /** Returns whether this log takes at least {@code minBytes}, and all logs together take enough to matter. */
    public boolean isWorthTrimming(long minBytes) {
        return bytes >= minBytes && budget.isWorthTrimming();
    }

    /** Removes the runs that end within an earlier causal context of the store. */
    public void trim(DotSet earlier) {
        long before = bytes;
        for (int left = byAge.size(); left > 0; left--) {
            OperationRun run = byAge.remove();
            if (earlier.contains(new Dot(run.origin(), run.last()))) {
                unlist(run);
            } else {
                byAge.add(run);
            }
        }
        budget.taken(bytes - before);
    }

    private void unlist(OperationRun run) {
        NavigableMap<Long, OperationRun> runs = Objects.requireNonNull(origins.get(run.origin()));
        runs.remove(run.first());
        if (runs.isEmpty()) {
            origins.remove(run.origin());
        }
        bytes -= run.bytes();
        open = null;
    }

    /** Returns whether the log contains every dot of the ranges. */
    public boolean holds(List<DotRange> wanted) {
        return wanted.stream().allMatch(this::holds);
    }

    private boolean holds(DotRange range) {
        long next = range.from();
        for (OperationRun run : runsOf(range)) {
            if (run.first() > next) {
                return false;
            }
            next = Math.max(next, run.last() + 1);
        }
        return next > range.to();
    }

    /** Returns the runs that may overlap a range, in counter order. */
    private Collection<OperationRun> runsOf(DotRange range) {
        NavigableMap<Long, OperationRun> runs = origins.get(range.origin());
        if (runs == null) {
            return List.of();
        }
        long from = Objects.requireNonNullElse(runs.floorKey(range.from()), range.from());
        return runs.subMap(from, true, range.to(), true).values();
    }

    /** Returns operations of the ranges in causal order, up to a byte limit but at least one if there is any. */
    public List<Operation> take(List<DotRange> wanted, long maxTakenBytes) {
        PriorityQueue<Cursor> cursors = new PriorityQueue<>(Comparator.comparing(cursor -> cursor.head, CAUSAL));
        for (DotRange range : wanted) {
            Iterator<Operation> rest = runsOf(range).stream()
                    .flatMap(run -> run.within(range).stream())
                    .iterator();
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
