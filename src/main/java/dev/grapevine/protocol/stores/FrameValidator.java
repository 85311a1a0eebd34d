package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.SettledDots;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cursor;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Entry;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Inventory;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Span;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Validates anti-entropy frames. All checks run before anything is applied, so a frame is accepted or rejected as a
 * whole. The exception is forged operations, which bear this member's origin but were never issued by it. They are
 * dropped individually, because a correct peer may have received them from a dishonest one.
 *
 * <p>Only the impersonated writer can notice a forgery. If a forged operation takes the dot of a later real one, the
 * other members miss the real one until its writer restarts.
 */
public final class FrameValidator {

    /** Far above any real counter, and far below the range where counter arithmetic could overflow. */
    static final long MAX_COUNTER = 1L << 48;

    private FrameValidator() {}

    /** Returns why a frame of operations is invalid, or null if it is valid. */
    public static @Nullable String problem(Operations frame) {
        if (frame.operations().size() > AntiEntropyFrame.MAX_ENTRIES) {
            return "operation count out of range: " + frame.operations().size();
        }
        for (Operation operation : frame.operations()) {
            if (!isPossible(operation.dot())
                    || !isPossible(operation.stamp())
                    || operation.superseded().size() > AntiEntropyFrame.MAX_DOTS
                    || !arePossible(operation.superseded())
                    || operation.superseded().contains(operation.dot())) {
                return "invalid operation " + operation.dot() + " at " + operation.stamp() + " superseding "
                        + operation.superseded().size() + " dots";
            }
        }
        return null;
    }

    /** Returns why a causal context is invalid, or null if it is valid. */
    public static @Nullable String problem(CausalContext context) {
        int origins = context.activeRuns().counters().size() + context.settled().size();
        if (origins + context.forgotten().spared().size() > AntiEntropyFrame.MAX_ORIGINS
                || context.cloudRanges() > AntiEntropyFrame.MAX_RANGES) {
            return "causal context too large: " + origins + " origins and " + context.cloudRanges() + " ranges";
        }
        if (!context.settled().isEmpty()
                && (context.activeRuns().counters().keySet().stream().anyMatch(context::isSettled)
                        || context.activeCloud().stream().map(DotRange::origin).anyMatch(context::isSettled)
                        || context.forgotten().spared().stream().anyMatch(context::isSettled))) {
            return "causal context lists an origin twice";
        }
        for (long counter : context.activeRuns().counters().values()) {
            if (counter <= 0 || counter > MAX_COUNTER) {
                return "version vector counter out of range: " + counter;
            }
        }
        for (DotRange range : context.activeCloud()) {
            if (range.from() <= 0 || range.from() > range.to() || range.to() > MAX_COUNTER) {
                return "invalid dot range from " + range.from() + " to " + range.to();
            }
        }
        return null;
    }

    /** Returns why a fetched settled part is invalid, or null if it is valid. Contexts that name it rely on this check. */
    static @Nullable String problem(SettledDots dots) {
        for (int i = 0; i < dots.size(); i++) {
            List<DotRange> cloud = dots.cloud(i);
            long last =
                    cloud.isEmpty() ? dots.run(i) : cloud.get(cloud.size() - 1).to();
            if (last > MAX_COUNTER) {
                return "dot counter out of range: " + last;
            }
        }
        return null;
    }

    /** Returns why an inventory page is invalid, or null if it is valid. */
    static @Nullable String problem(Inventory page) {
        for (Inventory.Item item : page.items()) {
            String problem = problem(item.context());
            if (problem != null) {
                return problem;
            }
        }
        String next = page.next();
        return next != null && next.compareTo(page.store()) <= 0 ? "inventory page does not advance the cursor" : null;
    }

    /** Returns why a state chunk is invalid, or null if it is valid. */
    static @Nullable String problem(StateChunk chunk) {
        if (chunk.entries().size() > AntiEntropyFrame.MAX_ENTRIES) {
            return "too many entries in a state chunk: " + chunk.entries().size();
        }
        String inContext = problem(chunk.context());
        return inContext != null ? inContext : problemOfEntries(chunk);
    }

    /** Returns why a range query is invalid, or null if it is valid. */
    static @Nullable String problem(RangeQuery query) {
        long size = 0;
        for (Span span : query.spans()) {
            if (span.from() < 0 || span.size() < 1) {
                return "invalid range of " + span.size() + " entries from index " + span.from();
            }
            size += span.size();
        }
        boolean first = query.number() == 0;
        boolean tooMuch =
                query.entries() ? size > RangeFrame.MAX_WANTED : query.spans().size() > RangeFrame.MAX_CUTS;
        return query.number() < 0 || tooMuch || first != query.spans().isEmpty() || (first && query.entries())
                ? "invalid range query " + query.number() + " for "
                        + query.spans().size() + " ranges of " + size + " entries"
                : null;
    }

    private static @Nullable String problemOfEntries(StateChunk chunk) {
        DotSet context = DotSet.of(chunk.context());
        Entry last = null;
        for (Entry entry : chunk.entries()) {
            boolean rises = last == null ? isFrom(chunk.from(), entry) : compare(last, entry.key(), entry.dot()) < 0;
            if (!rises || !isPossible(entry.stamp()) || !context.contains(entry.dot())) {
                return "invalid or out-of-order entry " + entry.dot() + " at " + entry.stamp();
            }
            last = entry;
        }
        Cursor to = chunk.to();
        boolean ends = to == null || (last != null && compare(last, to.key(), to.dot()) < 0);
        return ends ? null : "state chunk is empty or ends before its last entry";
    }

    private static boolean isFrom(@Nullable Cursor from, Entry entry) {
        return from == null || compare(entry, from.key(), from.dot()) >= 0;
    }

    /** Compares an entry with a position, first by key and then by dot. */
    private static int compare(Entry entry, Bytes key, Dot dot) {
        int byKey = entry.key().compareTo(key);
        return byKey != 0 ? byKey : entry.dot().compareTo(dot);
    }

    private static boolean arePossible(List<Dot> dots) {
        for (int i = 0; i < dots.size(); i++) { // hot path: avoids an iterator
            if (!isPossible(dots.get(i))) {
                return false;
            }
        }
        return true;
    }

    private static boolean isPossible(Dot dot) {
        return dot.counter() > 0 && dot.counter() <= MAX_COUNTER;
    }

    private static boolean isPossible(HybridTimestamp stamp) {
        return stamp.millis() >= 0 && stamp.counter() >= 0;
    }

    /** Returns whether a context contains a dot of this member that it never issued. */
    static boolean isForged(CausalContext context, Dot lastOwn) {
        return context.last(lastOwn.origin()) > lastOwn.counter();
    }

    /** Returns a context without the dots of this member that it never issued. */
    static CausalContext withoutForged(CausalContext context, Dot lastOwn) {
        if (!isForged(context, lastOwn)) {
            return context;
        }
        Origin self = lastOwn.origin();
        TreeMap<Origin, Long> runs = new TreeMap<>(context.runs().counters());
        runs.computeIfPresent(
                self, (origin, run) -> lastOwn.counter() == 0 ? null : Long.valueOf(Math.min(run, lastOwn.counter())));
        List<DotRange> cloud = new ArrayList<>();
        for (DotRange range : context.cloud()) {
            long to = range.origin().equals(self) ? Math.min(range.to(), lastOwn.counter()) : range.to();
            if (range.from() <= to) {
                cloud.add(new DotRange(range.origin(), range.from(), to));
            }
        }
        return new CausalContext(VersionVector.of(runs), cloud, context.forgotten());
    }

    /** Returns a chunk restricted to a smaller context and the entries that it covers. */
    static StateChunk within(StateChunk chunk, CausalContext context) {
        if (context.equals(chunk.context())) {
            return chunk;
        }
        DotSet covered = DotSet.of(context);
        List<Entry> entries = chunk.entries().stream()
                .filter(entry -> covered.contains(entry.dot()))
                .toList();
        return new StateChunk(chunk.store(), chunk.session(), chunk.from(), chunk.to(), entries, context);
    }

    /** Returns whether an operation has or supersedes a dot of this member that it never issued. */
    static boolean isForged(Operation operation, Dot lastOwn) {
        List<Dot> superseded = operation.superseded();
        for (int i = 0; i < superseded.size(); i++) { // hot path: avoids an iterator
            if (isForged(superseded.get(i), lastOwn)) {
                return true;
            }
        }
        return isForged(operation.dot(), lastOwn);
    }

    private static boolean isForged(Dot dot, Dot lastOwn) {
        return dot.origin().equals(lastOwn.origin()) && dot.counter() > lastOwn.counter();
    }
}
