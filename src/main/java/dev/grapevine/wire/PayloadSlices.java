package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Varints;
import java.util.List;

/**
 * Splits the content of a message run into payloads, as zero-copy slices of one array. A run is usually retained and
 * released as a whole, so the slices pin little unaccounted memory.
 *
 * <p>Map keys and values are long-lived, so each of them has its own array instead.
 */
final class PayloadSlices {

    private static final int MAX_LENGTH_BYTES = 4;

    private final byte[] content;
    private final int end;
    private int position;

    private PayloadSlices(byte[] content, int start, int end) {
        this.content = content;
        this.position = start;
        this.end = end;
    }

    /** Reads exactly {@code count} length-prefixed payloads, and rejects trailing bytes. */
    static List<Bytes> of(Bytes content, int count) {
        PayloadSlices slices =
                content.read((array, offset, length) -> new PayloadSlices(array, offset, offset + length));
        Bytes[] payloads = new Bytes[count];
        for (int i = 0; i < count; i++) {
            payloads[i] = slices.next();
        }
        if (slices.position != slices.end) {
            throw new MalformedFrameException(
                    "payloads: " + (slices.end - slices.position) + " trailing bytes after the last payload");
        }
        return ValueWire.listOf(payloads);
    }

    private Bytes next() {
        int length = nextLength();
        if (length > end - position) {
            throw new MalformedFrameException(
                    "payload needs " + length + " bytes, but only " + (end - position) + " remain");
        }
        Bytes payload = Bytes.wrap(content, position, length);
        position += length;
        return payload;
    }

    private int nextLength() {
        int start = position;
        position = Varints.end(content, start, Math.min(end - start, MAX_LENGTH_BYTES));
        if (position < 0) {
            throw new MalformedFrameException(
                    end - start < MAX_LENGTH_BYTES ? "payload length is truncated" : "payload length exceeds 28 bits");
        } else if (position - start > 1 && content[position - 1] == 0) {
            throw new MalformedFrameException("payload length is an overlong varint");
        }
        return (int) Varints.read(content, start, position);
    }
}
