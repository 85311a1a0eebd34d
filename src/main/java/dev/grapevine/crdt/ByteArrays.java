package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.Arrays;

/** Converts keys and values to plain arrays for long-term storage, which take less memory than {@link Bytes}. */
public final class ByteArrays {

    private ByteArrays() {}

    /**
     * Returns the content as an array that must not be modified. Copies only if the content is part of a larger array.
     */
    public static byte[] of(Bytes bytes) {
        return bytes.read((array, offset, length) ->
                length == array.length ? array : Arrays.copyOfRange(array, offset, offset + length));
    }
}
