package dev.grapevine.protocol.frame;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.ByteArrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A single write or removal, which is the unit of a delta.
 *
 * @param dot the dot that identifies the operation
 * @param stamp the HLC timestamp
 * @param key the key
 * @param value the value written, or null for a removal
 * @param superseded the writes to the same key that the writer had observed, which this operation replaces
 * @hidden
 */
public record Operation(
        Dot dot, HybridTimestamp stamp, Bytes key, @Nullable Bytes value, List<Dot> superseded) {

    /** Copies a key or value out of a larger array, once for the store and the log. */
    public Operation {
        key = whole(key);
        value = value == null ? null : whole(value);
    }

    private static Bytes whole(Bytes bytes) {
        return bytes.read((array, offset, length) -> length == array.length) ? bytes : Bytes.wrap(ByteArrays.of(bytes));
    }

    /** Returns the approximate encoded size in bytes. */
    public int size() {
        return 64 + key.length() + (value == null ? 0 : value.length()) + 40 * superseded.size();
    }

    @Override
    public int hashCode() {
        return dot.hashCode();
    }
}
