package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Built-in codecs for strings and bytes, which depend only on the JDK. */
public final class Codecs {

    private Codecs() {}

    /**
     * Returns a codec that encodes strings as UTF-8.
     *
     * <p>It rejects malformed UTF-8, and strings with an unpaired surrogate, such as a string cut in the middle of an
     * emoji.
     *
     * @return the codec, named {@code utf8}
     */
    public static Codec<String> utf8() {
        return Utf8.INSTANCE;
    }

    /**
     * Returns a pass-through codec for byte arrays, which copies the array when encoding and decoding.
     *
     * @return the codec, named {@code byte[]}
     */
    public static Codec<byte[]> byteArray() {
        return ByteArray.INSTANCE;
    }

    /**
     * Returns a zero-copy pass-through codec for {@link Bytes}.
     *
     * @return the codec, named {@code bytes}
     */
    public static Codec<Bytes> bytes() {
        return Identity.INSTANCE;
    }

    private static final class Utf8 implements Codec<String> {
        private static final Utf8 INSTANCE = new Utf8();
        private static final char REPLACEMENT = '\uFFFD';

        @Override
        public String name() {
            return "utf8";
        }

        @Override
        public Bytes encode(String value) {
            Bytes bytes = Bytes.utf8(value);
            // The JDK encodes an unpaired surrogate as '?', which would make distinct strings equal.
            if (!bytes.utf8().equals(value)) {
                throw new CodecException("Cannot encode a string of length " + value.length()
                        + " as UTF-8: it contains an unpaired surrogate. Split strings only between code points");
            }
            return bytes;
        }

        @Override
        public String decode(Bytes bytes) {
            String text = bytes.utf8();
            if (text.indexOf(REPLACEMENT) < 0) {
                return text;
            }
            try { // U+FFFD is either part of the text or replaces malformed input
                return StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(bytes.asByteBuffer())
                        .toString();
            } catch (CharacterCodingException e) {
                throw new CodecException("Cannot decode " + bytes.length() + " bytes: not valid UTF-8");
            }
        }
    }

    private static final class ByteArray implements Codec<byte[]> {
        private static final ByteArray INSTANCE = new ByteArray();

        @Override
        public String name() {
            return "byte[]";
        }

        @Override
        public Bytes encode(byte[] value) {
            return Bytes.copyOf(value);
        }

        @Override
        public byte[] decode(Bytes bytes) {
            return bytes.toArray();
        }
    }

    private static final class Identity implements Codec<Bytes> {
        private static final Identity INSTANCE = new Identity();

        @Override
        public String name() {
            return "bytes";
        }

        @Override
        public Bytes encode(Bytes value) {
            return value;
        }

        @Override
        public Bytes decode(Bytes bytes) {
            return bytes;
        }
    }
}
