package dev.grapevine.internal;

import java.nio.ByteBuffer;

/** Unsigned LEB128 numbers. Reading accepts redundant zeros at the end, to which a format may give a meaning. */
public final class Varints {

    public static final int MAX_BYTES = 10;

    private Varints() {}

    /** Writes a number of 1 to 10 bytes at an offset, and returns the offset after it. */
    public static int write(byte[] target, int offset, long value) {
        int at = offset;
        long rest = value;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            target[at++] = (byte) (rest | 0x80);
        }
        target[at++] = (byte) rest;
        return at;
    }

    /** Returns the offset after the number at an offset, or -1 if it does not end within {@code maxBytes}. */
    public static int end(byte[] source, int offset, int maxBytes) {
        for (int at = offset; at < offset + maxBytes; at++) {
            if (source[at] >= 0) {
                return at + 1;
            }
        }
        return -1;
    }

    /** Returns the number from an offset to its {@link #end}. */
    public static long read(byte[] source, int offset, int end) {
        long value = 0;
        for (int at = end - 1; at >= offset; at--) {
            value = (value << 7) | (source[at] & 0x7f);
        }
        return value;
    }

    /** Consumes a number from a buffer that wraps an array. Returns -1 if it is truncated or too long. */
    public static long read(ByteBuffer in, int maxBytes) {
        int offset = in.arrayOffset() + in.position();
        int end = end(in.array(), offset, Math.min(maxBytes, in.remaining()));
        if (end < 0) {
            return -1;
        }
        in.position(end - in.arrayOffset());
        return read(in.array(), offset, end);
    }
}
