package dev.grapevine.wire;

import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.PrunedOrigins;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes a causal context. Each origin appears once, with its contiguous run of dots and the ranges beyond
 * it. A range is written as its distance from the previous one and its length, each minus its minimum value, so every
 * encodable list of ranges is sorted and non-adjacent.
 */
final class ContextWire {

    /** An origin, its run and the number of its ranges. */
    private static final int MIN_BYTES = ValueWire.MIN_ORIGIN_BYTES + 2;

    private static final int MIN_RANGE_BYTES = 2;

    private ContextWire() {}

    static void write(WireWriter out, CausalContext context) {
        TreeMap<Origin, List<DotRange>> ranges = new TreeMap<>();
        VersionVector runs = context.runs();
        runs.counters().keySet().forEach(origin -> ranges.put(origin, List.of()));
        int at = 0;
        List<DotRange> cloud = context.cloud();
        while (at < cloud.size()) {
            Origin origin = cloud.get(at).origin();
            int from = at;
            while (at < cloud.size() && cloud.get(at).origin().equals(origin)) {
                at++;
            }
            ranges.put(origin, cloud.subList(from, at));
        }
        out.writeCount(ranges.size(), AntiEntropyFrame.MAX_ORIGINS, "origins");
        ranges.forEach((origin, ahead) -> write(out, origin, runs.get(origin), ahead));
    }

    private static void write(WireWriter out, Origin origin, long run, List<DotRange> ahead) {
        ValueWire.writeOrigin(out, origin);
        out.writeVarint(run, "run");
        writeRanges(out, run, ahead);
    }

    static void writeRanges(WireWriter out, long run, List<DotRange> ahead) {
        out.writeCount(ahead.size(), AntiEntropyFrame.MAX_RANGES, "ranges");
        long last = run;
        for (DotRange range : ahead) {
            out.writeVarint(range.from() - last - 2, "gap");
            out.writeVarint(range.size() - 1, "range");
            last = range.to();
        }
    }

    static CausalContext read(WireReader in) {
        int count = in.readCount(AntiEntropyFrame.MAX_ORIGINS, MIN_BYTES, "origins");
        TreeMap<Origin, Long> runs = new TreeMap<>();
        List<DotRange> cloud = new ArrayList<>();
        Origin before = null;
        for (int i = 0; i < count; i++) {
            Origin origin = readOriginAfter(before, in);
            long run = in.readVarint("run");
            if (run > 0) {
                runs.put(origin, run);
            }
            readRanges(in, origin, run, cloud);
            before = origin;
        }
        return count == 0 ? CausalContext.EMPTY : new CausalContext(VersionVector.of(runs), cloud);
    }

    /** Writes the summary of pruned origins at the end of a body. */
    static void writeForgotten(WireWriter out, CausalContext context) {
        if (!context.forgotten().equals(PrunedOrigins.NOTHING)) {
            write(out, context.forgotten());
        }
    }

    static void write(WireWriter out, PrunedOrigins forgotten) {
        out.writeVarint(forgotten.floor(), "floor");
        out.writeLong(forgotten.sum());
        out.writeCount(forgotten.spared().size(), AntiEntropyFrame.MAX_ORIGINS, "spared origins");
        forgotten.spared().forEach(origin -> ValueWire.writeOrigin(out, origin));
    }

    /** Returns the context with the summary of pruned origins, if one follows. */
    static CausalContext readForgotten(WireReader in, CausalContext context) {
        if (in.remaining() == 0) {
            return context;
        }
        long floor = in.readVarint("floor");
        long sum = in.readLong("hash of the pruned origins");
        Origin[] spared =
                new Origin[in.readCount(AntiEntropyFrame.MAX_ORIGINS, ValueWire.MIN_ORIGIN_BYTES, "spared origins")];
        for (int i = 0; i < spared.length; i++) {
            spared[i] = in.readOrigin();
        }
        return new CausalContext(
                context.runs(), context.cloud(), new PrunedOrigins(floor, sum, ValueWire.listOf(spared)));
    }

    static Origin readOriginAfter(@Nullable Origin before, WireReader in) {
        Origin origin = in.readOrigin();
        if (before != null && before.compareTo(origin) >= 0) {
            throw new MalformedFrameException("origins: " + origin + " is out of order after " + before);
        }
        return origin;
    }

    static void readRanges(WireReader in, Origin origin, long run, List<DotRange> to) {
        int count = in.readCount(AntiEntropyFrame.MAX_RANGES - to.size(), MIN_RANGE_BYTES, "ranges");
        if (run == 0 && count == 0) {
            throw new MalformedFrameException("origins: " + origin + " has no dots");
        }
        long last = run;
        for (int i = 0; i < count; i++) {
            long from = last + 2 + in.readVarint("gap");
            long end = from + in.readVarint("range");
            // Both operands are below 2^63, so an overflow is negative.
            if (from < last || end < from) {
                throw new MalformedFrameException("ranges: dot counter overflow");
            }
            to.add(new DotRange(origin, from, end));
            last = end;
        }
    }
}
