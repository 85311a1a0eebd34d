package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cut;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeEntries;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeSums;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Span;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOutline;

/** Encodes and decodes the bodies of the frames that compare two replicas by range hashes. */
final class RangeWire {

    private static final int MIN_SPAN_BYTES = 2;

    /** A prefix, a key count and the hashes. */
    private static final int MIN_CUT_BYTES = 3;

    private RangeWire() {}

    static void write(WireWriter out, RangeFrame frame) {
        int body = out.open(typeOf(frame));
        ValueWire.writeName(out, frame.store());
        out.writeLong(frame.session());
        if (frame instanceof RangeQuery query) {
            out.writeVarint(query.number(), "number");
            out.writeBoolean(query.entries());
            out.writeCount(query.spans().size(), RangeFrame.MAX_WANTED, "ranges");
            for (Span span : query.spans()) {
                out.writeVarint(span.from(), "index");
                out.writeVarint(span.size(), "size");
            }
        } else if (frame instanceof StateOutline outline) {
            out.writeVarint(outline.keys(), "keys");
            out.writeLong(outline.sum());
            writeCut(out, outline.cut());
            ContextWire.write(out, outline.context());
            ContextWire.writeForgotten(out, outline.context());
        } else if (frame instanceof RangeSums sums) {
            out.writeVarint(sums.number(), "number");
            out.writeCount(sums.cuts().size(), RangeFrame.MAX_CUTS, "ranges");
            sums.cuts().forEach(cut -> writeCut(out, cut));
        } else if (frame instanceof RangeEntries entries) {
            out.writeVarint(entries.number(), "number");
            AntiEntropyWire.writeEntries(out, entries.entries());
        }
        out.close(body);
    }

    private static int typeOf(RangeFrame frame) {
        if (frame instanceof RangeQuery) {
            return FrameType.RANGE_QUERY;
        } else if (frame instanceof StateOutline) {
            return FrameType.STATE_OUTLINE;
        }
        return frame instanceof RangeSums ? FrameType.RANGE_SUMS : FrameType.RANGE_ENTRIES;
    }

    private static void writeCut(WireWriter out, Cut cut) {
        out.writeBytes(cut.prefix());
        out.writeCount(cut.keys().size(), RangeFrame.MAX_PIECES, "keys");
        cut.keys().forEach(out::writeBytes);
        out.writeBytes(cut.sums());
    }

    private static Cut readCut(WireReader in) {
        Bytes prefix = in.readBytes("prefix");
        Bytes[] keys = new Bytes[in.readCount(RangeFrame.MAX_PIECES, 1, "keys")];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = in.readBytes("key");
        }
        return new Cut(prefix, ValueWire.listOf(keys), in.readBytes("sums"));
    }

    static RangeQuery readQuery(WireReader in) {
        String store = ValueWire.readName(in);
        long session = in.readLong("session");
        int number = in.readInt(Integer.MAX_VALUE, "number");
        boolean entries = in.readBoolean("entries");
        Span[] spans = new Span[in.readCount(RangeFrame.MAX_WANTED, MIN_SPAN_BYTES, "ranges")];
        for (int i = 0; i < spans.length; i++) {
            spans[i] = new Span(in.readInt(Integer.MAX_VALUE, "index"), in.readInt(Integer.MAX_VALUE, "size"));
        }
        return new RangeQuery(store, session, number, entries, ValueWire.listOf(spans));
    }

    static StateOutline readOutline(WireReader in) {
        String store = ValueWire.readName(in);
        long session = in.readLong("session");
        int keys = in.readInt(Integer.MAX_VALUE, "keys");
        long sum = in.readLong("sum");
        Cut cut = readCut(in);
        CausalContext context = ContextWire.readForgotten(in, ContextWire.read(in));
        return new StateOutline(store, session, keys, sum, context, cut);
    }

    static RangeSums readSums(WireReader in) {
        String store = ValueWire.readName(in);
        long session = in.readLong("session");
        int number = in.readInt(Integer.MAX_VALUE, "number");
        Cut[] cuts = new Cut[in.readCount(RangeFrame.MAX_CUTS, MIN_CUT_BYTES, "ranges")];
        for (int i = 0; i < cuts.length; i++) {
            cuts[i] = readCut(in);
        }
        return new RangeSums(store, session, number, ValueWire.listOf(cuts));
    }

    static RangeEntries readEntries(WireReader in) {
        String store = ValueWire.readName(in);
        long session = in.readLong("session");
        return new RangeEntries(
                store, session, in.readInt(Integer.MAX_VALUE, "number"), AntiEntropyWire.readEntries(in));
    }
}
