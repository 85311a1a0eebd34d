package dev.grapevine.wire;

import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.TimeMark;
import java.util.List;

/** Encodes and decodes the frames with which a replay learns what a publisher retains. */
final class HistoryWire {

    /** A block with a name of one character and three numbers. */
    private static final int MIN_STREAM_BYTES = 3 + 2 + 3;

    private static final int MIN_MARK_BYTES = 2;

    private HistoryWire() {}

    static void write(WireWriter out, HistoryQuery query) {
        int body = out.open(FrameType.HISTORY_QUERY);
        out.writeVarint(query.number(), "number");
        ValueWire.writeName(out, query.topic());
        out.writeVarint(query.page(), "page");
        out.writeVarint(query.from(), "from");
        out.close(body);
    }

    static HistoryQuery readQuery(WireReader in) {
        return new HistoryQuery(
                in.readVarint("number"), ValueWire.readName(in), in.readVarint("page"), in.readVarint("from"));
    }

    static void write(WireWriter out, History history) {
        int body = out.open(FrameType.HISTORY);
        out.writeVarint(history.number(), "number");
        out.writeLong(history.nanos());
        out.writeCount(history.streams().size(), DisseminationFrame.MAX_STREAMS, "streams");
        for (StreamHistory stream : history.streams()) {
            int block = out.open();
            ValueWire.writeName(out, stream.topic());
            out.writeVarint(stream.retained(), "retained");
            out.writeVarint(stream.last(), "last");
            out.writeCount(stream.times().size(), StreamHistory.MAX_TIMES, "times");
            for (TimeMark mark : stream.times()) {
                out.writeVarint(mark.last(), "sequence");
                out.writeVarint(mark.ageMicros(), "age");
            }
            out.close(block);
        }
        out.writeVarint(history.nextPage(), "next page");
        out.close(body);
    }

    static History readHistory(WireReader in) {
        long number = in.readVarint("number");
        long nanos = in.readLong("clock");
        StreamHistory[] streams =
                new StreamHistory[in.readCount(DisseminationFrame.MAX_STREAMS, MIN_STREAM_BYTES, "streams")];
        for (int i = 0; i < streams.length; i++) {
            int block = in.open("stream");
            streams[i] = new StreamHistory(
                    ValueWire.readName(in), in.readVarint("retained"), in.readVarint("last"), readTimes(in));
            in.close(block);
        }
        return new History(number, nanos, ValueWire.listOf(streams), in.readVarint("next page"));
    }

    private static List<TimeMark> readTimes(WireReader in) {
        TimeMark[] times = new TimeMark[in.readCount(StreamHistory.MAX_TIMES, MIN_MARK_BYTES, "times")];
        for (int i = 0; i < times.length; i++) {
            times[i] = new TimeMark(in.readVarint("sequence"), in.readVarint("age"));
        }
        return ValueWire.listOf(times);
    }
}
