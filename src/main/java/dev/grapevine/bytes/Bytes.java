package dev.grapevine.bytes;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;

/**
 * An immutable sequence of bytes, used for payloads, keys and values.
 *
 * <p>Instances are not reference counted, and may be retained indefinitely and shared between threads. Each is a view
 * of an array that must not change after construction: {@link #copyOf(byte[])} copies the array and is always safe,
 * whereas {@link #wrap(byte[], int, int)} avoids the copy and requires that the caller never modifies the array again.
 *
 * <p>Equality, hash code and order (unsigned, lexicographic) are based on the content.
 */
public sealed class Bytes implements Comparable<Bytes> permits HeaderedBytes {

    /** The empty sequence. */
    public static final Bytes EMPTY = new Bytes(new byte[0], 0, 0);

    private final byte[] array;
    private final int offset;
    private final int length;

    private Bytes(byte[] array, int offset, int length) {
        this.array = array;
        this.offset = offset;
        this.length = length;
    }

    Bytes(Bytes content) {
        this(content.array, content.offset, content.length);
    }

    /**
     * Returns a sequence that holds a copy of an array.
     *
     * @param source the bytes; may be modified afterwards
     * @return the sequence
     */
    public static Bytes copyOf(byte[] source) {
        return source.length == 0 ? EMPTY : new Bytes(source.clone(), 0, source.length);
    }

    /**
     * Wraps an array without copying it. The caller must never modify the array again.
     *
     * @param array the array
     * @return the sequence
     */
    public static Bytes wrap(byte[] array) {
        return wrap(array, 0, array.length);
    }

    /**
     * Wraps a range of an array without copying it. The caller must never modify the range again.
     *
     * @param array the array
     * @param offset index of the first byte
     * @param length number of bytes
     * @return the sequence
     * @throws IndexOutOfBoundsException if the range is not within the array
     */
    public static Bytes wrap(byte[] array, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, array.length);
        return length == 0 ? EMPTY : new Bytes(array, offset, length);
    }

    /**
     * Returns the UTF-8 encoding of a string.
     *
     * @param text the string
     * @return the sequence
     */
    public static Bytes utf8(String text) {
        return wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the number of bytes.
     *
     * @return the length, 0 or more
     */
    public int length() {
        return length;
    }

    /**
     * Returns the byte at an index.
     *
     * @param index the zero-based index
     * @return the byte
     * @throws IndexOutOfBoundsException if the index is not within the sequence
     */
    public byte get(int index) {
        return array[offset + Objects.checkIndex(index, length)];
    }

    /**
     * Returns a copy of the content.
     *
     * @return a new array that the caller owns
     */
    public byte[] toArray() {
        return Arrays.copyOfRange(array, offset, offset + length);
    }

    /**
     * Returns whether this sequence starts with a prefix.
     *
     * @param prefix the prefix
     * @return true if it does; always true for the empty prefix
     */
    public boolean startsWith(Bytes prefix) {
        return length >= prefix.length
                && Arrays.equals(
                        array,
                        offset,
                        offset + prefix.length,
                        prefix.array,
                        prefix.offset,
                        prefix.offset + prefix.length);
    }

    /**
     * Returns a view of part of this sequence without copying. The view retains the whole backing array.
     *
     * @param from index of the first byte
     * @param count number of bytes
     * @return the view
     * @throws IndexOutOfBoundsException if the range is not within the sequence
     */
    public Bytes slice(int from, int count) {
        Objects.checkFromIndexSize(from, count, length);
        return wrap(array, offset + from, count);
    }

    /**
     * Returns a read-only buffer over the content without copying.
     *
     * @return a new buffer, positioned at the first byte
     */
    public ByteBuffer asByteBuffer() {
        return ByteBuffer.wrap(array, offset, length).slice().asReadOnlyBuffer();
    }

    /**
     * Copies the content into an array.
     *
     * @param target the array to write to
     * @param at index in the target of the first byte written
     * @throws IndexOutOfBoundsException if the target is too short
     */
    public void copyTo(byte[] target, int at) {
        System.arraycopy(array, offset, target, at, length);
    }

    /**
     * Passes the backing range to a function without copying, for encoders and decoders that work on arrays.
     *
     * @param consumer must not modify the array or read outside the given range
     * @param <R> type of the result
     * @return the consumer's result
     */
    public <R> R read(RangeReader<R> consumer) {
        return consumer.read(array, offset, length);
    }

    /**
     * Decodes the content as UTF-8. Malformed input becomes the replacement character.
     *
     * @return the string
     */
    public String utf8() {
        return new String(array, offset, length, StandardCharsets.UTF_8);
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(
                array, offset, offset + length, other.array, other.offset, other.offset + other.length);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes that
                && Arrays.equals(array, offset, offset + length, that.array, that.offset, that.offset + that.length);
    }

    @Override
    public int hashCode() {
        int hash = 1;
        for (int i = offset; i < offset + length; i++) {
            hash = 31 * hash + array[i];
        }
        return hash;
    }

    @Override
    public String toString() {
        return "Bytes[" + length + "]";
    }

    /**
     * Reads a range of an array.
     *
     * @param <R> type of the result
     */
    @FunctionalInterface
    public interface RangeReader<R> {
        /**
         * Reads the range.
         *
         * @param array the array, which must not be modified
         * @param offset index of the first byte
         * @param length number of bytes
         * @return the result
         */
        R read(byte[] array, int offset, int length);
    }
}
