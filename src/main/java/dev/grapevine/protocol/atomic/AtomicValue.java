package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * The value of a key.
 *
 * @param bytes the encoded value, or null if the key is absent
 * @param expiresAt the wall-clock time in milliseconds from which the key is absent
 */
public record AtomicValue(@Nullable Bytes bytes, long expiresAt) {

    public static final long NEVER = Long.MAX_VALUE;
    public static final AtomicValue ABSENT = new AtomicValue(null, NEVER);

    public int length() {
        return bytes == null ? 0 : bytes.length();
    }
}
