package dev.grapevine.runtime.support;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;

/** What users' code does to values on their way out. */
public final class ValueEncoder {

    private ValueEncoder() {}

    /**
     * Encodes a value. Null is refused here for every codec: one that wrote it would make an entry that nobody can read, and
     * one that gives no bytes would remove the entry.
     *
     * <p>A deep value ends a recursive codec with {@link StackOverflowError}, and a class that is missing with {@link LinkageError}.
     * Reactor throws both on instead of signalling them, and the call that waits would never end.
     *
     * @param of what the codec is of, for people: a topic, or a map
     * @param name its name
     * @throws NullPointerException if there is no value
     * @throws IllegalStateException in place of those errors, and if the codec gives no bytes
     */
    public static <T> Bytes encode(Codec<T> codec, T value, String kind, String name) {
        if (value == null) {
            throw new NullPointerException("null is no key, value or message of " + kind + " '" + name
                    + "'; to remove a key from a map, call remove(key)");
        }
        Bytes bytes;
        try {
            bytes = codec.encode(value);
        } catch (StackOverflowError | LinkageError error) {
            throw new IllegalStateException(
                    "Codec " + codec.name() + " of " + kind + " '" + name + "' failed: " + error, error);
        }
        if (bytes == null) {
            throw new IllegalStateException("Codec " + codec.name() + " of " + kind + " '" + name + "' gave no bytes");
        }
        return bytes;
    }
}
