package dev.grapevine.wire;

import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import java.util.List;

/** Encodes and decodes the frames that mute and resume streams. */
final class InterestWire {

    /** Indexed by their codes. */
    private static final List<Interest.Kind> KINDS =
            List.of(Interest.Kind.MUTE, Interest.Kind.QUERY, Interest.Kind.RESUME, Interest.Kind.CAUGHT_UP);

    private InterestWire() {}

    static void write(WireWriter out, Interest interest) {
        int body = out.open(FrameType.INTEREST);
        ValueWire.writeName(out, interest.topic());
        out.writeVarint(KINDS.indexOf(interest.kind()), "kind");
        out.writeVarint(interest.number(), "number");
        out.writeLong(interest.since());
        out.close(body);
    }

    static Interest readInterest(WireReader in) {
        return new Interest(
                ValueWire.readName(in),
                KINDS.get(in.readInt(KINDS.size() - 1, "kind")),
                in.readVarint("number"),
                in.readLong("since"));
    }

    static void write(WireWriter out, StreamClock clock) {
        int body = out.open(FrameType.STREAM_CLOCK);
        ValueWire.writeName(out, clock.topic());
        out.writeLong(clock.nanos());
        out.close(body);
    }

    static StreamClock readClock(WireReader in) {
        return new StreamClock(ValueWire.readName(in), in.readLong("clock"));
    }

    static void write(WireWriter out, Resumed resumed) {
        int body = out.open(FrameType.RESUMED);
        ValueWire.writeName(out, resumed.topic());
        out.writeVarint(resumed.number(), "number");
        out.writeVarint(resumed.start(), "start");
        out.writeVarint(resumed.last(), "last");
        out.close(body);
    }

    static Resumed readResumed(WireReader in) {
        return new Resumed(
                ValueWire.readName(in), in.readVarint("number"), in.readVarint("start"), in.readVarint("last"));
    }
}
