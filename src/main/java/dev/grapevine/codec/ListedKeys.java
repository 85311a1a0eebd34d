package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The stored bytes of decoded keys that encode differently, such as those of a version with other fields. A key is known
 * by its identity, because an equal one that the caller creates names another entry, and only while the caller holds it.
 */
@NullMarked
final class ListedKeys {

    private record Origin(Bytes encoded, Bytes stored) {}

    private final Map<Identity, Origin> origins = new ConcurrentHashMap<>();
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    void add(Object key, Bytes encoded, Bytes stored) {
        for (Reference<?> gone = collected.poll(); gone != null; gone = collected.poll()) {
            origins.remove(gone);
        }
        origins.put(new Identity(key, collected), new Origin(encoded, stored));
    }

    /** Returns the bytes that a key was decoded from, unless the caller has changed it since. */
    Bytes storedForm(Object key, Bytes encoded) {
        Origin origin = origins.isEmpty() ? null : origins.get(new Identity(key, null));
        return origin != null && origin.encoded.equals(encoded) ? origin.stored : encoded;
    }

    private static final class Identity extends WeakReference<Object> {
        private final int hash;

        Identity(Object key, @Nullable ReferenceQueue<Object> queue) {
            super(key, queue);
            this.hash = System.identityHashCode(key);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other == this || (other instanceof Identity that && !refersTo(null) && refersTo(that.get()));
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }
}
