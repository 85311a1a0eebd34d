package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.BytesWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Writes the primitives of the wire format into a reusable array. Small writes thus avoid buffer checks, and the
 * outbound buffer is allocated once, with the exact size.
 */
final class WireWriter extends BytesWriter {

    /** The maximum size of a wire frame, set by RSocket's 24-bit length prefix. */
    static final int MAX_WIRE_FRAME = (1 << 24) - 1;

    /** The size of a block's length prefix. */
    private static final int BLOCK_LENGTH_BYTES = 3;

    /** The most by which a capacity request can exceed the bytes that are then written. */
    private static final int SLACK_BYTES = 16;

    /** An array above this size is not reused for the next wire frame. */
    private static final int MAX_REUSED_BYTES = 256 << 10;

    WireWriter() {
        super(8 << 10);
    }

    /** Discards the written bytes. */
    void reset() {
        position = 0;
        if (array.length > MAX_REUSED_BYTES) {
            array = new byte[MAX_REUSED_BYTES];
        }
    }

    /** Copies the written bytes into a new buffer. */
    ByteBuf toBuffer(ByteBufAllocator allocator) {
        checkLength(position);
        return allocator.buffer(position, position).writeBytes(array, 0, position);
    }

    /** Writes an unsigned LEB128 number of 1 to 9 bytes. */
    void writeVarint(long value, String field) {
        if (value < 0) {
            throw new IllegalArgumentException(field + " must not be negative, but was " + value);
        }
        writeVarint(value);
    }

    void writeCount(int count, int max, String field) {
        if (count > max) {
            throw new IllegalArgumentException(field + " must be at most " + max + ", but was " + count);
        }
        writeVarint(count, field);
    }

    void writeBytes(Bytes bytes) {
        writeVarint(bytes.length()).write(bytes);
    }

    /** Writes the length plus one, so that zero means absent, and then the bytes. */
    void writeOptional(@Nullable Bytes bytes) {
        if (bytes == null) {
            writeByte(0);
        } else {
            writeVarint(bytes.length() + 1L).write(bytes);
        }
    }

    void writeText(String text, int maxChars, String field) {
        if (text.length() > maxChars) {
            throw new IllegalArgumentException(
                    field + " must have at most " + maxChars + " characters, but had " + text.length());
        }
        writeBytes(Bytes.utf8(text));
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
        array[start - 3] = (byte) (length >>> 16);
        array[start - 2] = (byte) (length >>> 8);
        array[start - 1] = (byte) length;
    }

    @Override
    protected void grow(long needed) {
        checkLength(needed - SLACK_BYTES);
        super.grow(needed);
    }

    private static void checkLength(long bytes) {
        if (bytes > MAX_WIRE_FRAME) {
            throw new IllegalArgumentException(
                    "A wire frame must have at most " + MAX_WIRE_FRAME + " bytes, but needs at least " + bytes);
        }
    }
}
