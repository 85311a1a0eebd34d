package dev.grapevine.internal;

import java.nio.ByteBuffer;

/** Writes unsigned LEB128 numbers. Each format has its own reader, because their limits and errors differ. */
public final class Varints {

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

    /** Appends a number to a buffer from {@link ByteBuffer#allocate}. */
    @SuppressWarnings("ByteBufferBackingArray") // such a buffer starts at the start of its array
    public static void write(ByteBuffer target, long value) {
        target.position(write(target.array(), target.position(), value));
    }
}
