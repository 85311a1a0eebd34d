package dev.grapevine.runtime.topic;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A thread-safe set in insertion order that is iterated without a lock. It is copied on the first read after a change,
 * whereas copying on every write would make a burst of subscriptions take quadratic time.
 */
final class SnapshotSet<E> {

    private final Set<E> elements = new LinkedHashSet<>(2);
    private volatile @Nullable List<E> snapshot;

    synchronized void add(E element) {
        elements.add(element);
        snapshot = null;
    }

    synchronized boolean remove(E element) {
        snapshot = null;
        return elements.remove(element);
    }

    synchronized boolean isEmpty() {
        return elements.isEmpty();
    }

    List<E> snapshot() {
        List<E> current = snapshot;
        return current != null ? current : copy();
    }

    private synchronized List<E> copy() {
        List<E> copy = List.copyOf(elements);
        snapshot = copy;
        return copy;
    }
}
