package dev.grapevine.tls;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** An ASN.1 value, with just enough DER support to recognize a private key, and to write a key or a certificate. */
record DerValue(int tag, ByteBuffer body) {

    static final int INTEGER = 0x02;
    static final int OCTET_STRING = 0x04;
    static final int SEQUENCE = 0x30;

    byte[] content() {
        byte[] content = new byte[body.limit()];
        body.get(0, content);
        return content;
    }

    /** Returns whether the input is a complete sequence whose first fields have these tags. */
    static boolean startsWith(byte[] der, int... tags) {
        return Arrays.equals(
                tags,
                fields(der).stream().limit(tags.length).mapToInt(DerValue::tag).toArray());
    }

    /** Returns the fields of a sequence, or none if the input is not a complete sequence. */
    static List<DerValue> fields(byte[] der) {
        try {
            DerValue outer = read(ByteBuffer.wrap(der));
            List<DerValue> fields = new ArrayList<>();
            while (outer.tag == SEQUENCE && outer.body.hasRemaining()) {
                fields.add(read(outer.body));
            }
            return fields;
        } catch (BufferUnderflowException | IndexOutOfBoundsException malformed) {
            return List.of();
        }
    }

    private static DerValue read(ByteBuffer input) {
        int tag = input.get() & 0xff;
        int first = input.get() & 0xff;
        int length = first < 0x80 ? first : 0;
        for (int remaining = first - 0x80; remaining > 0; remaining--) {
            length = (length << 8) | (input.get() & 0xff);
        }
        ByteBuffer body = input.slice(input.position(), length);
        input.position(input.position() + length);
        return new DerValue(tag, body);
    }

    static byte[] encode(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        int lengthBytes = length < 0x80 ? 0 : Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        out.write(lengthBytes == 0 ? length : 0x80 + lengthBytes);
        for (int index = lengthBytes - 1; index >= 0; index--) {
            out.write(length >> (8 * index));
        }
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
