package dev.grapevine.crdt;

import java.util.ArrayList;
import java.util.List;

/** Merges states in one step. */
public final class DotMaps {

    private DotMaps() {}

    /** Joins another replica's state, and returns the changes in key order. */
    public static List<KeyChange> join(DotMap map, DotMap.Snapshot other) {
        StateMerge all = map.merge(other);
        while (!all.step(Integer.MAX_VALUE)) {}
        List<KeyChange> changes = new ArrayList<>();
        SortedTree<Siblings> before = all.complete();
        map.entries().changesSince(before).forEachRemaining(changed -> {
            KeyChange change = KeyChange.between(changed.key(), changed.before(), changed.after());
            if (change != null) {
                changes.add(change);
            }
        });
        return changes;
    }
}
