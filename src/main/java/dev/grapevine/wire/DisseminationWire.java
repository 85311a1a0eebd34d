package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Graft;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Prune;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.DisseminationFrame.UnknownStream;
import dev.grapevine.protocol.frame.PathMetrics;
import java.util.List;

/** Encodes and decodes the bodies of topic frames. */
final class DisseminationWire {

    /** A block with an origin, an empty name and three numbers. */
    private static final int MIN_STREAM_BYTES = 3 + ValueWire.MIN_ORIGIN_BYTES + 2 + 3;

    private DisseminationWire() {}

    static void write(WireWriter out, DisseminationFrame frame) {
        if (frame instanceof Publications publications) {
            writePublications(out, publications);
        } else if (frame instanceof StreamDigest digest) {
            writeDigest(out, digest);
        } else if (frame instanceof StreamQuery query) {
            writeStream(out, FrameType.STREAM_QUERY, query.origin(), query.topic());
        } else if (frame instanceof UnknownStream unknown) {
            writeStream(out, FrameType.UNKNOWN_STREAM, unknown.origin(), unknown.topic());
        } else if (frame instanceof Pull pull) {
            writeRange(out, FrameType.PULL, pull.origin(), pull.topic(), pull.from(), pull.to());
        } else if (frame instanceof Unavailable gone) {
            writeRange(out, FrameType.UNAVAILABLE, gone.origin(), gone.topic(), gone.from(), gone.to());
        } else if (frame instanceof Graft graft) {
            writeOrigin(out, FrameType.GRAFT, graft.origin());
        } else if (frame instanceof Prune prune) {
            writeOrigin(out, FrameType.PRUNE, prune.origin());
        } else if (frame instanceof Credit credit) {
            writeCredit(out, credit);
        } else if (frame instanceof CreditRequest request) {
            int body = out.open(FrameType.CREDIT_REQUEST);
            ValueWire.writeName(out, request.topic());
            out.close(body);
        } else if (frame instanceof Interest interest) {
            InterestWire.write(out, interest);
        } else if (frame instanceof StreamClock clock) {
            InterestWire.write(out, clock);
        } else if (frame instanceof Resumed resumed) {
            InterestWire.write(out, resumed);
        } else if (frame instanceof HistoryQuery query) {
            HistoryWire.write(out, query);
        } else if (frame instanceof History history) {
            HistoryWire.write(out, history);
        } else {
            writeLarge(out, frame);
        }
    }

    private static void writeStream(WireWriter out, int type, Origin origin, String topic) {
        int body = out.open(type);
        writeStream(out, origin, topic);
        out.close(body);
    }

    private static void writeCredit(WireWriter out, Credit credit) {
        int body = out.open(FrameType.CREDIT);
        ValueWire.writeName(out, credit.topic());
        out.writeVarint(credit.received(), "received");
        out.writeVarint(credit.demand().window(), "window");
        out.writeVarint(credit.demand().leaseMillis(), "lease");
        out.writeBoolean(credit.demand().strict());
        out.close(body);
    }

    static Credit readCredit(WireReader in) {
        return new Credit(
                ValueWire.readName(in),
                in.readVarint("received"),
                new Demand(in.readVarint("window"), in.readVarint("lease"), in.readBoolean("strict")));
    }

    static CreditRequest readCreditRequest(WireReader in) {
        return new CreditRequest(ValueWire.readName(in));
    }

    private static void writeLarge(WireWriter out, DisseminationFrame frame) {
        if (frame instanceof Announcement announcement) {
            int body = out.open(FrameType.ANNOUNCEMENT);
            writeStream(out, announcement.origin(), announcement.topic());
            out.writeVarint(announcement.sequence(), "sequence");
            out.writeVarint(announcement.length(), "length");
            writeWay(out, announcement.way());
            HeaderWire.write(out, announcement.headers());
            out.close(body);
        } else if (frame instanceof ChunkRequest request) {
            int body = out.open(FrameType.CHUNK_REQUEST);
            writeStream(out, request.origin(), request.topic());
            out.writeVarint(request.sequence(), "sequence");
            out.writeVarint(request.offset(), "offset");
            out.writeVarint(request.length(), "length");
            out.close(body);
        } else if (frame instanceof Chunk chunk) {
            int body = out.open(FrameType.CHUNK);
            writeStream(out, chunk.origin(), chunk.topic());
            out.writeVarint(chunk.sequence(), "sequence");
            out.writeVarint(chunk.offset(), "offset");
            out.writeBytes(chunk.bytes());
            out.close(body);
        }
    }

    static Announcement readAnnouncement(WireReader in) {
        return new Announcement(
                in.readOrigin(),
                ValueWire.readName(in),
                in.readVarint("sequence"),
                in.readInt(Integer.MAX_VALUE, "length"),
                readWay(in),
                HeaderWire.read(in));
    }

    static ChunkRequest readChunkRequest(WireReader in) {
        return new ChunkRequest(
                in.readOrigin(),
                ValueWire.readName(in),
                in.readVarint("sequence"),
                in.readInt(Integer.MAX_VALUE, "offset"),
                in.readInt(Integer.MAX_VALUE, "length"));
    }

    static Chunk readChunk(WireReader in) {
        return new Chunk(
                in.readOrigin(),
                ValueWire.readName(in),
                in.readVarint("sequence"),
                in.readInt(Integer.MAX_VALUE, "offset"),
                in.readBytes("chunk"));
    }

    private static void writePublications(WireWriter out, Publications publications) {
        int body = out.open(FrameType.PUBLICATIONS);
        writeStream(out, publications.origin(), publications.topic());
        out.writeVarint(publications.first(), "first sequence");
        List<Bytes> payloads = publications.payloads();
        out.writeCount(payloads.size(), DisseminationFrame.MAX_PAYLOADS, "payloads");
        int content = out.open();
        boolean hasHeaders = false;
        for (int i = 0; i < payloads.size(); i++) {
            Bytes payload = payloads.get(i);
            out.writeBytes(payload);
            hasHeaders |= payload instanceof HeaderedBytes;
        }
        out.close(content);
        writeWay(out, publications.way());
        if (hasHeaders) {
            HeaderWire.writeAll(out, payloads);
        }
        out.close(body);
    }

    static Publications readPublications(WireReader in) {
        Origin origin = in.readOrigin();
        String topic = ValueWire.readName(in);
        long first = in.readVarint("first sequence");
        int count = in.readInt(DisseminationFrame.MAX_PAYLOADS, "payloads");
        int block = in.open("payloads");
        if (count == 0 || count > in.remaining()) {
            throw new MalformedFrameException("payloads: invalid count " + count + " for " + in.remaining() + " bytes");
        }
        Bytes content = in.readRest();
        in.close(block);
        PathMetrics way = readWay(in);
        return new Publications(origin, topic, first, HeaderWire.readAll(in, PayloadSlices.of(content, count)), way);
    }

    private static void writeDigest(WireWriter out, StreamDigest digest) {
        List<StreamState> streams = digest.streams();
        int body = out.open(FrameType.STREAM_DIGEST);
        out.writeCount(streams.size(), DisseminationFrame.MAX_STREAMS, "streams");
        for (StreamState stream : streams) {
            int block = out.open();
            writeStream(out, stream.origin(), stream.topic());
            out.writeVarint(stream.start(), "start");
            out.writeVarint(stream.retained(), "retained");
            out.writeVarint(stream.last(), "last");
            out.writeVarint(stream.begin(), "begin");
            writeWay(out, stream.way());
            out.close(block);
        }
        if (digest.uptimeMillis() > 0) {
            out.writeVarint(digest.uptimeMillis(), "uptime");
        }
        out.close(body);
    }

    static StreamDigest readDigest(WireReader in) {
        StreamState[] streams =
                new StreamState[in.readCount(DisseminationFrame.MAX_STREAMS, MIN_STREAM_BYTES, "streams")];
        for (int i = 0; i < streams.length; i++) {
            int block = in.open("stream");
            streams[i] = readState(in);
            in.close(block);
        }
        return new StreamDigest(ValueWire.listOf(streams), in.remaining() > 0 ? in.readVarint("uptime") : 0);
    }

    private static StreamState readState(WireReader in) {
        Origin origin = in.readOrigin();
        String topic = ValueWire.readName(in);
        long start = in.readVarint("start");
        long retained = in.readVarint("retained");
        long last = in.readVarint("last");
        long begin = in.remaining() > 0 ? in.readVarint("begin") : start;
        return new StreamState(origin, topic, start, retained, last, begin, readWay(in));
    }

    private static void writeWay(WireWriter out, PathMetrics way) {
        out.writeCount(way.hops(), PathMetrics.MAX_HOPS, "hops");
        out.writeCount(way.micros(), PathMetrics.MAX_MICROS, "path latency");
    }

    private static PathMetrics readWay(WireReader in) {
        int hops = in.remaining() > 0 ? in.readInt(PathMetrics.MAX_HOPS, "hops") : 0;
        int micros = in.remaining() > 0 ? in.readInt(PathMetrics.MAX_MICROS, "path latency") : 0;
        return hops == 0 && micros == 0 ? PathMetrics.NONE : new PathMetrics(hops, micros);
    }

    static Graft readGraft(WireReader in) {
        return new Graft(in.readOrigin());
    }

    static Prune readPrune(WireReader in) {
        return new Prune(in.readOrigin());
    }

    static StreamQuery readQuery(WireReader in) {
        return new StreamQuery(in.readOrigin(), ValueWire.readName(in));
    }

    static UnknownStream readUnknown(WireReader in) {
        return new UnknownStream(in.readOrigin(), ValueWire.readName(in));
    }

    static Pull readPull(WireReader in) {
        return new Pull(in.readOrigin(), ValueWire.readName(in), in.readVarint("from"), in.readVarint("to"));
    }

    static Unavailable readUnavailable(WireReader in) {
        return new Unavailable(in.readOrigin(), ValueWire.readName(in), in.readVarint("from"), in.readVarint("to"));
    }

    private static void writeRange(WireWriter out, int type, Origin origin, String topic, long from, long to) {
        int body = out.open(type);
        writeStream(out, origin, topic);
        out.writeVarint(from, "from");
        out.writeVarint(to, "to");
        out.close(body);
    }

    private static void writeOrigin(WireWriter out, int type, Origin origin) {
        int body = out.open(type);
        ValueWire.writeOrigin(out, origin);
        out.close(body);
    }

    private static void writeStream(WireWriter out, Origin origin, String topic) {
        ValueWire.writeOrigin(out, origin);
        ValueWire.writeName(out, topic);
    }
}
