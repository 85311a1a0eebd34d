package dev.grapevine.wire;

import dev.grapevine.protocol.frame.ClockFrame;
import org.jspecify.annotations.NullMarked;

/** Encodes and decodes the {@link ClockFrame}s. */
@NullMarked
final class ClockWire {

    private ClockWire() {}

    static void write(WireWriter out, ClockFrame frame) {
        if (frame instanceof ClockFrame.Query query) {
            int body = out.open(FrameType.CLOCK_QUERY);
            out.writeLong(query.sentAt());
            out.writeLong(query.systemMillis());
            out.close(body);
        } else if (frame instanceof ClockFrame.Answer answer) {
            int body = out.open(FrameType.CLOCK_ANSWER);
            out.writeLong(answer.sentAt());
            out.writeLong(answer.systemMillis());
            out.writeLong(answer.timeMillis());
            out.writeBoolean(answer.isEstablished());
            out.close(body);
        }
    }

    static ClockFrame readQuery(WireReader in) {
        return new ClockFrame.Query(in.readLong("sent at"), in.readLong("system clock"));
    }

    static ClockFrame readAnswer(WireReader in) {
        return new ClockFrame.Answer(
                in.readLong("sent at"),
                in.readLong("system clock"),
                in.readLong("time"),
                in.readBoolean("established"));
    }
}
