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
 * A map as a delta-state CRDT: the writes that nothing has superseded, and one causal context for all keys. (Almeida,
 * Shoker, Baquero, "Delta state replicated data types", 2018; Preguiça et al., "Dotted version vectors", 2010.)
 *
 * <p>Each write and each removal is an operation with a dot of its own and the dots of the same key that it supersedes.
 * The state is a function of the set of operations applied, whatever their order: a key holds the writes of the set that
 * no operation of the set supersedes. A removal leaves nothing but its dot in the context, so there are no tombstones,
 * and a write that was removed cannot come back since its dot is in the context too.
 *
 * <p><b>The one rule:</b> an operation is applied only when every dot that it supersedes has been ({@link
 * #firstMissing}). Counting superseded dots as applied instead would be wrong: let <i>b</i> supersede <i>a</i>, and
 * <i>c</i> supersede <i>b</i>; who holds <i>a</i>, hears <i>c</i> and takes <i>b</i> for known never learns that <i>b</i>
 * had superseded <i>a</i>. With the rule the context is closed under supersession, equal contexts mean equal content, and
 * a join of two replicas needs only their entries and contexts. Not thread-safe.
 */
public final class DotMap {

    /** What a map holds to which nothing has been applied. Its versions add up the hashes of their entries, and know the first deadline. */
    public static final SortedTree<Siblings> NOTHING = SortedTree.summing(new Measure<>() {
        @Override
        public long hash(Bytes key, Siblings held) {
            return ContentHash.of(key, held);
        }

        @Override
        public long due(Siblings held) {
            return held.deadline();
        }
    });

    private final DotSet context;
    private final BufferedTree<Siblings> entries = new BufferedTree<>(NOTHING);
    private @Nullable StateMerge merge;

    /** A map to which nothing has been applied. */
    public DotMap() {
        this(CausalContext.EMPTY);
    }

    /**
     * A map that holds nothing any more.
     *
     * @param applied the operations that have been applied to it
     */
    public DotMap(CausalContext applied) {
        this.context = DotSet.of(applied);
    }

    /**
     * The state of one moment.
     *
     * @param context every operation applied
     * @param entries every write that none of them superseded
     */
    public record Snapshot(CausalContext context, SortedTree<Siblings> entries) {}

    /**
     * The operations applied so far.
     *
     * @return the live set; only to be read
     */
    public DotSet context() {
        return context;
    }

    /**
     * What the keys hold now.
     *
     * @return a version that does not change
     */
    public SortedTree<Siblings> entries() {
        return entries.version();
    }

    /**
     * What one key holds now.
     *
     * @param key the key
     * @return its writes, or null if there are none
     */
    public @Nullable Siblings get(Bytes key) {
        return entries.get(key);
    }

    /**
     * The state now, without a copy of the entries.
     *
     * @return a snapshot
     */
    public Snapshot snapshot() {
        return new Snapshot(context.toContext(), entries());
    }

    /**
     * The first of some dots that has not been applied.
     *
     * @param dots the dots
     * @return one of them, or null if all have been applied
     */
    public @Nullable Dot firstMissing(List<Dot> dots) {
        for (int i = 0; i < dots.size(); i++) { // for each operation, so without an iterator
            if (!context.contains(dots.get(i))) {
                return dots.get(i);
            }
        }
        return null;
    }

    /**
     * Applies an operation that has not been applied before and supersedes nothing but what has been.
     *
     * @param key its key
     * @param dot its dot
     * @param written what it writes, under the same dot, or null for a removal
     * @param superseded the dots of the same key that it replaces
     * @return the change of what the key holds, or null if there is none
     * @throws IllegalStateException if it was applied before, or supersedes something that was not
     */
    public @Nullable KeyChange apply(Bytes key, Dot dot, @Nullable Sibling written, List<Dot> superseded) {
        if (firstMissing(superseded) != null || !context.add(dot)) {
            throw new IllegalStateException(dot + " must be applied once, and after what it supersedes");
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
        Collection<Dot> gone = superseded.size() < 8 ? superseded : new HashSet<>(superseded);
        return siblings.filter(sibling -> !gone.contains(sibling.dot()));
    }

    /**
     * Takes in another replica's state: what either has applied has then been applied here.
     *
     * @param other the other state
     * @return the changes, in the order of the keys
     * @throws IllegalStateException if a merge is under way
     */
    public List<KeyChange> join(Snapshot other) {
        StateMerge all = merge(other);
        while (!all.step(Integer.MAX_VALUE)) {}
        List<KeyChange> changes = new ArrayList<>();
        SortedTree<Siblings> before = all.complete();
        entries().changesSince(before).forEachRemaining(changed -> {
            KeyChange change = KeyChange.between(changed.key(), changed.before(), changed.after());
            if (change != null) {
                changes.add(change);
            }
        });
        return changes;
    }

    /**
     * Begins to take in another replica's state in steps, between which operations are applied as ever. This map shows
     * nothing of it before the merge is {@linkplain StateMerge#complete() completed}, and then all of it.
     *
     * @param other the other state
     * @return the merge, to be completed or abandoned
     * @throws IllegalStateException if another one is under way
     */
    public StateMerge merge(Snapshot other) {
        return merge(other, null);
    }

    /**
     * Begins to take in a state, as {@link #merge(Snapshot)}.
     *
     * @param other the other state
     * @param added is told what each key will hold that gets something from the other state, maybe more than once; null to tell nobody,
     *     which takes less time where nothing has been applied yet
     * @return the merge
     */
    StateMerge merge(Snapshot other, @Nullable BiConsumer<Bytes, Siblings> added) {
        if (merge != null) {
            throw new IllegalStateException("One state is merged after the other");
        }
        StateMerge begun = new StateMerge(this, other, added);
        merge = begun;
        return begun;
    }

    /**
     * Puts right what this map holds wrongly although all operations have been applied.
     *
     * @param held what it held at a time
     * @param right what it should have held then, as a version made of that
     * @return what was replaced: keys that have changed since are left as they are
     * @throws IllegalStateException if a merge is under way
     */
    public List<TreeChange<Siblings>> replace(SortedTree<Siblings> held, SortedTree<Siblings> right) {
        if (merge != null) {
            throw new IllegalStateException("A state is being merged");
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

    /** A merge is over: its result, if it has one, takes the place of the entries. */
    void merged(@Nullable SortedTree<Siblings> result, DotSet applied) {
        merge = null;
        if (result != null) {
            entries.replace(result);
            context.addAll(applied);
        }
    }
}
