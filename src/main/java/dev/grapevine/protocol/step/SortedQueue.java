package dev.grapevine.protocol.step;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A sorted set that takes constant time while elements are added and removed in order, as most jobs are. */
@NullMarked
final class SortedQueue<E> {

    /** Bounds the work of one operation out of order. Beyond it, the first elements move to the tree. */
    static final int MAX_TAIL = 8_192;

    private final Comparator<E> order;
    private final TreeSet<E> tree;

    /** Ascending, and after all elements of the tree. Null until needed, because most keys have a single job. */
    private @Nullable ArrayDeque<E> tail;

    SortedQueue(Comparator<E> order) {
        this.order = order;
        this.tree = new TreeSet<>(order);
    }

    boolean isEmpty() {
        return tree.isEmpty() && (tail == null || tail.isEmpty());
    }

    E first() {
        return tail == null || !tree.isEmpty() ? tree.first() : tail.getFirst();
    }

    void add(E element) {
        if (isEmpty() || order.compare(element, last()) <= 0) {
            treeUpTo(element).add(element);
            return;
        }
        if (tail == null) {
            tail = new ArrayDeque<>();
        } else if (tail.size() == MAX_TAIL) {
            tree.add(tail.removeFirst());
        }
        tail.addLast(element);
    }

    boolean remove(E element) {
        if (tail != null && !tail.isEmpty() && order.compare(element, tail.getFirst()) == 0) {
            tail.removeFirst();
            return true;
        }
        return treeUpTo(element).remove(element);
    }

    /** Returns all elements. The result is valid until the next change. */
    NavigableSet<E> toSet() {
        if (tail != null) {
            tree.addAll(tail);
            tail = null;
        }
        return tree;
    }

    private E last() {
        return tail == null || tail.isEmpty() ? tree.last() : tail.getLast();
    }

    /** Moves the elements up to a limit into the tree, and returns it. */
    private NavigableSet<E> treeUpTo(E limit) {
        while (tail != null && !tail.isEmpty() && order.compare(tail.getFirst(), limit) <= 0) {
            tree.add(tail.removeFirst());
        }
        return tree;
    }
}
