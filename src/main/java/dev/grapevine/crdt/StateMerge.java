package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Joins another replica's state into a {@link DotMap} incrementally, while operations continue to be applied to the
 * map.
 *
 * <p>It walks both initial versions in key order and builds the result separately. Keys that operations touched in the
 * meantime are joined again at the end, with their current writes. For all other keys, the growth of the map's context
 * is irrelevant, because an operation affects only its own key. Not thread-safe.
 */
public final class StateMerge {

    /** The cost of joining one key again, relative to a key of the sequential pass. */
    static final int SINGLE_KEY = 8;

    /** Minimum number of touched keys that are joined again per step. */
    private static final int MIN_REJOINED = 16;

    private final DotMap map;
    private final SortedTree<Siblings> received;
    private final DotSet applied;
    private final Iterator<Map.Entry<Bytes, Siblings>> here;
    private final Iterator<Map.Entry<Bytes, Siblings>> there;
    private Map.@Nullable Entry<Bytes, Siblings> mine;
    private Map.@Nullable Entry<Bytes, Siblings> theirs;

    /** Whether the result derives from this map's tree or the received one. Using the larger creates fewer nodes. */
    private final boolean ofMine;

    private final TreeEditor<Siblings> result;
    private final Set<Bytes> touched = new LinkedHashSet<>();
    private int touchedBefore;

    private final @Nullable BiConsumer<Bytes, Siblings> added;

    StateMerge(DotMap map, DotMap.Snapshot other, @Nullable BiConsumer<Bytes, Siblings> added) {
        this.added = added;
        this.map = map;
        this.received = other.entries();
        this.applied = DotSet.of(other.context());
        SortedTree<Siblings> held = map.entries();
        // A replica that has applied nothing adopts the state as it is.
        boolean isFirst = map.context().isEmpty() && added == null;
        this.ofMine = !isFirst && held.size() >= received.size();
        this.result = (ofMine ? held : received).edit();
        this.here = (isFirst ? SortedTree.<Siblings>empty() : held).iterator(null);
        this.there = (isFirst ? SortedTree.<Siblings>empty() : received).iterator(null);
        this.mine = next(here);
        this.theirs = next(there);
    }

    private static Map.@Nullable Entry<Bytes, Siblings> next(Iterator<Map.Entry<Bytes, Siblings>> entries) {
        return entries.hasNext() ? entries.next() : null;
    }

    /** Records that an operation on a key was applied to the map. */
    void touched(Bytes key) {
        touched.add(key);
    }

    /**
     * Advances the merge.
     *
     * @param keys the approximate number of keys to join
     * @return whether all keys are joined, so that the merge can be completed before the next operation is applied
     */
    public boolean step(int keys) {
        int left = keys;
        while (left > 0 && (mine != null || theirs != null)) {
            left -= joinNext();
        }
        int touchedSince = touched.size() - touchedBefore;
        if (left > 0) {
            joinTouched(Math.max(left / SINGLE_KEY, MIN_REJOINED) + 2L * touchedSince);
        }
        touchedBefore = touched.size();
        return left > 0 && touched.isEmpty();
    }

    /** Joins the next key and returns the number of its writes. */
    private int joinNext() {
        Map.Entry<Bytes, Siblings> one = mine;
        Map.Entry<Bytes, Siblings> other = theirs;
        int order = one == null ? 1 : other == null ? -1 : one.getKey().compareTo(other.getKey());
        Siblings held = null;
        Siblings incoming = null;
        Bytes key = Bytes.EMPTY;
        if (order <= 0 && one != null) {
            key = one.getKey();
            held = one.getValue();
            mine = next(here);
        }
        if (order >= 0 && other != null) {
            key = other.getKey();
            incoming = other.getValue();
            theirs = next(there);
        }
        Siblings joined = joined(held, incoming);
        if (joined != (ofMine ? held : incoming)) {
            result.put(key, joined);
        }
        notifyAdded(key, held, joined);
        return (held == null ? 0 : held.all().size())
                + (incoming == null ? 0 : incoming.all().size());
    }

    /**
     * Joins touched keys again. The count exceeds the keys touched since the last step, so that the merge terminates.
     */
    private void joinTouched(long count) {
        Iterator<Bytes> keys = touched.iterator();
        for (long left = count; left > 0 && keys.hasNext(); left--) {
            Bytes key = keys.next();
            Siblings held = map.get(key);
            Siblings joined = joined(held, received.get(key));
            result.put(key, joined);
            notifyAdded(key, held, joined);
            keys.remove();
        }
    }

    private void notifyAdded(Bytes key, @Nullable Siblings held, @Nullable Siblings joined) {
        if (added != null && joined != null && joined != held) {
            added.accept(key, joined);
        }
    }

    /**
     * Joins one key: keeps the local writes that the other side holds or has not seen, and adds the writes not seen
     * here.
     */
    private @Nullable Siblings joined(@Nullable Siblings held, @Nullable Siblings incoming) {
        if (held == incoming) {
            return held;
        }
        Siblings kept = held == null
                ? null
                : held.filter(sibling ->
                        (incoming != null && incoming.contains(sibling.dot())) || !applied.contains(sibling.dot()));
        Siblings added = incoming == null
                ? null
                : incoming.filter(sibling -> !map.context().contains(sibling.dot()));
        if (kept == null || added == null) {
            return kept == null ? added : kept;
        }
        List<Sibling> both = new ArrayList<>(kept.all());
        both.addAll(added.all());
        return Siblings.of(both);
    }

    /** Returns the result, which is valid once {@link #step} has returned true. */
    SortedTree<Siblings> joined() {
        return result.version();
    }

    /**
     * Replaces the map's entries with the result. Must be called after {@link #step} returned true and before another
     * operation is applied.
     *
     * @return the map's previous entries
     * @throws IllegalStateException if keys remain to be joined
     */
    public SortedTree<Siblings> complete() {
        if (mine != null || theirs != null || !touched.isEmpty()) {
            throw new IllegalStateException("Cannot complete the merge: keys remain to be joined");
        }
        SortedTree<Siblings> before = map.entries();
        map.merged(joined(), applied);
        return before;
    }

    /** Abandons the merge and leaves the map unchanged. */
    public void abandon() {
        map.merged(null, applied);
    }
}
