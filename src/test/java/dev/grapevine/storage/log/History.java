package dev.grapevine.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotMaps;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.JournalEntry;
import dev.grapevine.protocol.step.StoredState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Makes journal entries as a member would, and remembers every operation, to judge what a load returns. */
final class History {

    static final long EMPTIED_AT = 1_700_000_000_000L;

    /** Batches with every kind of change. Later ones depend on earlier ones, and so are affected by their loss. */
    static final List<Consumer<History>> BATCHES = List.of(
            history -> history.write("s", 1, "a", "1").write("s", 1, "b", "1").write("emptied", 1, "x", "1"),
            history -> history.writeConcurrently("s", 2, "a", "2").write("s", 2, "b", null),
            history -> history.write("s", 1, "c", "1").write("s", 1, "d", "1"),
            history -> history.transfer(
                            "s", peer -> peer.write("s", 3, "c", null).write("s", 3, "e", "1"))
                    .transfer("new", peer -> peer.write("new", 3, "y", "1").write("new", 3, "z", "1")),
            history -> history.write("s", 1, "e", "2").write("s", 1, "b", "2").write("emptied", 2, "x", null),
            history -> history.compact("emptied").write("new", 1, "y", null),
            history -> history.write("s", 2, "d", null).write("s", 2, "f", "1"));

    private final Map<String, DotMap> stores = new TreeMap<>();
    private final Map<String, List<Operation>> operations = new HashMap<>();
    private final Set<String> compacted = new HashSet<>();
    private final List<JournalEntry> journal = new ArrayList<>();
    private long millis;

    static Origin member(int number) {
        return new Origin(new MemberId(7, number), 1);
    }

    private DotMap store(String name) {
        return stores.computeIfAbsent(name, absent -> new DotMap());
    }

    History write(String store, int member, String key, @Nullable String value) {
        return writeBytes(store, member, key, value == null ? null : Bytes.utf8(value));
    }

    History writeBytes(String store, int member, String key, @Nullable Bytes value) {
        Siblings held = store(store).get(Bytes.utf8(key));
        List<Dot> superseded =
                held == null ? List.of() : held.all().stream().map(Sibling::dot).toList();
        return apply(store, member, key, value, superseded);
    }

    History writeConcurrently(String store, int member, String key, String value) {
        return apply(store, member, key, Bytes.utf8(value), List.of());
    }

    private History apply(String store, int member, String key, @Nullable Bytes value, List<Dot> superseded) {
        DotMap map = store(store);
        Dot dot = new Dot(member(member), map.context().run(member(member)) + 1);
        Operation operation = new Operation(dot, new HybridTimestamp(++millis, 0), Bytes.utf8(key), value, superseded);
        map.apply(operation.key(), dot, value == null ? null : new Sibling(dot, operation.stamp(), value), superseded);
        operations.computeIfAbsent(store, absent -> new ArrayList<>()).add(operation);
        journal.add(new JournalEntry.Applied(store, operation, 0));
        return this;
    }

    /** Journals a peer's writes as one state transfer. */
    History transfer(String store, Consumer<History> writes) {
        SortedTree<Siblings> before = store(store).entries();
        int position = journal.size();
        writes.accept(this);
        journal.subList(position, journal.size()).clear();
        journal.add(new JournalEntry.Replaced(before, stored(store)));
        return this;
    }

    History compact(String store) {
        compacted.add(store);
        journal.add(new JournalEntry.Replaced(DotMap.NOTHING, stored(store)));
        return this;
    }

    private StoredState stored(String store) {
        return new StoredState(store, store(store).snapshot(), compacted.contains(store) ? EMPTIED_AT : 0);
    }

    /** Appends the changes since the last call as one batch. */
    void appendTo(Start start) {
        start.directory.append(List.copyOf(journal));
        journal.clear();
    }

    /** Appends and syncs each of the batches. */
    void play(List<Consumer<History>> batches, Start start) {
        for (Consumer<History> batch : batches) {
            batch.accept(this);
            appendTo(start);
            start.directory.sync();
        }
    }

    List<StoredState> state() {
        return stores.keySet().stream().map(this::stored).toList();
    }

    Map<String, StoreContent> content() {
        return StoreContent.of(state());
    }

    /** Asserts that each store is the result of exactly the operations in its context, and that a peer completes it. */
    void assertOnlyHoles(Start loaded, String as) {
        assertThat(stores.keySet()).as(as).containsAll(loaded.content().keySet());
        for (StoredState stored : loaded.stores) {
            DotSet context = DotSet.of(stored.state().context());
            assertThat(StoreContent.of(stored.state())).as(as).isEqualTo(resultOf(stored.store(), context));

            DotMap.Snapshot complete = store(stored.store()).snapshot();
            DotMap restarted = new DotMap(stored.state());
            DotMap peer = new DotMap(complete);
            DotMaps.join(restarted, complete);
            DotMaps.join(peer, stored.state());
            assertThat(StoreContent.of(restarted.snapshot()))
                    .as(as)
                    .isEqualTo(StoreContent.of(peer.snapshot()))
                    .isEqualTo(StoreContent.of(complete));
        }
    }

    /** The context of the result also has the superseded dots, so it differs from one that lacks any. */
    private StoreContent resultOf(String store, DotSet context) {
        DotSet applied = new DotSet();
        Map<Dot, Operation> writes = new HashMap<>();
        for (Operation one : operations.get(store)) {
            if (context.contains(one.dot())) {
                applied.add(one.dot());
                one.superseded().forEach(applied::add);
                one.superseded().forEach(writes::remove);
                if (one.value() != null) {
                    writes.put(one.dot(), new Operation(one.dot(), one.stamp(), one.key(), one.value(), List.of()));
                }
            }
        }
        return new StoreContent(applied.toContext(), Set.copyOf(writes.values()));
    }

    /** Returns the loaded writes of a store, such as {@code "a=1"}. */
    static List<String> writes(Start loaded, String store) {
        return loaded.content().get(store).writes().stream()
                .map(write -> write.key().utf8() + "=" + write.value().utf8())
                .sorted()
                .toList();
    }
}
