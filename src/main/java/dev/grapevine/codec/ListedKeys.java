package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.NullMarked;

/**
 * The stored bytes of decoded keys that encode differently, such as those of a version with other fields. A key is known
 * by its identity, because an equal one that the caller creates names another entry, and only while the caller holds it.
 */
@NullMarked
final class ListedKeys {

    private static final class Origin extends WeakReference<Object> {
        private final Bytes encoded;
        private final Bytes stored;

        Origin(Object key, Bytes encoded, Bytes stored, ReferenceQueue<Object> queue) {
            super(key, queue);
            this.encoded = encoded;
            this.stored = stored;
        }
    }

    /** By the key's own encoding, and the latest first, since callers use a key soon after they have listed it. */
    private final Map<Bytes, Deque<Origin>> origins = new ConcurrentHashMap<>();

    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    synchronized void add(Object key, Bytes encoded, Bytes stored) {
        Set<Bytes> stale = new HashSet<>();
        while (collected.poll() instanceof Origin gone) {
            stale.add(gone.encoded);
        }
        for (Bytes each : stale) {
            origins.computeIfPresent(each, (same, known) -> {
                known.removeIf(origin -> origin.refersTo(null));
                return known.isEmpty() ? null : known;
            });
        }
        origins.computeIfAbsent(encoded, same -> new ConcurrentLinkedDeque<>())
                .push(new Origin(key, encoded, stored, collected));
    }

    /** Returns the bytes that a key was decoded from, unless the caller has changed it since. */
    Bytes storedForm(Object key, Bytes encoded) {
        Deque<Origin> known = origins.isEmpty() ? null : origins.get(encoded);
        return known == null
                ? encoded
                : known.stream()
                        .filter(origin -> origin.refersTo(key))
                        .map(origin -> origin.stored)
                        .findFirst()
                        .orElse(encoded);
    }
}
