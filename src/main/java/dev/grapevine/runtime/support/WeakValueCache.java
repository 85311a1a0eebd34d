package dev.grapevine.runtime.support;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One value a name, shared by all who ask, for as long as anybody refers to it: names that nobody uses any more cost nothing.
 * From any thread.
 *
 * @param <V> type of the values
 */
public final class WeakValueCache<V> {

    private static final class Place<V> extends WeakReference<V> {
        private final String name;

        Place(String name, V value, ReferenceQueue<V> left) {
            super(value, left);
            this.name = name;
        }
    }

    private final Map<String, Place<V>> places = new ConcurrentHashMap<>();
    private final ReferenceQueue<V> left = new ReferenceQueue<>();

    /** The value of a name; made if nobody refers to one. */
    public V of(String name, Supplier<V> making) {
        forgetLeft();
        V value = find(name);
        while (value == null) {
            V made = making.get();
            places.merge(name, new Place<>(name, made, left), (there, added) -> there.get() == null ? added : there);
            value = find(name);
        }
        return value;
    }

    public @Nullable V find(String name) {
        Place<V> place = places.get(name);
        return place == null ? null : place.get();
    }

    private void forgetLeft() {
        for (Reference<?> gone = left.poll(); gone != null; gone = left.poll()) {
            if (gone instanceof Place<?> place) {
                places.remove(place.name, place);
            }
        }
    }

    public void forEach(BiConsumer<String, V> visitor) {
        places.forEach((name, place) -> {
            V value = place.get();
            if (value != null) {
                visitor.accept(name, value);
            }
        });
    }
}
