package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Varints;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A value of a typed store, consisting of its data type, its time to live and its content. All of it is encoded in the
 * value's bytes, so members without support for types store and replicate it unchanged.
 *
 * <p>The encoding is the type number, one byte of flags, an optional time to live as an unsigned LEB128 number, and the
 * content.
 *
 * @param type the type number; later versions may define more types
 * @param isPresence whether the value is visible only while its writer is a member
 * @param timeToLive for how many milliseconds after its timestamp the value is visible, or {@link #FOR_EVER}
 * @param content the application's value
 */
public record TypedValue(int type, boolean isPresence, long timeToLive, Bytes content) {

    /** The time to live of a value that never expires. */
    public static final long FOR_EVER = Long.MAX_VALUE;

    /** The maximum time to live, about 35,000 years, with which a deadline cannot overflow. */
    public static final long LONGEST = (1L << 50) - 1;

    /** The type number of a map with a TTL. */
    public static final int EXPIRING_MAP = 1;

    /** The type number of a counter. */
    public static final int COUNTER = 4;

    /** The type number of an atomic map. */
    public static final int ATOMIC_MAP = 8;

    private static final String MARK = "\u0001";

    private static final int EXPIRES = 1;
    private static final int PRESENCE = 2;

    /** Maximum length of a LEB128 number, in bytes. */
    private static final int MAX_NUMBER = 8;

    /**
     * Returns the name of the typed store for a user-facing name. Members without support for types never open such a
     * store, and so expose none of its values.
     */
    public static String store(String name) {
        return MARK + name;
    }

    /** Returns whether a store holds typed values; false for plain maps. */
    public static boolean isTyped(String store) {
        return store.startsWith(MARK);
    }

    /** Returns the user-facing name of a store, without the marker of a typed store. */
    public static String name(String store) {
        return isTyped(store) ? store.substring(MARK.length()) : store;
    }

    /** Encodes this value for {@link #read(Bytes)}. */
    public Bytes toBytes() {
        byte[] head = new byte[12];
        head[0] = (byte) type;
        head[1] = (byte) ((timeToLive == FOR_EVER ? 0 : EXPIRES) | (isPresence ? PRESENCE : 0));
        int length = timeToLive == FOR_EVER ? 2 : Varints.write(head, 2, timeToLive);
        byte[] encoded = Arrays.copyOf(head, length + content.length());
        content.copyTo(encoded, length);
        return Bytes.wrap(encoded);
    }

    /**
     * Returns the time to live of an encoded value in milliseconds, or {@link #FOR_EVER} if it has none. Accepts
     * arbitrary bytes.
     */
    public static long timeToLive(Bytes bytes) {
        return has(bytes, EXPIRES) ? read(bytes, 2) : FOR_EVER;
    }

    /**
     * Returns whether an encoded value is a presence entry, which is visible only while its writer is a member. Accepts
     * arbitrary bytes.
     */
    public static boolean isPresence(Bytes bytes) {
        return has(bytes, PRESENCE);
    }

    private static boolean has(Bytes bytes, int flag) {
        return bytes.length() >= 2 && (bytes.get(1) & ~(EXPIRES | PRESENCE)) == 0 && (bytes.get(1) & flag) != 0;
    }

    /** Reads an unsigned LEB128 number; returns {@link #FOR_EVER} if it is malformed or exceeds {@link #LONGEST}. */
    private static long read(Bytes bytes, int from) {
        ByteBuffer in = bytes.read((array, offset, length) -> ByteBuffer.wrap(array, offset + from, length - from));
        long number = Varints.read(in, MAX_NUMBER);
        return number >= 0 && number <= LONGEST ? number : FOR_EVER;
    }

    /**
     * Decodes a value from untrusted bytes.
     *
     * @throws IllegalArgumentException if the bytes are malformed, or use flags of a later version
     */
    public static TypedValue read(Bytes bytes) {
        if (bytes.length() < 2 || (bytes.get(1) & ~(EXPIRES | PRESENCE)) != 0) {
            throw new IllegalArgumentException(
                    "Cannot decode typed value: the header is truncated or has flags unknown to this version");
        }
        long timeToLive = timeToLive(bytes);
        int content = 2;
        if (has(bytes, EXPIRES)) {
            if (timeToLive == FOR_EVER) {
                throw new IllegalArgumentException(
                        "Cannot decode typed value: its time to live is malformed or out of range");
            }
            content = lastOfNumber(bytes, revision(bytes) > 0 ? afterRevision(bytes) : 2) + 1;
        }
        return new TypedValue(
                bytes.get(0) & 0xff, isPresence(bytes), timeToLive, bytes.slice(content, bytes.length() - content));
    }

    /** Returns the name of a map's other store: that of the entries with a TTL for the one without, and vice versa. */
    public static String twin(String store) {
        return isTyped(store) ? name(store) : store(store);
    }

    /** Returns whether the bytes are a well-formed value of a map with a TTL. */
    public static boolean isMapValue(Bytes bytes) {
        return timeToLive(bytes) != FOR_EVER && bytes.get(0) == EXPIRING_MAP;
    }

    /**
     * Returns whether a value is a renewal: a copy of a map value that counts only while its key holds the original. It
     * is marked by a redundant zero byte at the end of its TTL, which leaves the number unchanged.
     */
    public static boolean isRenewal(Bytes bytes) {
        int last = isMapValue(bytes) ? lastOfNumber(bytes, 2) : 0;
        return last > 2 && bytes.get(last) == 0;
    }

    /** Returns the renewal of a map value. */
    public static Bytes renewal(Bytes value) {
        if (!isMapValue(value) || isRenewal(value)) {
            return value;
        }
        int last = lastOfNumber(value, 2);
        if (last > MAX_NUMBER) {
            return value;
        }
        byte[] marked = new byte[value.length() + 1];
        value.slice(0, last + 1).copyTo(marked, 0);
        value.slice(last + 1, value.length() - last - 1).copyTo(marked, last + 2);
        marked[last] |= (byte) 0x80;
        return Bytes.wrap(marked);
    }

    /**
     * Returns a renewal of a value or of its renewal, with the given TTL. A changed TTL has a second redundant byte, which
     * limits it to 139 years. The {@link #revision} and the original's TTL follow.
     */
    public static Bytes renewal(Bytes value, long timeToLive) {
        if (timeToLive == timeToLive(value)) {
            return renewal(value);
        }
        Bytes original = original(value);
        byte[] head = Arrays.copyOf(new byte[] {EXPIRING_MAP, EXPIRES}, 2 + 2 * MAX_NUMBER);
        int end = Varints.write(head, 2, Math.min(timeToLive, (1L << (7 * (MAX_NUMBER - 2))) - 1));
        head[end - 1] |= (byte) 0x80;
        head[end] = (byte) 0x80;
        end = Varints.write(head, end + 2, Math.min(revision(value) + 1, LONGEST));
        byte[] marked = Arrays.copyOf(head, end + original.length() - 2);
        original.slice(2, original.length() - 2).copyTo(marked, end);
        return Bytes.wrap(marked);
    }

    /** Returns how often renewals have changed a value's TTL. A change wins over a concurrent renewal without one. */
    static long revision(Bytes bytes) {
        int last = isRenewal(bytes) ? lastOfNumber(bytes, 2) : 0;
        long revision = last > 3 && bytes.get(last - 1) == (byte) 0x80 ? read(bytes, last + 1) : FOR_EVER;
        return revision == FOR_EVER || read(bytes, afterRevision(bytes)) == FOR_EVER ? 0 : revision;
    }

    private static int afterRevision(Bytes bytes) {
        return lastOfNumber(bytes, lastOfNumber(bytes, 2) + 1) + 1;
    }

    /** Returns whether a value is a renewal of the given original. */
    public static boolean renews(Bytes value, Bytes original) {
        return isRenewal(value) && original(value).equals(original);
    }

    /** Returns the value that a renewal extends, or any other value unchanged. */
    public static Bytes original(Bytes value) {
        if (!isRenewal(value)) {
            return value;
        }
        TypedValue renewal = read(value);
        long own = revision(value) > 0 ? read(value, afterRevision(value)) : renewal.timeToLive;
        return new TypedValue(renewal.type, renewal.isPresence, own, renewal.content).toBytes();
    }

    private static int lastOfNumber(Bytes bytes, int from) {
        int at = from;
        while (bytes.get(at) < 0) {
            at++;
        }
        return at;
    }
}
