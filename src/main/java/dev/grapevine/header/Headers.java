package dev.grapevine.header;

import dev.grapevine.bytes.Bytes;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Immutable text pairs that travel with a message, request or job, such as a tenant or a correlation id.
 *
 * <pre>{@code
 * orders.publish(order, Headers.of("tenant", "acme").with("correlation-id", id))
 * }</pre>
 *
 * <p>Names are case-sensitive and not empty, and each has one value. Names and values may contain any Unicode text.
 * Together they take at most {@value #MAX_BYTES} bytes: their length in UTF-8, plus 4 bytes per pair.
 *
 * <p>Headers count towards the retention window and all buffers, with 64 extra bytes per message. They do not count
 * towards {@code maxPayloadBytes}.
 */
public final class Headers {

    /** The maximum encoded size in bytes. */
    public static final int MAX_BYTES = 8 << 10;

    /** No headers. */
    public static final Headers EMPTY = new Headers(Bytes.EMPTY);

    private static final int LENGTH_BYTES = 2;

    /** Each name and each value as its length and UTF-8, in the order of the names' bytes. */
    private final Bytes encoded;

    private Headers(Bytes encoded) {
        this.encoded = encoded;
    }

    /**
     * Returns a single header.
     *
     * @param name the name
     * @param value the value
     * @return the headers
     * @throws IllegalArgumentException as for {@link #with(String, String)}
     */
    public static Headers of(String name, String value) {
        return EMPTY.with(name, value);
    }

    /**
     * Returns the entries of a map as headers.
     *
     * @param pairs the values by name
     * @return the headers
     * @throws IllegalArgumentException as for {@link #with(String, String)}
     */
    public static Headers of(Map<String, String> pairs) {
        Headers headers = EMPTY;
        for (Map.Entry<String, String> pair : pairs.entrySet()) {
            headers = headers.with(pair.getKey(), pair.getValue());
        }
        return headers;
    }

    /**
     * Reads the result of {@link #toBytes()}, without copying it.
     *
     * @param bytes the encoded headers
     * @return the headers
     * @throws IllegalArgumentException if the bytes are malformed
     */
    public static Headers fromBytes(Bytes bytes) {
        if (bytes.length() == 0) {
            return EMPTY;
        }
        Headers headers = new Headers(bytes);
        if (bytes.length() > MAX_BYTES || !headers.isWellFormed()) {
            throw new IllegalArgumentException("Malformed headers of " + bytes.length() + " bytes");
        }
        return headers;
    }

    private boolean isWellFormed() {
        Bytes previous = Bytes.EMPTY;
        for (int at = 0; at < encoded.length(); at = nextPair(at)) {
            if (!hasField(at) || !hasField(nextField(at)) || field(at).compareTo(previous) <= 0) {
                return false;
            }
            previous = field(at);
        }
        return true;
    }

    /**
     * Returns a copy with a header added, or replaced if the name exists.
     *
     * @param name the name
     * @param value the value, which may be empty
     * @return the modified copy
     * @throws IllegalArgumentException if the name is empty, a text has an unpaired surrogate, or the headers would
     *     exceed {@value #MAX_BYTES} bytes
     */
    public Headers with(String name, String value) {
        if (Objects.requireNonNull(name, "The name of a header must not be null")
                .isEmpty()) {
            throw new IllegalArgumentException("The name of a header must not be empty");
        }
        Objects.requireNonNull(value, () -> "The value of header " + quote(name) + " must not be null");
        return with(utf8(name), utf8(value));
    }

    /**
     * Returns a copy with other headers added, which replace those of the same name.
     *
     * @param others the headers to add
     * @return the modified copy
     * @throws IllegalArgumentException if the headers would exceed {@value #MAX_BYTES} bytes
     */
    public Headers with(Headers others) {
        if (isEmpty()) {
            return Objects.requireNonNull(others, "others");
        }
        Headers merged = this;
        for (int at = 0; at < others.encoded.length(); at = others.nextPair(at)) {
            merged = merged.with(others.field(at), others.field(others.nextField(at)));
        }
        return merged;
    }

    private Headers with(Bytes name, Bytes value) {
        int at = position(name);
        int rest = isAt(at, name) ? nextPair(at) : at;
        long size = at + 2L * LENGTH_BYTES + name.length() + value.length() + encoded.length() - rest;
        if (size > MAX_BYTES) {
            String shown = name.slice(0, Math.min(name.length(), 64)).utf8();
            throw new IllegalArgumentException("Headers must be at most " + MAX_BYTES + " bytes, but with "
                    + quote(shown) + " they would be " + size + " bytes; put large data into the payload");
        }
        byte[] bytes = new byte[(int) size];
        encoded.slice(0, at).copyTo(bytes, 0);
        encoded.slice(rest, encoded.length() - rest).copyTo(bytes, put(value, bytes, put(name, bytes, at)));
        return new Headers(Bytes.wrap(bytes));
    }

    /**
     * Returns a copy without a header.
     *
     * @param name the name, which need not exist
     * @return the remaining headers
     */
    public Headers without(String name) {
        Bytes key = Bytes.utf8(name);
        int at = position(key);
        if (!isAt(at, key)) {
            return this;
        }
        Bytes rest = encoded.slice(nextPair(at), encoded.length() - nextPair(at));
        byte[] bytes = new byte[at + rest.length()];
        encoded.slice(0, at).copyTo(bytes, 0);
        rest.copyTo(bytes, at);
        return new Headers(Bytes.wrap(bytes));
    }

    /**
     * Returns the value of a header.
     *
     * @param name the name
     * @return the value, or null if there is no such header
     */
    public @Nullable String get(String name) {
        Bytes key = Bytes.utf8(name);
        int at = position(key);
        return isAt(at, key) ? field(nextField(at)).utf8() : null;
    }

    /** {@return whether there are no headers} */
    public boolean isEmpty() {
        return encoded.length() == 0;
    }

    /** {@return the values by name, as an unmodifiable map that is sorted by name} */
    public Map<String, String> asMap() {
        Map<String, String> pairs = new LinkedHashMap<>();
        for (int at = 0; at < encoded.length(); at = nextPair(at)) {
            pairs.put(field(at).utf8(), field(nextField(at)).utf8());
        }
        return Collections.unmodifiableMap(pairs);
    }

    /** {@return the encoded headers, whose length counts towards {@link #MAX_BYTES}} */
    public Bytes toBytes() {
        return encoded;
    }

    /** Returns the offset of the first pair whose name is not less than the given one. */
    private int position(Bytes name) {
        int at = 0;
        while (at < encoded.length() && field(at).compareTo(name) < 0) {
            at = nextPair(at);
        }
        return at;
    }

    private boolean isAt(int at, Bytes name) {
        return at < encoded.length() && field(at).equals(name);
    }

    private boolean hasField(int at) {
        return at + LENGTH_BYTES <= encoded.length() && nextField(at) <= encoded.length();
    }

    private Bytes field(int at) {
        return encoded.slice(at + LENGTH_BYTES, nextField(at) - at - LENGTH_BYTES);
    }

    private int nextField(int at) {
        return at + LENGTH_BYTES + ((encoded.get(at) & 0xff) << 8 | (encoded.get(at + 1) & 0xff));
    }

    private int nextPair(int at) {
        return nextField(nextField(at));
    }

    private static int put(Bytes field, byte[] target, int at) {
        target[at] = (byte) (field.length() >>> 8);
        target[at + 1] = (byte) field.length();
        field.copyTo(target, at + LENGTH_BYTES);
        return at + LENGTH_BYTES + field.length();
    }

    private static Bytes utf8(String text) {
        Bytes bytes = Bytes.utf8(text);
        if (!bytes.utf8().equals(text)) {
            throw new IllegalArgumentException("A header must not contain an unpaired surrogate");
        }
        return bytes;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Headers that && encoded.equals(that.encoded);
    }

    @Override
    public int hashCode() {
        return encoded.hashCode();
    }

    /** Returns the pairs on one line, with quotes and control characters escaped, so that it is safe to log. */
    @Override
    public String toString() {
        return asMap().entrySet().stream()
                .map(pair -> quote(pair.getKey()) + "=" + quote(pair.getValue()))
                .collect(Collectors.joining(", ", "Headers[", "]"));
    }

    private static String quote(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        text.codePoints().forEach(c -> {
            switch (Character.getType(c)) {
                case Character.CONTROL, Character.FORMAT, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR ->
                    quoted.append(String.format(Locale.ROOT, "\\u%04x", c));
                default -> quoted.append(c == '"' || c == '\\' ? "\\" : "").appendCodePoint(c);
            }
        });
        return quoted.append('"').toString();
    }
}
