package dev.grapevine.wire;

import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.EpidemicFrame.Answer;
import dev.grapevine.protocol.frame.EpidemicFrame.Name;
import dev.grapevine.protocol.frame.EpidemicFrame.Offer;
import dev.grapevine.protocol.frame.EpidemicFrame.Rumor;
import dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate;
import dev.grapevine.protocol.frame.EpidemicFrame.Verdict;
import dev.grapevine.protocol.frame.EpidemicFrame.Verdicts;
import java.util.List;

/** Encodes and decodes the bodies of rumor-mongering frames. */
final class EpidemicWire {

    /** A block with a one-character name, a count and an operation. */
    private static final int MIN_TOLD_BYTES = 3 + 2 + 1 + AntiEntropyWire.MIN_OPERATION_BYTES;

    /** A block with a one-character name, a dot, a flag and a count. */
    private static final int MIN_VERDICT_BYTES = 3 + 2 + ValueWire.MIN_DOT_BYTES + 1 + 1;

    private static final List<TreeUpdate.Kind> KINDS = List.of(TreeUpdate.Kind.values());

    private EpidemicWire() {}

    static void write(WireWriter out, EpidemicFrame frame) {
        if (frame instanceof Offer offer) {
            int body = out.open(FrameType.OFFER);
            out.writeBoolean(offer.asks());
            out.writeBoolean(offer.judges());
            writeRumors(out, offer.rumors());
            out.close(body);
        } else if (frame instanceof Answer answer) {
            int body = out.open(FrameType.ANSWER);
            out.writeBoolean(answer.judges());
            writeRumors(out, answer.rumors());
            writeVerdicts(out, answer.verdicts());
            out.close(body);
        } else if (frame instanceof Verdicts verdicts) {
            int body = out.open(FrameType.VERDICTS);
            writeVerdicts(out, verdicts.verdicts());
            out.close(body);
        } else if (frame instanceof TreeUpdate update) {
            int body = out.open(FrameType.TREE_UPDATE);
            out.writeByte(KINDS.indexOf(update.kind()));
            out.writeCount(update.positions().size(), TreeUpdate.MAX_POSITIONS, "positions");
            for (TreeUpdate.Position position : update.positions()) {
                ValueWire.writeOrigin(out, position.writer());
                out.writeVarint(position.sequence(), "sequence");
            }
            out.close(body);
        }
    }

    static TreeUpdate readTreeUpdate(WireReader in) {
        TreeUpdate.Kind kind = KINDS.get(in.readInt(KINDS.size() - 1, "kind"));
        TreeUpdate.Position[] positions =
                new TreeUpdate.Position[in.readCount(TreeUpdate.MAX_POSITIONS, ValueWire.MIN_DOT_BYTES, "positions")];
        for (int i = 0; i < positions.length; i++) {
            positions[i] = new TreeUpdate.Position(in.readOrigin(), in.readVarint("sequence"));
        }
        return new TreeUpdate(kind, ValueWire.listOf(positions));
    }

    static Offer readOffer(WireReader in) {
        boolean asks = in.readBoolean("asks");
        boolean judges = in.readBoolean("judges");
        return new Offer(readRumors(in), asks, judges);
    }

    static Answer readAnswer(WireReader in) {
        boolean judges = in.readBoolean("judges");
        List<Rumor> rumors = readRumors(in);
        return new Answer(rumors, readVerdictList(in), judges);
    }

    static Verdicts readVerdicts(WireReader in) {
        return new Verdicts(readVerdictList(in));
    }

    private static void writeRumors(WireWriter out, List<Rumor> rumors) {
        out.writeCount(rumors.size(), EpidemicFrame.MAX_RUMORS, "rumors");
        for (Rumor told : rumors) {
            int block = out.open();
            ValueWire.writeName(out, told.store());
            out.writeCount(told.count(), EpidemicFrame.MAX_COUNT, "count");
            AntiEntropyWire.writeOperation(out, told.operation());
            out.close(block);
        }
    }

    private static List<Rumor> readRumors(WireReader in) {
        Rumor[] rumors = new Rumor[in.readCount(EpidemicFrame.MAX_RUMORS, MIN_TOLD_BYTES, "rumors")];
        for (int i = 0; i < rumors.length; i++) {
            int block = in.open("rumor");
            String store = ValueWire.readName(in);
            int count = in.readInt(EpidemicFrame.MAX_COUNT, "count");
            rumors[i] = new Rumor(store, AntiEntropyWire.readOperation(in), count);
            in.close(block);
        }
        return ValueWire.listOf(rumors);
    }

    private static void writeVerdicts(WireWriter out, List<Verdict> verdicts) {
        out.writeCount(verdicts.size(), EpidemicFrame.MAX_RUMORS, "verdicts");
        for (Verdict verdict : verdicts) {
            int block = out.open();
            ValueWire.writeName(out, verdict.name().store());
            ValueWire.writeDot(out, verdict.name().dot());
            out.writeBoolean(verdict.useful());
            out.writeCount(verdict.count(), EpidemicFrame.MAX_COUNT, "count");
            out.close(block);
        }
    }

    private static List<Verdict> readVerdictList(WireReader in) {
        Verdict[] verdicts = new Verdict[in.readCount(EpidemicFrame.MAX_RUMORS, MIN_VERDICT_BYTES, "verdicts")];
        for (int i = 0; i < verdicts.length; i++) {
            int block = in.open("verdict");
            Name name = new Name(ValueWire.readName(in), ValueWire.readDot(in));
            boolean useful = in.readBoolean("useful");
            verdicts[i] = new Verdict(name, useful, in.readInt(EpidemicFrame.MAX_COUNT, "count"));
            in.close(block);
        }
        return ValueWire.listOf(verdicts);
    }
}
