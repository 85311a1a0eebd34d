package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Groups of keys, each of which can be rescanned incrementally after it has changed.
 *
 * @param <G> type of the group identifiers
 */
final class KeyGroups<G extends Comparable<G>> {

    private final TreeMap<G, TreeSet<Bytes>> groups = new TreeMap<>();

    /** The groups to rescan, each with the key at which its scan resumes. */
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

    /** Returns a copy of a group's keys. */
    List<Bytes> of(G group) {
        return List.copyOf(groups.getOrDefault(group, new TreeSet<>()));
    }

    /** Schedules a rescan of all keys of a group. */
    void changed(G group) {
        if (groups.containsKey(group)) {
            changed.put(group, Bytes.EMPTY);
        }
    }

    boolean isScanned() {
        return changed.isEmpty();
    }

    /** Returns the group to be scanned next. */
    G next() {
        return changed.firstKey();
    }

    /** Returns the next batch of keys of the {@linkplain #next next} group, and advances its scan. */
    List<Bytes> take(int limit) {
        G group = next();
        Iterator<Bytes> following = groups.getOrDefault(group, new TreeSet<>())
                .tailSet(changed.get(group), true)
                .iterator();
        List<Bytes> some = new ArrayList<>();
        while (following.hasNext() && some.size() < limit) {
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
