package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Varints;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes the primitives of the wire format into a reusable array. Small writes thus avoid buffer checks, and the
 * outbound buffer is allocated once, with the exact size.
 */
final class WireWriter {

    /** The maximum size of a wire frame, set by RSocket's 24-bit length prefix. */
    static final int MAX_WIRE_FRAME = (1 << 24) - 1;

    /** The size of a block's length prefix. */
    private static final int BLOCK_LENGTH_BYTES = 3;

    /** The most by which a capacity request can exceed the bytes that are then written. */
    private static final int SLACK_BYTES = 16;

    /** A scratch array above this size is not reused for the next wire frame. */
    private static final int MAX_REUSED_BYTES = 256 << 10;

    private byte[] scratch = new byte[8 << 10];
    private int position;

    /** Discards the written bytes. */
    void reset() {
        position = 0;
        if (scratch.length > MAX_REUSED_BYTES) {
            scratch = new byte[MAX_REUSED_BYTES];
        }
    }

    /** Copies the written bytes into a new buffer. */
    ByteBuf toBuffer(ByteBufAllocator allocator) {
        checkLength(position);
        return allocator.buffer(position, position).writeBytes(scratch, 0, position);
    }

    /** Returns a view of the written bytes. */
    ByteBuffer written() {
        checkLength(position);
        return ByteBuffer.wrap(scratch, 0, position);
    }

    void writeByte(int value) {
        ensure(1);
        scratch[position++] = (byte) value;
    }

    void writeBoolean(boolean value) {
        writeByte(value ? 1 : 0);
    }

    void writeLong(long value) {
        ensure(Long.BYTES);
        for (int shift = 56; shift >= 0; shift -= 8) {
            scratch[position++] = (byte) (value >>> shift);
        }
    }

    /** Writes an unsigned LEB128 number of 1 to 9 bytes. */
    void writeVarint(long value, String field) {
        if (value < 0) {
            throw new IllegalArgumentException(field + " must not be negative, but was " + value);
        }
        ensure(9);
        writeVarintUnchecked(value);
    }

    private void writeVarintUnchecked(long value) {
        position = Varints.write(scratch, position, value);
    }

    void writeCount(int count, int max, String field) {
        if (count > max) {
            throw new IllegalArgumentException(field + " must be at most " + max + ", but was " + count);
        }
        writeVarint(count, field);
    }

    void writeBytes(Bytes bytes) {
        int length = bytes.length();
        ensure(5 + (long) length);
        writeVarintUnchecked(length);
        bytes.copyTo(scratch, position);
        position += length;
    }

    /** Writes the length plus one, so that zero means absent, and then the bytes. */
    void writeOptional(@Nullable Bytes bytes) {
        if (bytes == null) {
            writeByte(0);
            return;
        }
        int length = bytes.length();
        ensure(5 + (long) length);
        writeVarintUnchecked(length + 1L);
        bytes.copyTo(scratch, position);
        position += length;
    }

    void writeText(String text, int maxChars, String field) {
        if (text.length() > maxChars) {
            throw new IllegalArgumentException(
                    field + " must have at most " + maxChars + " characters, but had " + text.length());
        }
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        ensure(5 + (long) utf8.length);
        writeVarintUnchecked(utf8.length);
        System.arraycopy(utf8, 0, scratch, position, utf8.length);
        position += utf8.length;
    }

    /**
     * Starts a length-prefixed block.
     *
     * @return the token to pass to {@link #close}
     */
    int open() {
        ensure(BLOCK_LENGTH_BYTES);
        position += BLOCK_LENGTH_BYTES;
        return position;
    }

    /** Writes a type code and starts a block. */
    int open(int type) {
        writeByte(type);
        return open();
    }

    /** Ends a block and fills in its length prefix. */
    void close(int start) {
        int length = position - start;
        scratch[start - 3] = (byte) (length >>> 16);
        scratch[start - 2] = (byte) (length >>> 8);
        scratch[start - 1] = (byte) length;
    }

    private void ensure(long more) {
        if (scratch.length - position < more) {
            grow(position + more);
        }
    }

    private void grow(long needed) {
        checkLength(needed - SLACK_BYTES);
        scratch = Arrays.copyOf(scratch, (int) Math.max(needed, 2L * scratch.length));
    }

    private static void checkLength(long bytes) {
        if (bytes > MAX_WIRE_FRAME) {
            throw new IllegalArgumentException(
                    "A wire frame must have at most " + MAX_WIRE_FRAME + " bytes, but needs at least " + bytes);
        }
    }
}
