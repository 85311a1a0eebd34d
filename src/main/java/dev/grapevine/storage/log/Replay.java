package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeChange;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.StoredState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the stores from any subset of the records. A causal context that covered a lost write would remove that
 * write on every member, so a record that depends on a lost one is skipped too, and peers fill the hole: an operation
 * needs all that it supersedes, and a context needs entries with the recorded root hash.
 */
final class Replay {

    private static final int BATCH_KEYS = 4096;

    private static final class Store {
        final DotMap map;
        long emptiedAt;
        /** The ranges in the context's dot cloud. */
        int ranges;

        Store(DotMap.Snapshot state, long emptiedAt) {
            this.map = new DotMap(state);
            this.emptiedAt = emptiedAt;
            this.ranges = state.context().cloud().size();
        }
    }

    private final Map<String, Store> stores = new LinkedHashMap<>();
    private final List<TreeChange<Siblings>> batch = new ArrayList<>();
    private @Nullable String staging;
    private SortedTree<Siblings> staged = DotMap.NOTHING;
    private long skipped;
    private boolean hasLostRecords;

    void apply(String name, Operation operation) {
        Store store = stores.computeIfAbsent(
                name, absent -> new Store(new DotMap.Snapshot(CausalContext.EMPTY, DotMap.NOTHING), 0));
        DotSet context = store.map.context();
        Dot dot = operation.dot();
        int ranges = store.ranges + addedRanges(context, dot);
        // Holes and a lost pruning must not grow the context beyond a digest. An intact log is replayed whole.
        boolean fits = ranges <= AntiEntropyFrame.MAX_RANGES
                && (context.origins() < AntiEntropyFrame.MAX_ORIGINS || context.names(dot.origin()));
        if ((hasLostRecords && !fits)
                || context.contains(dot)
                || store.map.firstMissing(operation.superseded()) != null) {
            skipped++;
            return;
        }
        Bytes value = operation.value();
        Sibling written = value == null ? null : new Sibling(dot, operation.stamp(), value);
        store.map.apply(operation.key(), dot, written, operation.superseded());
        store.ranges = ranges;
        store.emptiedAt = 0;
    }

    private static int addedRanges(DotSet context, Dot dot) {
        boolean joinsPrevious = dot.counter() == 1 || context.contains(new Dot(dot.origin(), dot.counter() - 1));
        boolean joinsNext = context.ahead() > 0 && context.contains(new Dot(dot.origin(), dot.counter() + 1));
        return 1 - (joinsPrevious ? 1 : 0) - (joinsNext ? 1 : 0);
    }

    void begin(String name, boolean isComplete) {
        Store store = stores.get(name);
        batch.clear();
        staging = name;
        staged = isComplete || store == null ? DotMap.NOTHING : store.map.entries();
    }

    void entry(Bytes key, @Nullable Siblings siblings) {
        if (staging != null) {
            batch.add(new TreeChange<>(key, null, siblings));
            if (batch.size() == BATCH_KEYS) {
                applyBatch();
            }
        }
    }

    private void applyBatch() {
        staged = staged.withAll(batch);
        batch.clear();
    }

    void commit(long rootHash, long emptiedAt, CausalContext context) {
        applyBatch();
        if (staging == null || staged.sum() != rootHash) {
            skipped++;
        } else if (context.equals(CausalContext.EMPTY)) {
            stores.remove(staging);
        } else {
            stores.put(staging, new Store(new DotMap.Snapshot(context, staged), emptiedAt));
        }
        interrupt();
    }

    /** Notes that records are damaged or missing, which also ends an uncommitted state. */
    void recordsLost() {
        hasLostRecords = true;
        interrupt();
    }

    /** Discards an uncommitted state at the end of a file. */
    void interrupt() {
        staging = null;
        staged = DotMap.NOTHING;
        batch.clear();
    }

    /** Returns the number of operations and states that were skipped. */
    long skipped() {
        return skipped;
    }

    List<StoredState> result() {
        List<StoredState> states = new ArrayList<>(stores.size());
        stores.forEach((name, store) -> {
            if (!store.map.context().isEmpty()) {
                states.add(new StoredState(name, store.map.snapshot(), store.emptiedAt));
            }
        });
        return states;
    }
}
