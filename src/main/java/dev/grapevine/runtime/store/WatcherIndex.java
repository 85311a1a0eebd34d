package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeChange;
import dev.grapevine.protocol.step.Effect;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The watchers of a store by {@link KeyRange}, so that a step costs only the watchers of the keys that it changes.
 *
 * <p>A watcher sees its range as if it were the whole store. It never receives a version with other keys, which it
 * would retain for as long as its own keys do not change.
 *
 * <p>It has a lock of its own, because a view is completed by threads that hold the lock of its twin.
 */
final class WatcherIndex {

    /** The watchers of one range, in the order of subscription. Compared by identity. */
    private static final class Group {
        final KeyRange range;
        final Set<StoreWatcher<?>> watchers = new LinkedHashSet<>(2);

        Group(KeyRange range) {
            this.range = range;
        }
    }

    private Map<Bytes, Group> keys = new LinkedHashMap<>();

    /** The watchers of the whole store have the empty prefix. */
    private final NavigableMap<Bytes, Group> prefixes = new TreeMap<>();

    synchronized void add(KeyRange range, StoreWatcher<?> watcher) {
        groupsLike(range)
                .computeIfAbsent(range.start(), start -> new Group(range))
                .watchers
                .add(watcher);
    }

    synchronized void remove(KeyRange range, StoreWatcher<?> watcher) {
        Group group = groupsLike(range).get(range.start());
        if (group != null && group.watchers.remove(watcher) && group.watchers.isEmpty()) {
            groupsLike(range).remove(range.start());
            if (keys.isEmpty()) {
                keys = new LinkedHashMap<>(); // a hash table never shrinks
            }
        }
    }

    private Map<Bytes, Group> groupsLike(KeyRange range) {
        return range.isPrefix() ? prefixes : keys;
    }

    synchronized boolean isEmpty() {
        return keys.isEmpty() && prefixes.isEmpty();
    }

    synchronized List<StoreWatcher<?>> all() {
        return groups().flatMap(group -> group.watchers.stream()).toList();
    }

    private Stream<Group> groups() {
        return Stream.concat(keys.values().stream(), prefixes.values().stream());
    }

    /** Reports a step to the watchers that it concerns, and returns them. */
    synchronized List<StoreWatcher<?>> changed(
            SortedTree<Siblings> before, SortedTree<Siblings> after, List<Effect> effects) {
        List<StoreWatcher<?>> notified = new ArrayList<>();
        Group whole = prefixes.get(Bytes.EMPTY);
        if (whole != null) {
            report(whole, after, effects, notified);
        }
        if (keys.size() + prefixes.size() > (whole == null ? 0 : 1)) {
            route(before, after, effects)
                    .forEach((group, own) -> report(group, group.range.slice(after), own, notified));
        }
        return notified;
    }

    private static void report(
            Group group, SortedTree<Siblings> entries, List<Effect> effects, List<StoreWatcher<?>> notified) {
        for (StoreWatcher<?> watcher : group.watchers) {
            watcher.changed(entries, effects);
            notified.add(watcher);
        }
    }

    /** Returns the groups of keys and prefixes that a step concerns, each with the effects on its range. */
    private Map<Group, List<Effect>> route(
            SortedTree<Siblings> before, SortedTree<Siblings> after, List<Effect> effects) {
        Map<Group, List<Effect>> routed = new LinkedHashMap<>();
        // A transfer names no keys, so its groups are found by comparing the versions.
        if (effects.stream().anyMatch(Effect.StateMerged.class::isInstance)) {
            forEachDiffering(before, after, group -> routed.putIfAbsent(group, new ArrayList<>(1)));
        }
        for (Effect effect : effects) {
            if (effect instanceof Effect.StoreChanged batch) {
                for (Effect.StoreChanged.Change change : batch.changes()) {
                    forEachContaining(change.key(), group -> routed.computeIfAbsent(group, unused -> new ArrayList<>(1))
                            .add(new Effect.StoreChanged(batch.store(), List.of(change))));
                }
            } else if (effect instanceof Effect.StateMerged transfer) {
                routed.forEach((group, own) -> own.add(new Effect.StateMerged(
                        transfer.store(),
                        group.range.slice(transfer.before()),
                        group.range.slice(transfer.entries()),
                        transfer.from())));
            }
        }
        return routed;
    }

    /**
     * Visits the groups whose entries differ between two versions. It walks the differences or the groups, whichever
     * are fewer, because a transfer can change millions of keys and this runs on the event loop.
     */
    private void forEachDiffering(SortedTree<Siblings> before, SortedTree<Siblings> after, Consumer<Group> visitor) {
        Iterator<TreeChange<Siblings>> differences = after.changesSince(before);
        for (int left = keys.size() + prefixes.size(); left > 0 && differences.hasNext(); left--) {
            forEachContaining(differences.next().key(), visitor);
        }
        if (differences.hasNext()) {
            groups().filter(group -> !group.range.isAll() && group.range.differs(before, after))
                    .forEach(visitor);
        }
    }

    /**
     * Visits the groups of a key and of its non-empty prefixes. Each lookup finds a prefix or shortens the part of the
     * key that can still match, so the key's length bounds their number.
     */
    private void forEachContaining(Bytes key, Consumer<Group> visitor) {
        Group exact = keys.get(key);
        if (exact != null) {
            visitor.accept(exact);
        }
        Map.Entry<Bytes, Group> candidate = prefixes.floorEntry(key);
        while (candidate != null && candidate.getKey().length() > 0) {
            Bytes prefix = candidate.getKey();
            if (key.startsWith(prefix)) {
                visitor.accept(candidate.getValue());
                candidate = prefixes.lowerEntry(prefix);
            } else {
                candidate = prefixes.floorEntry(key.slice(0, key.asByteBuffer().mismatch(prefix.asByteBuffer())));
            }
        }
    }
}
