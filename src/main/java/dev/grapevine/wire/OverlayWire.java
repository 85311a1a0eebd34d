package dev.grapevine.wire;

import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.frame.OverlayFrame.Disconnect;
import dev.grapevine.protocol.frame.OverlayFrame.ForwardJoin;
import dev.grapevine.protocol.frame.OverlayFrame.Join;
import dev.grapevine.protocol.frame.OverlayFrame.Neighbour;
import dev.grapevine.protocol.frame.OverlayFrame.Vacancy;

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
}
