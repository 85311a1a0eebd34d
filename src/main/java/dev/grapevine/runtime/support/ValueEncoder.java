package dev.grapevine.runtime.support;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import org.jspecify.annotations.Nullable;

/** Invokes a user's codec on an outgoing value and guards against its failures. */
public final class ValueEncoder {

    private ValueEncoder() {}

    /**
     * Encodes a value. Null is rejected for every codec: encoding it would create an unreadable entry, and a null
     * result would remove the entry.
     *
     * <p>A deeply nested value can cause a {@link StackOverflowError} in a recursive codec, and a missing class a
     * {@link LinkageError}. Both are wrapped, because Reactor rethrows them instead of signalling them and the call
     * would never complete.
     *
     * @param kind the kind of the codec's owner in error messages, such as "topic" or "map"
     * @param name the owner's name
     * @throws NullPointerException if the value is null
     * @throws IllegalStateException if the codec throws one of these errors or returns null
     */
    public static <T> Bytes encode(Codec<T> codec, T value, String kind, String name) {
        return encode(codec, null, value, kind, name);
    }

    /** Like {@link #encode(Codec, Object, String, String)}, for the successor of a stored value, if there is one. */
    public static <T> Bytes encode(Codec<T> codec, @Nullable Bytes stored, T value, String kind, String name) {
        if (value == null) {
            throw new NullPointerException("A key, value or message of " + kind + " '" + name + "' must not be null"
                    + (kind.equals("map") ? "; to remove a key, call remove(key)" : ""));
        }
        Bytes bytes;
        try {
            bytes = stored == null ? codec.encode(value) : codec.encodeUpdate(stored, value);
        } catch (StackOverflowError | LinkageError error) {
            throw new IllegalStateException(
                    "Codec " + codec.name() + " of " + kind + " '" + name + "' failed to encode a value: " + error,
                    error);
        }
        if (bytes == null) {
            throw new IllegalStateException(
                    "Codec " + codec.name() + " of " + kind + " '" + name + "' returned null from encode()");
        }
        return bytes;
    }
}
