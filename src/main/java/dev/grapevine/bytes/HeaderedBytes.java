package dev.grapevine.bytes;

/**
 * A payload with encoded headers attached. Its content, length and equality are those of the payload
 * alone, and a slice has no headers. As a subclass, it adds no cost to payloads without headers.
 *
 * @hidden
 */
public final class HeaderedBytes extends Bytes {

    private final Bytes headers;

    private HeaderedBytes(Bytes payload, Bytes headers) {
        super(payload);
        this.headers = headers;
    }

    /**
     * Replaces the headers of a payload.
     *
     * @param payload the payload, with or without headers
     * @param headers the encoded headers, which may be empty
     * @return the payload with exactly these headers
     */
    public static Bytes of(Bytes payload, Bytes headers) {
        return headers.length() == 0 ? strip(payload) : new HeaderedBytes(payload, headers);
    }

    /**
     * Returns the encoded headers of a payload.
     *
     * @param payload the payload
     * @return the headers, which are empty if it has none
     */
    public static Bytes headersOf(Bytes payload) {
        return payload instanceof HeaderedBytes headered ? headered.headers : EMPTY;
    }

    /**
     * Removes the headers of a payload.
     *
     * @param payload the payload
     * @return the same content without headers
     */
    public static Bytes strip(Bytes payload) {
        return payload instanceof HeaderedBytes ? payload.slice(0, payload.length()) : payload;
    }

    /**
     * Copies a payload and its headers, so that they do not retain a larger array.
     *
     * @param payload the payload
     * @return the copy
     */
    public static Bytes copy(Bytes payload) {
        Bytes content = wrap(payload.toArray());
        return payload instanceof HeaderedBytes headered ? of(content, wrap(headered.headers.toArray())) : content;
    }

    /**
     * Returns what a payload counts towards byte limits.
     *
     * @param payload the payload
     * @return its length plus that of its headers
     */
    public static int size(Bytes payload) {
        return payload instanceof HeaderedBytes headered
                ? payload.length() + headered.headers.length()
                : payload.length();
    }
}
