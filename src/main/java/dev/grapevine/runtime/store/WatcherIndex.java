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

    private static final int SINGLE_KEYS = -1;

    /** A table for {@link #SINGLE_KEYS}, and one for each length of prefix. None is empty. */
    private final NavigableMap<Integer, Map<Bytes, Group>> tables = new TreeMap<>();

    private static int tableOf(KeyRange range) {
        return range.isPrefix() ? range.start().length() : SINGLE_KEYS;
    }

    synchronized void add(KeyRange range, StoreWatcher<?> watcher) {
        Map<Bytes, Group> table = tables.computeIfAbsent(tableOf(range), unused -> new LinkedHashMap<>());
        table.computeIfAbsent(range.start(), unused -> new Group(range))
                .watchers
                .add(watcher);
    }

    synchronized void remove(KeyRange range, StoreWatcher<?> watcher) {
        tables.computeIfPresent(tableOf(range), (unused, table) -> {
            Group group = table.get(range.start());
            if (group != null && group.watchers.remove(watcher) && group.watchers.isEmpty()) {
                table.remove(range.start());
            }
            return table.isEmpty() ? null : table;
        });
    }

    synchronized boolean isEmpty() {
        return tables.isEmpty();
    }

    synchronized List<StoreWatcher<?>> all() {
        return groups().flatMap(group -> group.watchers.stream()).toList();
    }

    private Stream<Group> groups() {
        return tables.values().stream().flatMap(table -> table.values().stream());
    }

    /** Reports a step to the watchers that it concerns, and returns them. */
    synchronized List<StoreWatcher<?>> changed(
            SortedTree<Siblings> before, SortedTree<Siblings> after, List<Effect> effects) {
        List<StoreWatcher<?>> notified = new ArrayList<>();
        Group whole = tables.getOrDefault(0, Map.of()).get(Bytes.EMPTY);
        if (whole != null) {
            report(whole, after, effects, notified);
        }
        if (tables.size() > (whole == null ? 0 : 1)) {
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
        int groups = tables.values().stream().mapToInt(Map::size).sum();
        for (int i = 0; i < groups && differences.hasNext(); i++) {
            forEachContaining(differences.next().key(), visitor);
        }
        if (differences.hasNext()) {
            groups().filter(group -> !group.range.isAll() && group.range.differs(before, after))
                    .forEach(visitor);
        }
    }

    /** Visits the groups of a key and of its non-empty prefixes, with at most one lookup per byte of the key. */
    private void forEachContaining(Bytes key, Consumer<Group> visitor) {
        tables.headMap(key.length(), true).forEach((length, table) -> {
            Group group = table.get(length == SINGLE_KEYS ? key : key.slice(0, length));
            if (group != null && !group.range.isAll()) {
                visitor.accept(group);
            }
        });
    }
}
