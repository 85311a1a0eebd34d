package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * A change in the set of writes that a key holds.
 *
 * @param key the key
 * @param shown the write that is visible now, which may be unchanged, or null if the key was removed
 */
public record KeyChange(Bytes key, @Nullable Sibling shown) {

    static @Nullable KeyChange between(Bytes key, @Nullable Siblings before, @Nullable Siblings after) {
        boolean same = before == after || (before != null && after != null && after.sameDots(before));
        return same ? null : new KeyChange(key, after == null ? null : after.winner());
    }
}
