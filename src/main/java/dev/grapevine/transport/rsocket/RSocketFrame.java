package dev.grapevine.transport.rsocket;

import java.util.Arrays;

/** A frame of RSocket 1.0 on the heap, with the few fields that are read or written below RSocket-Java. */
final class RSocketFrame {

    static final int SETUP = 0x01;
    static final int KEEPALIVE = 0x03;
    static final int REQUEST_RESPONSE = 0x04;
    static final int REQUEST_CHANNEL = 0x07;
    static final int REQUEST_N = 0x08;
    static final int PAYLOAD = 0x0A;
    static final int ERROR = 0x0B;

    static final int NEXT = 0x20;
    static final int COMPLETE = 0x40;
    static final int RESPOND = 0x80;

    /** Version 1.0. */
    static final int VERSION = 1 << 16;

    /** The size of the length prefix of each frame on TCP. */
    static final int LENGTH_BYTES = 3;

    /** The size of the header: stream id, type and flags. */
    static final int HEADER_BYTES = 6;

    /**
     * The offset of the first field after the header: the version in SETUP, or the count in REQUEST_N and
     * REQUEST_CHANNEL.
     */
    static final int FIRST_FIELD = 6;

    /** The size of the framing that precedes the data of a PAYLOAD frame. */
    static final int PREFIX_BYTES = LENGTH_BYTES + HEADER_BYTES;

    /** The size of a KEEPALIVE frame without data. */
    static final int KEEPALIVE_BYTES = FIRST_FIELD + Long.BYTES;

    private static final int KEEPALIVE_INTERVAL = 10;
    private static final int MAX_LIFETIME = 14;

    final int stream;
    final int type;
    final int flags;

    /** The whole frame, without its length prefix. */
    final byte[] bytes;

    /** Takes ownership of an array that holds at least a header. */
    RSocketFrame(byte[] bytes) {
        int typeAndFlags = get(bytes, Integer.BYTES, Short.BYTES);
        this.stream = get(bytes, 0, Integer.BYTES);
        this.type = typeAndFlags >>> 10;
        this.flags = typeAndFlags & 0x3ff;
        this.bytes = bytes;
    }

    static RSocketFrame requestN(int stream, int count) {
        byte[] bytes = new byte[FIRST_FIELD + Integer.BYTES];
        setHeader(bytes, 0, stream, REQUEST_N, 0);
        set(bytes, FIRST_FIELD, Integer.BYTES, count);
        return new RSocketFrame(bytes);
    }

    static RSocketFrame keepAlive(int flags, byte... data) {
        byte[] bytes = new byte[KEEPALIVE_BYTES + data.length];
        setHeader(bytes, 0, StreamIds.CONNECTION, KEEPALIVE, flags);
        System.arraycopy(data, 0, bytes, KEEPALIVE_BYTES, data.length);
        return new RSocketFrame(bytes);
    }

    /** Fills the first {@link #PREFIX_BYTES} of {@code size} bytes with the length prefix and the PAYLOAD header. */
    static void setPayloadPrefix(byte[] array, int size, int stream) {
        set(array, 0, LENGTH_BYTES, size - LENGTH_BYTES);
        setHeader(array, LENGTH_BYTES, stream, PAYLOAD, NEXT);
    }

    byte[] keepAliveData() {
        return Arrays.copyOfRange(bytes, KEEPALIVE_BYTES, bytes.length);
    }

    int firstField() {
        return get(bytes, FIRST_FIELD, Integer.BYTES);
    }

    void setFirstField(int value) {
        set(bytes, FIRST_FIELD, Integer.BYTES, value);
    }

    /** Modifies a SETUP frame. */
    void setKeepAlive(int intervalMillis, int lifetimeMillis) {
        set(bytes, KEEPALIVE_INTERVAL, Integer.BYTES, intervalMillis);
        set(bytes, MAX_LIFETIME, Integer.BYTES, lifetimeMillis);
    }

    private static void setHeader(byte[] array, int at, int stream, int type, int flags) {
        set(array, at, Integer.BYTES, stream);
        set(array, at + Integer.BYTES, Short.BYTES, type << 10 | flags);
    }

    /** Reads a big-endian number of up to four bytes. */
    static int get(byte[] array, int at, int width) {
        int value = 0;
        for (int i = 0; i < width; i++) {
            value = value << 8 | (array[at + i] & 0xff);
        }
        return value;
    }

    private static void set(byte[] array, int at, int width, int value) {
        for (int i = 0; i < width; i++) {
            array[at + i] = (byte) (value >>> (8 * (width - 1 - i)));
        }
    }
}
