package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.header.Headers;
import java.util.List;

/** Encodes and decodes headers, which are always trailing fields. */
final class HeaderWire {

    private HeaderWire() {}

    static void write(WireWriter out, Bytes headers) {
        if (headers.length() > 0) {
            out.writeBytes(headers);
        }
    }

    static Bytes read(WireReader in) {
        return in.remaining() > 0 ? validated(in.readBytes("headers")) : Bytes.EMPTY;
    }

    /** Writes the headers of all payloads of a run. */
    static void writeAll(WireWriter out, List<Bytes> payloads) {
        int block = out.open();
        for (int i = 0; i < payloads.size(); i++) {
            out.writeBytes(HeaderedBytes.headersOf(payloads.get(i)));
        }
        out.close(block);
    }

    /** Returns the payloads of a run with their headers attached. */
    static List<Bytes> readAll(WireReader in, List<Bytes> payloads) {
        if (in.remaining() == 0) {
            return payloads;
        }
        int block = in.open("headers");
        List<Bytes> headers = PayloadSlices.of(in.readRest(), payloads.size());
        in.close(block);
        Bytes[] attached = new Bytes[payloads.size()];
        for (int i = 0; i < attached.length; i++) {
            attached[i] = HeaderedBytes.of(payloads.get(i), validated(headers.get(i)));
        }
        return ValueWire.listOf(attached);
    }

    private static Bytes validated(Bytes headers) {
        try {
            return Headers.fromBytes(headers).toBytes();
        } catch (IllegalArgumentException malformed) {
            throw new MalformedFrameException("headers: " + malformed.getMessage());
        }
    }
}
