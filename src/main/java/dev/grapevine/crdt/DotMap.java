package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A delta-state CRDT map: the writes that have not been superseded, and one causal context for all keys (Almeida,
 * Shoker, Baquero, "Delta state replicated data types", 2018; Preguiça et al., "Dotted version vectors", 2010).
 *
 * <p>Each write and each removal is an operation with its own dot and the dots of the same key that it supersedes. The
 * state is a function of the set of applied operations, regardless of their order: a key holds the writes that no
 * applied operation supersedes. A removal leaves only its dot in the context, so there are no per-key tombstones, and a
 * removed write cannot be resurrected because its dot is in the context too.
 *
 * <p><b>Invariant:</b> an operation is applied only after every dot that it supersedes ({@link #firstMissing}). Simply
 * marking superseded dots as applied would be wrong. Suppose <i>b</i> supersedes <i>a</i>, and <i>c</i> supersedes
 * <i>b</i>: a replica that holds <i>a</i>, receives <i>c</i> and marks <i>b</i> as applied never learns that <i>a</i>
 * was superseded. With the invariant, the context is closed under supersession, equal contexts imply equal content, and
 * joining two replicas requires only their entries and contexts. Not thread-safe.
 */
public final class DotMap {

    /** The entries of an empty map. Trees derived from it sum their entries' hashes and track the earliest expiry. */
    public static final SortedTree<Siblings> NOTHING = SortedTree.summing(new Measure<>() {
        @Override
        public long hash(Bytes key, Siblings held) {
            return ContentHash.of(key, held);
        }

        @Override
        public long weight(int keyLength, Siblings held) {
            return HeapWeights.entry(keyLength, held);
        }

        @Override
        public long due(Siblings held) {
            return held.deadline();
        }
    });

    private final DotSet context;
    private final TreeEditor<Siblings> entries;
    private @Nullable StateMerge merge;

    /** Creates a map to which no operation has been applied. */
    public DotMap() {
        this(CausalContext.EMPTY);
    }

    /**
     * Creates a map whose entries have all been removed.
     *
     * @param applied the operations that have been applied to it
     */
    public DotMap(CausalContext applied) {
        this(new Snapshot(applied, NOTHING));
    }

    /** Creates a map that continues from a state. */
    public DotMap(Snapshot state) {
        this.context = DotSet.of(state.context());
        this.entries = state.entries().edit();
    }

    /**
     * An immutable point-in-time state.
     *
     * @param context all applied operations
     * @param entries all writes that those operations have not superseded
     */
    public record Snapshot(CausalContext context, SortedTree<Siblings> entries) {}

    /** Returns the applied operations as a live set, which callers must only read. */
    public DotSet context() {
        return context;
    }

    /** Returns the current entries as an immutable version. The next writes copy their paths, so call it per batch. */
    public SortedTree<Siblings> entries() {
        return entries.version();
    }

    /** Returns the current writes of a key, or null if there are none. */
    public @Nullable Siblings get(Bytes key) {
        return entries.get(key);
    }

    /**
     * Searches a batch of keys together, so that the operations on them that follow wait for fewer cache misses. Has no
     * visible effect.
     */
    public void locate(List<Bytes> keys) {
        entries.locate(keys);
    }

    /** Returns the current state without copying the entries. */
    public Snapshot snapshot() {
        return new Snapshot(context.toContext(), entries());
    }

    /** Returns the first of the dots that has not been applied, or null if all have been. */
    public @Nullable Dot firstMissing(List<Dot> dots) {
        for (int i = 0; i < dots.size(); i++) { // hot path: avoids an iterator
            if (!context.contains(dots.get(i))) {
                return dots.get(i);
            }
        }
        return null;
    }

    /**
     * Applies a new operation whose superseded dots have all been applied.
     *
     * @param key the operation's key
     * @param dot the operation's dot
     * @param written the written value, with the same dot, or null for a removal
     * @param superseded the dots of the same key that the operation replaces
     * @return the resulting change of the key, or null if there is none
     * @throws IllegalStateException if the operation was already applied, or a superseded dot was not
     */
    public @Nullable KeyChange apply(Bytes key, Dot dot, @Nullable Sibling written, List<Dot> superseded) {
        if (firstMissing(superseded) != null || !context.add(dot)) {
            throw new IllegalStateException(
                    "Operation " + dot + " must be applied only once, and after the operations that it supersedes");
        }
        if (merge != null) {
            merge.touched(key);
        }
        Siblings before = get(key);
        Siblings kept = before == null || superseded.isEmpty() ? before : without(before, superseded);
        Siblings after = written == null ? kept : kept == null ? written : kept.with(written);
        if (after != before) {
            entries.put(key, after);
        }
        return KeyChange.between(key, before, after);
    }

    private static @Nullable Siblings without(Siblings siblings, List<Dot> superseded) {
        if (superseded.size() == 1 && siblings instanceof Sibling only) { // hot path: avoids a lambda and a dot
            return only.contains(superseded.get(0)) ? null : only;
        }
        Collection<Dot> gone = superseded.size() < 8 ? superseded : new HashSet<>(superseded);
        return siblings.filter(sibling -> !gone.contains(sibling.dot()));
    }

    /**
     * Starts to merge another replica's state incrementally. Operations may be applied between the steps. The merged
     * state becomes visible atomically when the merge is {@linkplain StateMerge#complete() completed}.
     *
     * @param other the other state
     * @return the merge, which must be completed or abandoned
     * @throws IllegalStateException if another merge is in progress
     */
    public StateMerge merge(Snapshot other) {
        return merge(other, null);
    }

    /**
     * Starts a merge like {@link #merge(Snapshot)}.
     *
     * @param other the other state
     * @param added called, possibly more than once, with the future writes of each key that gains something from the
     *     other state. Passing null is faster for a map to which nothing has been applied
     * @return the merge
     */
    StateMerge merge(Snapshot other, @Nullable BiConsumer<Bytes, Siblings> added) {
        if (merge != null) {
            throw new IllegalStateException("Cannot start a merge while another is in progress");
        }
        StateMerge begun = new StateMerge(this, other, added);
        merge = begun;
        return begun;
    }

    /**
     * Repairs entries that have diverged although all operations were applied.
     *
     * @param held an earlier version of the entries
     * @param right the correct entries at that time, derived from {@code held}
     * @return the replacements; keys that have changed since {@code held} are skipped
     * @throws IllegalStateException if a merge is in progress
     */
    public List<TreeChange<Siblings>> replace(SortedTree<Siblings> held, SortedTree<Siblings> right) {
        if (merge != null) {
            throw new IllegalStateException("Cannot replace entries while a merge is in progress");
        }
        List<TreeChange<Siblings>> changes = new ArrayList<>();
        right.changesSince(held).forEachRemaining(change -> {
            if (entries.get(change.key()) == change.before()) {
                changes.add(change);
            }
        });
        changes.forEach(change -> entries.put(change.key(), change.after()));
        return changes;
    }

    /** Ends the merge and, unless it was abandoned, replaces the entries with its result. */
    void merged(@Nullable SortedTree<Siblings> result, DotSet applied) {
        merge = null;
        if (result != null) {
            entries.reset(result);
            context.addAll(applied);
        }
    }
}
