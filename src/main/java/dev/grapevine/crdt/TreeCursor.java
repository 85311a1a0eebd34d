package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/** A forward cursor over a tree in key order, which can skip a subtree without opening it. */
final class TreeCursor<V> implements Iterator<Map.Entry<Bytes, V>> {

    /** An opened node and the index of its next item. */
    private static final class Position<V> {
        final TreeNode<V> node;
        int next;

        Position(TreeNode<V> node, int next) {
            this.node = node;
            this.next = next;
        }

        boolean isPast() {
            return next == node.width();
        }
    }

    /** The path from the top to the current node. At the end of the iteration, only the top remains. */
    private final List<Position<V>> path = new ArrayList<>();

    private Position<V> position;
    private int opened;

    TreeCursor(TreeNode<V> root, @Nullable Bytes from) {
        // A virtual parent of the root allows the whole tree to be skipped too.
        this.position = new Position<>(root.newParent(), root.size == 0 ? 1 : 0);
        path.add(position);
        if (from != null) {
            byte[] first = ByteArrays.of(from);
            for (TreeNode<V> next = subtree(); next != null; next = subtree()) {
                open(next);
                int index = next.isLeaf() ? next.indexOf(first, 0) : next.childOf(first);
                position.next = index < 0 ? -index - 1 : index;
            }
            leavePast();
        }
    }

    private void leavePast() {
        while (position.isPast() && path.size() > 1) {
            path.remove(path.size() - 1);
            position = path.get(path.size() - 1);
        }
    }

    /** Returns the next subtree, or null if the cursor is at an entry or at the end. */
    @Nullable TreeNode<V> subtree() {
        return position.node.isLeaf() || position.isPast() ? null : position.node.child(position.next);
    }

    /** Descends into the next subtree. */
    void open(TreeNode<V> next) {
        position.next++;
        position = new Position<>(next, 0);
        path.add(position);
        opened++;
    }

    /** Returns the number of nodes opened. */
    int opened() {
        return opened;
    }

    /** Returns the key of the next entry, or null at the end. The cursor must not be at a subtree. */
    byte @Nullable [] key() {
        return position.isPast() ? null : position.node.key(position.next);
    }

    /** Returns the value of the next entry. */
    V value() {
        return position.node.value(position.next);
    }

    /** Skips the next subtree or entry. */
    void skip() {
        position.next++;
        leavePast();
    }

    /** Advances this and another cursor past the next entries that their current leaves share. */
    @SuppressWarnings("ReferenceEquality") // versions share the keys and values that did not change
    void skipSharedEntries(TreeCursor<V> other) {
        Position<V> here = position;
        Position<V> there = other.position;
        if (here.node.isLeaf() && there.node.isLeaf()) {
            int left = Math.min(here.node.width() - here.next, there.node.width() - there.next);
            while (left-- > 0
                    && here.node.key(here.next) == there.node.key(there.next)
                    && here.node.value(here.next) == there.node.value(there.next)) {
                here.next++;
                there.next++;
            }
            leavePast();
            other.leavePast();
        }
    }

    @Override
    public boolean hasNext() {
        return !position.isPast();
    }

    /** Opens subtrees until the cursor is at an entry, and returns its key. */
    byte[] descend() {
        for (TreeNode<V> next = subtree(); next != null; next = subtree()) {
            open(next);
        }
        byte[] key = key();
        if (key == null) {
            throw new NoSuchElementException();
        }
        return key;
    }

    @Override
    public Map.Entry<Bytes, V> next() {
        Map.Entry<Bytes, V> entry = Map.entry(Bytes.wrap(descend()), value());
        skip();
        return entry;
    }
}
