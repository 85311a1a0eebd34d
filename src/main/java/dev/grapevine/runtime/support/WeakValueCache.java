package dev.grapevine.runtime.support;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread-safe cache of one shared value per name. Values are weakly referenced, so unused names take no memory.
 *
 * @param <V> the type of the values
 */
public final class WeakValueCache<V> {

    private static final class NamedReference<V> extends WeakReference<V> {
        private final String name;

        NamedReference(String name, V value, ReferenceQueue<V> cleared) {
            super(value, cleared);
            this.name = name;
        }
    }

    private final Map<String, NamedReference<V>> references = new ConcurrentHashMap<>();
    private final ReferenceQueue<V> cleared = new ReferenceQueue<>();

    private volatile @Nullable Queue<V> pinned;

    /** Keeps all values from now on, so that the garbage collector cannot change the course of a simulation. */
    public void pinValues() {
        pinned = new ConcurrentLinkedQueue<>();
    }

    /** Returns the value for a name, creating it if it is absent or has been garbage collected. */
    public V of(String name, Supplier<V> factory) {
        expungeCleared();
        V value = find(name);
        while (value == null) {
            V created = factory.get();
            if (pinned != null) {
                pinned.add(created);
            }
            references.merge(
                    name,
                    new NamedReference<>(name, created, cleared),
                    (existing, added) -> existing.get() == null ? added : existing);
            value = find(name);
        }
        return value;
    }

    public @Nullable V find(String name) {
        NamedReference<V> reference = references.get(name);
        return reference == null ? null : reference.get();
    }

    private void expungeCleared() {
        for (Reference<?> stale = cleared.poll(); stale != null; stale = cleared.poll()) {
            if (stale instanceof NamedReference<?> reference) {
                references.remove(reference.name, reference);
            }
        }
    }

    public void forEach(BiConsumer<String, V> visitor) {
        references.forEach((name, reference) -> {
            V value = reference.get();
            if (value != null) {
                visitor.accept(name, value);
            }
        });
    }
}
