package dev.grapevine.wire;

import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.SettledDots;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.frame.ContextFrame.Compressed;
import dev.grapevine.protocol.frame.ContextFrame.Prefix;
import dev.grapevine.protocol.frame.ContextFrame.SettledAnswer;
import dev.grapevine.protocol.frame.ContextFrame.SettledQuery;
import dev.grapevine.protocol.frame.ContextFrame.Suffix;
import dev.grapevine.protocol.frame.ContextFrame.Wanted;
import dev.grapevine.protocol.frame.Frame;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the frames that name, request and carry the settled parts of causal contexts. */
final class SettledWire {

    private SettledWire() {}

    /** Writes a frame; {@code nested} writes the frame within a compressed one. */
    static void write(WireWriter out, ContextFrame frame, Consumer<Frame> nested) {
        if (frame instanceof Compressed compressed) {
            int body = out.open(FrameType.COMPRESSED);
            out.writeCount(compressed.hashes().size(), AntiEntropyFrame.MAX_ENTRIES, "hashes");
            compressed.hashes().forEach(out::writeLong);
            nested.accept(compressed.frame());
            out.close(body);
        } else if (frame instanceof SettledQuery query) {
            int body = out.open(FrameType.SETTLED_QUERY);
            out.writeCount(query.wanted().size(), ContextFrame.MAX_WANTED, "parts");
            query.wanted().forEach(wanted -> writeWanted(out, wanted));
            out.close(body);
        } else if (frame instanceof SettledAnswer answer) {
            int body = out.open(FrameType.SETTLED_ANSWER);
            List<Origin> table = answer.origins().stream().sorted().toList();
            out.writeCount(table.size(), AntiEntropyFrame.MAX_ORIGINS, "origins");
            table.forEach(origin -> ValueWire.writeOrigin(out, origin));
            out.writeCount(answer.suffixes().size(), ContextFrame.MAX_WANTED, "parts");
            answer.suffixes().forEach(suffix -> writeSuffix(out, suffix, table));
            out.close(body);
        }
    }

    private static void writeWanted(WireWriter out, Wanted wanted) {
        ValueWire.writeName(out, wanted.store());
        out.writeLong(wanted.hash());
        out.writeCount(wanted.known().size(), ContextFrame.MAX_PREFIXES, "prefixes");
        for (Prefix prefix : wanted.known()) {
            out.writeVarint(prefix.beforeEpoch(), "epoch");
            out.writeLong(prefix.hash());
        }
    }

    private static void writeSuffix(WireWriter out, Suffix suffix, List<Origin> table) {
        SettledDots dots = suffix.dots();
        out.writeLong(suffix.hash());
        out.writeVarint(suffix.fromEpoch(), "epoch");
        out.writeVarint(dots.size(), "origins");
        int next = 0;
        for (int i = 0; i < dots.size(); i++) {
            int skipped = 0;
            while (!table.get(next++).equals(dots.origin(i))) {
                skipped++;
            }
            List<DotRange> cloud = dots.cloud(i);
            out.writeVarint(2L * skipped + (cloud.isEmpty() ? 0 : 1), "position");
            out.writeVarint(dots.run(i), "run");
            if (!cloud.isEmpty()) {
                ContextWire.writeRanges(out, dots.run(i), cloud);
            }
        }
    }

    /** Returns null, as for an unknown type, unless the nested frame is a plain store frame. */
    static @Nullable Compressed readCompressed(WireReader in) {
        Long[] hashes = new Long[in.readCount(AntiEntropyFrame.MAX_ENTRIES, Long.BYTES, "hashes")];
        for (int i = 0; i < hashes.length; i++) {
            hashes[i] = in.readLong("hash");
        }
        int type = in.readByte("frame type");
        int inner = in.open("frame");
        boolean isStoreFrame = type >= FrameType.OPERATIONS && type <= FrameType.APPLIED_RECOVERING;
        Frame frame = isStoreFrame ? FrameCodec.readBody(type, in) : null;
        in.close(inner);
        return frame instanceof AntiEntropyFrame nested ? new Compressed(ValueWire.listOf(hashes), nested) : null;
    }

    static SettledQuery readQuery(WireReader in) {
        Wanted[] wanted = new Wanted[in.readCount(ContextFrame.MAX_WANTED, Long.BYTES, "parts")];
        for (int i = 0; i < wanted.length; i++) {
            String store = ValueWire.readName(in);
            long hash = in.readLong("hash");
            Prefix[] known = new Prefix[in.readCount(ContextFrame.MAX_PREFIXES, Long.BYTES, "prefixes")];
            for (int k = 0; k < known.length; k++) {
                known[k] = new Prefix(in.readVarint("epoch"), in.readLong("hash"));
            }
            wanted[i] = new Wanted(store, hash, ValueWire.listOf(known));
        }
        return new SettledQuery(ValueWire.listOf(wanted));
    }

    static SettledAnswer readAnswer(WireReader in) {
        Origin[] table = new Origin[in.readCount(AntiEntropyFrame.MAX_ORIGINS, ValueWire.MIN_ORIGIN_BYTES, "origins")];
        for (int i = 0; i < table.length; i++) {
            table[i] = ContextWire.readOriginAfter(i == 0 ? null : table[i - 1], in);
        }
        Suffix[] suffixes = new Suffix[in.readCount(ContextFrame.MAX_WANTED, Long.BYTES, "parts")];
        for (int i = 0; i < suffixes.length; i++) {
            suffixes[i] = new Suffix(in.readLong("hash"), in.readVarint("epoch"), readDots(in, table));
        }
        return new SettledAnswer(ValueWire.listOf(suffixes));
    }

    private static SettledDots readDots(WireReader in, Origin[] table) {
        int count = in.readCount(table.length, 2, "origins");
        SettledDots.Builder dots = new SettledDots.Builder(count);
        List<DotRange> cloud = new ArrayList<>();
        int next = 0;
        for (int i = 0; i < count; i++) {
            int position = in.readInt(2 * (table.length - next) - 1, "position");
            next += position / 2;
            Origin origin = table[next++];
            long run = in.readVarint("run");
            int before = cloud.size();
            if (position % 2 == 1 || run == 0) {
                ContextWire.readRanges(in, origin, run, cloud);
            }
            dots.add(origin, run, before == cloud.size() ? List.of() : cloud.subList(before, cloud.size()));
        }
        return dots.build();
    }
}
