package dev.grapevine.crdt;

import dev.grapevine.clock.Dot;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The concurrent writes of a key, none of which supersedes another. Immutable, never empty and ordered by dot. Nearly
 * every key holds a single write, which is represented by its {@link Sibling} alone.
 *
 * <p>The losers of last-writer-wins are retained. Dropping them on merge would make the state depend on the order of
 * arrival: a removal that observed only the winner would leave nothing on replicas that had dropped the loser, and the
 * loser on replicas where it had not arrived yet.
 */
public abstract sealed class Siblings permits Sibling, ConcurrentSiblings {

    Siblings() {}

    /** Returns the siblings for writes with distinct dots, given in any order; null if the list is empty. */
    public static @Nullable Siblings of(List<Sibling> siblings) {
        if (siblings.size() < 2) {
            return siblings.isEmpty() ? null : siblings.get(0);
        }
        List<Sibling> sorted = new ArrayList<>(siblings);
        sorted.sort(Comparator.comparing(Sibling::dot));
        Sibling best = sorted.get(0);
        long hash = 0;
        long deadline = TypedValue.FOR_EVER;
        for (Sibling sibling : sorted) {
            best = sibling.beats(best) ? sibling : best;
            hash += sibling.hash();
            deadline = Math.min(deadline, sibling.deadline());
        }
        return new ConcurrentSiblings(List.copyOf(sorted), best, hash, deadline);
    }

    /** Returns these siblings plus one. Copies the references, but avoids comparing with each. */
    Siblings with(Sibling added) {
        List<Sibling> all = all();
        int index = indexOf(added.dot());
        List<Sibling> more = new ArrayList<>(all.size() + 1);
        more.addAll(all);
        more.add(index < 0 ? -index - 1 : index, added);
        Sibling winner = winner();
        return new ConcurrentSiblings(
                Collections.unmodifiableList(more),
                added.beats(winner) ? added : winner,
                hash() + added.hash(),
                Math.min(deadline(), added.deadline()));
    }

    /** Returns the position or insertion point of a dot, encoded as by {@link Collections#binarySearch}. */
    private int indexOf(Dot dot) {
        List<Sibling> all = all();
        int low = 0;
        int high = all.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = all.get(middle).dot().compareTo(dot);
            if (order == 0) {
                return middle;
            }
            low = order < 0 ? middle + 1 : low;
            high = order > 0 ? middle - 1 : high;
        }
        return -low - 1;
    }

    /** Returns all writes, unmodifiable and ordered by dot. */
    public abstract List<Sibling> all();

    /**
     * Returns the writes from a dot onwards, unmodifiable and ordered by dot.
     *
     * @param first the lower bound, which need not be present, or null for all writes
     */
    public List<Sibling> from(@Nullable Dot first) {
        List<Sibling> all = all();
        if (first == null) {
            return all;
        }
        int index = indexOf(first);
        return all.subList(index < 0 ? -index - 1 : index, all.size());
    }

    /** Returns all writes in descending timestamp order, so that the winner is first. */
    public List<Sibling> latestFirst() {
        List<Sibling> sorted = new ArrayList<>(all());
        sorted.sort((one, other) -> one.beats(other) ? -1 : other.beats(one) ? 1 : 0);
        return sorted;
    }

    /** Returns the write with the latest timestamp, whose value readers see. */
    public abstract Sibling winner();

    /** Returns the sum of the writes' hashes modulo 2^64. */
    abstract long hash();

    /**
     * Returns the time at which the first {@linkplain TypedValue#timeToLive time to live} expires, or
     * {@link TypedValue#FOR_EVER}. Meaningless for untyped values.
     */
    abstract long deadline();

    /** Returns whether one of the writes has the given dot. */
    public boolean contains(Dot dot) {
        return indexOf(dot) >= 0;
    }

    /** Returns whether both have the same dots. */
    public boolean sameDots(Siblings other) {
        List<Sibling> all = all();
        List<Sibling> others = other.all();
        if (all.size() != others.size()) {
            return false;
        }
        for (int i = 0; i < all.size(); i++) {
            if (!all.get(i).hasDotOf(others.get(i))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the matching siblings: this instance if all match, or null if none does. */
    abstract @Nullable Siblings filter(Predicate<Sibling> condition);

    /**
     * Returns the writes whose {@linkplain TypedValue#timeToLive time to live} has not expired.
     *
     * @param now the wall-clock time, in milliseconds
     * @return this instance if none has expired, or null if all have
     */
    public final @Nullable Siblings lasting(long now) {
        return filter(sibling -> sibling.deadline() > now);
    }
}
