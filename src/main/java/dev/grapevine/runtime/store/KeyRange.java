package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeEditor;
import java.util.Iterator;
import java.util.Map;

/** The keys that a subscriber watches: one key, or all that start with a prefix. */
record KeyRange(Bytes start, boolean isPrefix) {

    static final KeyRange ALL = prefix(Bytes.EMPTY);

    /** Up to this many entries are cheaper to copy than to cut out, which rebalances the tree at both ends. */
    private static final int MAX_COPIED = 64;

    static KeyRange key(Bytes key) {
        return new KeyRange(key, false);
    }

    static KeyRange prefix(Bytes prefix) {
        return new KeyRange(prefix, true);
    }

    boolean isAll() {
        return isPrefix && start.length() == 0;
    }

    boolean differs(SortedTree<Siblings> before, SortedTree<Siblings> after) {
        return slice(after).changesSince(slice(before)).hasNext();
    }

    /** Returns the entries in this range, in logarithmic time. The result does not retain the other entries. */
    SortedTree<Siblings> slice(SortedTree<Siblings> version) {
        if (isAll()) {
            return version;
        } else if (!isPrefix) {
            return SortedTree.<Siblings>empty().with(start, version.get(start));
        }
        int from = version.indexOf(start);
        int to = endIndex(version);
        if (to - from > MAX_COPIED) {
            return version.without(to, version.size()).without(0, from);
        }
        TreeEditor<Siblings> copy = SortedTree.<Siblings>empty().edit();
        Iterator<Map.Entry<Bytes, Siblings>> entries = version.iterator(start);
        for (int i = from; i < to; i++) {
            Map.Entry<Bytes, Siblings> entry = entries.next();
            copy.put(entry.getKey(), entry.getValue());
        }
        return copy.version();
    }

    /** Returns the index after the last key with the prefix. */
    private int endIndex(SortedTree<Siblings> version) {
        byte[] successor = start.toArray();
        for (int i = successor.length - 1; i >= 0; i--) {
            if (++successor[i] != 0) { // 0xFF carries
                return version.indexOf(Bytes.wrap(successor, 0, i + 1));
            }
        }
        return version.size();
    }
}
