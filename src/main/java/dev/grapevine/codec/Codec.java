package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;

/**
 * Converts values to and from bytes. Implementations must be thread-safe.
 *
 * <p>Encoding runs on the thread that publishes or writes, and decoding on the thread that delivers, so a slow codec
 * does not block the event loop. An exception affects only one value: an encoding error fails the call, and an
 * undecodable message is counted and passed to the subscriber's error callback.
 *
 * @param <T> the value type
 */
public interface Codec<T> {

    /**
     * Returns a name that identifies the format and the type. Codecs with the same name are interchangeable.
     *
     * <p>An open topic or map can be reopened only with a codec of the same name.
     *
     * @return a name such as {@code utf8} or {@code json:com.example.Price}
     */
    String name();

    /**
     * Encodes a value.
     *
     * @param value the value; maps and topics reject null before calling the codec
     * @return the encoded value, never null
     * @throws RuntimeException if the value cannot be encoded
     */
    Bytes encode(T value);

    /**
     * Decodes a value.
     *
     * @param bytes the output of {@link #encode} from this or another version of the codec. It comes from the network
     *     and must be treated as untrusted
     * @return the value
     * @throws RuntimeException if the bytes are not a valid encoding
     */
    T decode(Bytes bytes);

    /**
     * Encodes a value that an {@code update} or {@code compareAndSet} has derived from a stored one. A format that can
     * hold fields of other versions overrides this to keep them.
     *
     * @param stored the bytes that are replaced, which this codec has decoded
     * @param value the new value
     * @return the encoded value; by default that of {@link #encode}
     * @throws RuntimeException if the value cannot be encoded
     */
    default Bytes encodeUpdate(Bytes stored, T value) {
        return encode(value);
    }

    /**
     * Returns whether stored bytes hold the value that a {@code compareAndSet} expects.
     *
     * <p>By default it compares the {@linkplain #forKeys() canonical encodings} of both values. {@code equals} decides
     * only if the stored value encodes differently twice, as with a codec that encrypts.
     *
     * @param stored the bytes, which this or another version of the codec wrote
     * @param expected the expected value
     * @return whether they match
     * @throws RuntimeException if the bytes cannot be decoded, or a value cannot be encoded
     */
    default boolean matches(Bytes stored, T expected) {
        Codec<T> canonical = forKeys();
        T value = decode(stored);
        Bytes encoded = canonical.encode(value);
        return encoded.equals(canonical.encode(expected))
                || (!encoded.equals(canonical.encode(decode(stored))) && value.equals(expected));
    }

    /**
     * Returns the codec for keys and set elements, which are compared by their bytes.
     *
     * <p>It has the same name, encodes equal values as equal bytes, and decodes everything that this codec wrote.
     * Decoding and re-encoding with it must be idempotent. Override this method if {@link #encode} is not canonical,
     * and cache the result.
     *
     * @return a codec with a canonical encoding; by default this one
     */
    default Codec<T> forKeys() {
        return this;
    }
}
