package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the primitives of the wire format. Every read is checked against the end of the current block, and every count
 * against the block's size before anything is allocated.
 *
 * <p>Values are copied out of the array, except one that makes up most of a long wire frame, which becomes a slice.
 */
final class WireReader {

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** The size from which a large value can take over the array of its wire frame. */
    private static final int LONG_BYTES = 16 << 10;

    private static final int MAX_VARINT_BYTES = 9;

    /** The size of the origin cache. */
    private static final int ORIGINS = 256;

    /**
     * The Fibonacci hashing multiplier, 2^64 divided by the golden ratio, which spreads adjacent values over the upper
     * bits.
     */
    private static final long MIXER = 0x9e3779b97f4a7c15L;

    private byte[] array = {};
    private int position;
    private int limit;
    private int skipped;
    private final @Nullable Origin[] origins = new Origin[ORIGINS];
    private String lastName = "";

    /** Starts reading the rest of an array, which must never change. */
    void reset(byte[] input, int offset) {
        array = input;
        position = offset;
        limit = input.length;
        skipped = 0;
    }

    int remaining() {
        return limit - position;
    }

    int skipped() {
        return skipped;
    }

    void countSkipped() {
        skipped++;
    }

    int readByte(String field) {
        require(1, field);
        return array[position++] & 0xff;
    }

    boolean readBoolean(String field) {
        int value = readByte(field);
        if (value > 1) {
            throw new MalformedFrameException(field + " must be 0 or 1, but was " + value);
        }
        return value == 1;
    }

    long readLong(String field) {
        require(Long.BYTES, field);
        long value = (long) LONG.get(array, position);
        position += Long.BYTES;
        return value;
    }

    /**
     * Reads an unsigned LEB128 number of 1 to 9 bytes in its shortest form: 0 to 2^63-1. It takes one pass, since the two
     * of {@code Varints} make frames about a fifth slower to decode.
     */
    long readVarint(String field) {
        long value = 0;
        int at = position;
        for (int shift = 0; shift < 7 * MAX_VARINT_BYTES && at < limit; shift += 7) {
            int next = array[at++];
            value |= (long) (next & 0x7f) << shift;
            if (next == 0 && shift > 0) {
                throw new MalformedFrameException(field + " is an overlong varint");
            }
            if (next >= 0) {
                position = at;
                return value;
            }
        }
        require(Math.min(at - position + 1, MAX_VARINT_BYTES), field);
        throw new MalformedFrameException(field + " exceeds 63 bits");
    }

    /** Reads a varint from 0 to {@code max}. */
    int readInt(int max, String field) {
        long value = readVarint(field);
        if (value > max) {
            throw new MalformedFrameException(field + " must be at most " + max + ", but was " + value);
        }
        return (int) value;
    }

    /** Reads an element count, which must not exceed {@code max} or the number of elements that fit in the block. */
    int readCount(int max, int minimalBytes, String field) {
        int count = readInt(max, field);
        if ((long) count * minimalBytes > remaining()) {
            throw new MalformedFrameException(
                    field + ": " + count + " elements do not fit in " + remaining() + " bytes");
        }
        return count;
    }

    /** Reads a byte sequence. It fills at least half of its backing array, so retaining it pins little other memory. */
    Bytes readBytes(String field) {
        return read(readVarint(field), field);
    }

    @Nullable Bytes readOptional(String field) {
        long lengthAndOne = readVarint(field);
        if (lengthAndOne == 0) {
            return null;
        }
        return read(lengthAndOne - 1, field);
    }

    /** Reads the rest of the block, with the same guarantee as {@link #readBytes}. */
    Bytes readRest() {
        return read(remaining(), "content");
    }

    private Bytes read(long length, String field) {
        require(length, field);
        int start = position;
        position += (int) length;
        if (array.length >= LONG_BYTES && length >= array.length / 2) {
            return Bytes.wrap(array, start, (int) length);
        }
        return Bytes.wrap(Arrays.copyOfRange(array, start, position));
    }

    /** Reads an origin. Instances are deduplicated through a cache, because decoded frames may be retained for long. */
    Origin readOrigin() {
        long high = readLong("member id");
        long low = readLong("member id");
        long epoch = readVarint("epoch");
        int place = (int) (((high ^ low ^ epoch) * MIXER) >>> 56);
        Origin known = origins[place];
        if (known == null
                || known.epoch() != epoch
                || known.id().low() != low
                || known.id().high() != high) {
            known = new Origin(new MemberId(high, low), epoch);
            origins[place] = known;
        }
        return known;
    }

    /** Reads a name, and reuses the previous string if it is the same, which is likely. */
    String readName(int maxChars, String field) {
        int start = position;
        int length = readInt(3 * maxChars, field);
        require(length, field);
        if (isLastName(length)) {
            position += length;
        } else {
            position = start;
            lastName = readText(maxChars, field);
        }
        return lastName;
    }

    /** Can only match ASCII, where each byte is one character. */
    private boolean isLastName(int length) {
        if (length != lastName.length()) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (array[position + i] != lastName.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    String readText(int maxChars, String field) {
        int length = readInt(3 * maxChars, field);
        require(length, field);
        if (length == 0) {
            return "";
        }
        String text = isAscii(length)
                ? new String(array, position, length, StandardCharsets.ISO_8859_1)
                : decodeUtf8(length, field);
        if (text.length() > maxChars) {
            throw new MalformedFrameException(
                    field + " must have at most " + maxChars + " characters, but had " + text.length());
        }
        position += length;
        return text;
    }

    private boolean isAscii(int length) {
        int or = 0;
        for (int i = position; i < position + length; i++) {
            or |= array[i];
        }
        return or >= 0;
    }

    private String decodeUtf8(int length, String field) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(array, position, length))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new MalformedFrameException(field + " is not valid UTF-8", e);
        }
    }

    /**
     * Enters a block, whose end limits all reads until {@link #close}.
     *
     * @return the token to pass to {@link #close}
     */
    int open(String field) {
        require(3, field);
        int length = (array[position] & 0xff) << 16 | (array[position + 1] & 0xff) << 8 | (array[position + 2] & 0xff);
        position += 3;
        require(length, field);
        int outer = limit;
        limit = position + length;
        return outer;
    }

    /** Leaves a block and skips its remainder, which holds fields appended by newer versions. */
    void close(int outer) {
        position = limit;
        limit = outer;
    }

    private void require(long bytes, String field) {
        if (bytes > limit - position) {
            throw new MalformedFrameException(
                    field + " needs " + bytes + " bytes, but only " + (limit - position) + " remain");
        }
    }
}
