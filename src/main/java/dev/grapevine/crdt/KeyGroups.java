package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Keys in groups, of which one can be looked at again as a whole, some keys at a time.
 *
 * @param <G> what names a group
 */
final class KeyGroups<G extends Comparable<G>> {

    private final TreeMap<G, TreeSet<Bytes>> groups = new TreeMap<>();

    /** Groups to be looked at, each with the key from which on that has yet to be done. */
    private final TreeMap<G, Bytes> changed = new TreeMap<>();

    void add(G group, Bytes key) {
        groups.computeIfAbsent(group, name -> new TreeSet<>()).add(key);
    }

    void remove(G group, Bytes key) {
        TreeSet<Bytes> keys = groups.get(group);
        if (keys != null && keys.remove(key) && keys.isEmpty()) {
            groups.remove(group);
        }
    }

    /** The keys of a group, as they are now. */
    List<Bytes> of(G group) {
        return List.copyOf(groups.getOrDefault(group, new TreeSet<>()));
    }

    /** All keys of a group are to be looked at. */
    void changed(G group) {
        if (groups.containsKey(group)) {
            changed.put(group, Bytes.EMPTY);
        }
    }

    boolean isLookedAt() {
        return changed.isEmpty();
    }

    /** The group that is looked at next. */
    G next() {
        return changed.firstKey();
    }

    /** The next keys of that group; what follows them has its turn later. */
    List<Bytes> take(int most) {
        G group = next();
        Iterator<Bytes> following = groups.getOrDefault(group, new TreeSet<>())
                .tailSet(changed.get(group), true)
                .iterator();
        List<Bytes> some = new ArrayList<>();
        while (following.hasNext() && some.size() < most) {
            some.add(following.next());
        }
        if (following.hasNext()) {
            changed.put(group, following.next());
        } else {
            changed.remove(group);
        }
        return some;
    }
}
