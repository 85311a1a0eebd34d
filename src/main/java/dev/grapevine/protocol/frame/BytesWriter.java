package dev.grapevine.protocol.frame;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Varints;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Writes fields into an array that grows. Numbers of a fixed size are big-endian, as a {@code ByteBuffer} reads them.
 *
 * @hidden
 */
@NullMarked
public class BytesWriter {

    protected byte[] array;
    protected int position;

    public BytesWriter() {
        this(128);
    }

    public BytesWriter(int initialCapacity) {
        array = new byte[initialCapacity];
    }

    public final BytesWriter writeByte(int value) {
        ensure(1);
        array[position++] = (byte) value;
        return this;
    }

    public final BytesWriter writeBoolean(boolean value) {
        return writeByte(value ? 1 : 0);
    }

    public final BytesWriter writeShort(int value) {
        return writeByte(value >>> 8).writeByte(value);
    }

    public final BytesWriter writeInt(int value) {
        return writeShort(value >>> 16).writeShort(value);
    }

    public final BytesWriter writeLong(long value) {
        ensure(Long.BYTES);
        for (int shift = 56; shift >= 0; shift -= 8) {
            array[position++] = (byte) (value >>> shift);
        }
        return this;
    }

    /** Writes an unsigned LEB128 number. */
    public final BytesWriter writeVarint(long value) {
        ensure(Varints.MAX_BYTES);
        position = Varints.write(array, position, value);
        return this;
    }

    public final BytesWriter writeId(MemberId id) {
        return writeLong(id.high()).writeLong(id.low());
    }

    /** Writes three longs. In a frame, the epoch is a varint instead. */
    public final BytesWriter writeFixedOrigin(Origin origin) {
        return writeId(origin.id()).writeLong(origin.epoch());
    }

    /** Writes bytes without their length. */
    public final BytesWriter write(Bytes bytes) {
        ensure(bytes.length());
        bytes.copyTo(array, position);
        position += bytes.length();
        return this;
    }

    /** Writes the length in four bytes, and then the bytes. */
    public final BytesWriter writeSized(Bytes bytes) {
        return writeInt(bytes.length()).write(bytes);
    }

    /** Returns the written bytes in an array of their exact size, since they may be retained for long. */
    public final Bytes toBytes() {
        return Bytes.wrap(position == array.length ? array : Arrays.copyOf(array, position));
    }

    /** Returns the written bytes followed by a last field, which is copied only once. */
    public final Bytes endWith(Bytes last) {
        array = Arrays.copyOf(array, position + last.length());
        return write(last).toBytes();
    }

    protected final void ensure(int more) {
        if (array.length - position < more) {
            grow((long) position + more);
        }
    }

    protected void grow(long needed) {
        array = Arrays.copyOf(array, Math.max(Math.toIntExact(needed), 2 * array.length));
    }
}
