package dev.grapevine.wire;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.frame.OverlayFrame.Disconnect;
import dev.grapevine.protocol.frame.OverlayFrame.ForwardJoin;
import dev.grapevine.protocol.frame.OverlayFrame.Join;
import dev.grapevine.protocol.frame.OverlayFrame.Neighbour;
import dev.grapevine.protocol.frame.OverlayFrame.Shuffle;
import dev.grapevine.protocol.frame.OverlayFrame.ShuffleReply;
import dev.grapevine.protocol.frame.OverlayFrame.Vacancy;
import java.util.List;

/** Encodes and decodes the bodies of HyParView overlay frames. */
final class OverlayWire {

    private OverlayWire() {}

    static void write(WireWriter out, OverlayFrame frame) {
        if (frame instanceof Neighbour neighbour) {
            int body = out.open(FrameType.NEIGHBOUR);
            out.writeBoolean(neighbour.urgent());
            out.close(body);
        } else if (frame instanceof ForwardJoin walk) {
            writeForwardJoin(out, walk);
        } else if (frame instanceof Shuffle shuffle) {
            int body = out.open(FrameType.SHUFFLE);
            writeOrigins(out, shuffle.path(), OverlayFrame.MAX_STEPS, "path");
            out.writeVarint(shuffle.steps(), "steps");
            writeOrigins(out, shuffle.sample(), OverlayFrame.MAX_SAMPLE, "sample");
            out.close(body);
        } else if (frame instanceof ShuffleReply reply) {
            int body = out.open(FrameType.SHUFFLE_REPLY);
            writeOrigins(out, reply.path(), OverlayFrame.MAX_STEPS, "path");
            writeOrigins(out, reply.sample(), OverlayFrame.MAX_SAMPLE, "sample");
            out.close(body);
        } else if (frame instanceof Vacancy walk) {
            int body = out.open(FrameType.VACANCY);
            ValueWire.writeOrigin(out, walk.member());
            out.writeVarint(walk.steps(), "steps");
            out.close(body);
        } else if (frame instanceof OverlayFrame.Keep) {
            out.close(out.open(FrameType.KEEP));
        } else {
            out.close(out.open(bare(frame)));
        }
    }

    private static int bare(OverlayFrame frame) {
        return frame instanceof Join
                ? FrameType.JOIN
                : frame instanceof Disconnect ? FrameType.DISCONNECT : FrameType.RELEASE;
    }

    static Neighbour readNeighbour(WireReader in) {
        return new Neighbour(in.readBoolean("urgent"));
    }

    private static void writeForwardJoin(WireWriter out, ForwardJoin walk) {
        int body = out.open(FrameType.FORWARD_JOIN);
        ValueWire.writeOrigin(out, walk.newcomer());
        ValueWire.writeAddress(out, walk.address());
        out.writeVarint(walk.steps(), "steps");
        out.close(body);
    }

    static ForwardJoin readForwardJoin(WireReader in) {
        return new ForwardJoin(in.readOrigin(), ValueWire.readAddress(in), in.readInt(OverlayFrame.MAX_STEPS, "steps"));
    }

    static Vacancy readVacancy(WireReader in) {
        return new Vacancy(in.readOrigin(), in.readInt(OverlayFrame.VACANCY_STEPS, "steps"));
    }

    static Shuffle readShuffle(WireReader in) {
        List<Origin> path = readOrigins(in, OverlayFrame.MAX_STEPS, "path");
        int steps = in.readInt(OverlayFrame.MAX_STEPS, "steps");
        return new Shuffle(path, steps, readOrigins(in, OverlayFrame.MAX_SAMPLE, "sample"));
    }

    static ShuffleReply readShuffleReply(WireReader in) {
        List<Origin> path = readOrigins(in, OverlayFrame.MAX_STEPS, "path");
        return new ShuffleReply(path, readOrigins(in, OverlayFrame.MAX_SAMPLE, "sample"));
    }

    private static void writeOrigins(WireWriter out, List<Origin> origins, int max, String field) {
        out.writeCount(origins.size(), max, field);
        origins.forEach(origin -> ValueWire.writeOrigin(out, origin));
    }

    private static List<Origin> readOrigins(WireReader in, int max, String field) {
        Origin[] origins = new Origin[in.readCount(max, ValueWire.MIN_ORIGIN_BYTES, field)];
        for (int i = 0; i < origins.length; i++) {
            origins[i] = in.readOrigin();
        }
        return ValueWire.listOf(origins);
    }
}
