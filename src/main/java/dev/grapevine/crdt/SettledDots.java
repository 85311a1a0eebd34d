package dev.grapevine.crdt;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The part of a causal context that belongs to absent writers, in the order of their origins. It rarely changes, so it
 * is immutable, shared by all copies of the context, and compared by its hash.
 *
 * <p>An origin is settled unless it is the latest of a present or linked member. Members with the same view therefore
 * have the same part, whatever writes are in flight.
 */
public final class SettledDots {

    public static final SettledDots EMPTY = new Builder(0).build();

    private final Origin[] origins;
    private final long[] runs;
    /** The indices of the origins with holes, as killed writers leave them, and the dots of each beyond its run. */
    private final int[] withHoles;

    private final List<List<DotRange>> cloud;

    private final long hash;
    private final long ahead;
    private final int cloudRanges;

    private SettledDots(Builder built) {
        this.origins = Arrays.copyOf(built.origins, built.size);
        this.runs = Arrays.copyOf(built.runs, built.size);
        this.withHoles =
                built.cloud.keySet().stream().mapToInt(Integer::intValue).toArray();
        this.cloud = List.copyOf(built.cloud.values());
        this.hash = built.hash;
        this.ahead = built.ahead;
        this.cloudRanges = built.cloudRanges;
    }

    /** Returns the number of origins. */
    public int size() {
        return origins.length;
    }

    public boolean isEmpty() {
        return origins.length == 0;
    }

    public Origin origin(int index) {
        return origins[index];
    }

    /** Returns the end of an origin's gapless run. */
    public long run(int index) {
        return runs[index];
    }

    /** Returns an origin's dots beyond its run. */
    public List<DotRange> cloud(int index) {
        int found = Arrays.binarySearch(withHoles, index);
        return found < 0 ? List.of() : cloud.get(found);
    }

    public int cloudRanges() {
        return cloudRanges;
    }

    /** Returns these origins' share of {@link DotSet#hash()}. */
    public long hash() {
        return hash;
    }

    long ahead() {
        return ahead;
    }

    /** Returns the index of an origin, as {@link Arrays#binarySearch(Object[], Object)} does. */
    int indexOf(Origin origin) {
        return Arrays.binarySearch(origins, origin);
    }

    /** Returns the greatest origin below the given one. */
    @Nullable Origin lower(Origin origin) {
        int found = indexOf(origin);
        int index = found < 0 ? -found - 2 : found - 1;
        return index < 0 ? null : origins[index];
    }

    /** Returns a copy of an origin's counters, or null if it is not listed. */
    @Nullable CounterRanges counters(Origin origin) {
        int index = indexOf(origin);
        if (index < 0) {
            return null;
        }
        CounterRanges counters = new CounterRanges();
        counters.add(1, runs[index]);
        cloud(index).forEach(range -> counters.add(range.from(), range.to()));
        return counters;
    }

    /** Returns, in order, the origins that another part does not list with the same dots. */
    List<Origin> differingFrom(SettledDots other) {
        if (equals(other)) {
            return List.of();
        }
        List<Origin> differing = new ArrayList<>();
        int there = 0;
        for (int here = 0; here < size(); here++) {
            while (there < other.size() && other.origins[there].compareTo(origins[here]) < 0) {
                there++;
            }
            if (there == other.size()
                    || !other.origins[there].equals(origins[here])
                    || other.runs[there] != runs[here]
                    || !other.cloud(there).equals(cloud(here))) {
                differing.add(origins[here]);
            }
        }
        return differing;
    }

    /** Returns all dots in order, as a new list. */
    List<DotRange> ranges() {
        List<DotRange> ranges = new ArrayList<>(size() + cloudRanges);
        for (int i = 0; i < size(); i++) {
            if (runs[i] > 0) {
                ranges.add(new DotRange(origins[i], 1, runs[i]));
            }
            cloud(i).forEach(ranges::add);
        }
        return ranges;
    }

    /** Returns the dots of the matching origins. */
    public SettledDots filter(Predicate<Origin> isKept) {
        Builder kept = new Builder(size());
        for (int i = 0; i < size(); i++) {
            if (isKept.test(origins[i])) {
                kept.add(origins[i], runs[i], cloud(i));
            }
        }
        return kept.size == size() ? this : kept.build();
    }

    /** Returns the origins of both parts. One that is in both has the dots of {@code other}. */
    public SettledDots with(SettledDots other) {
        if (isEmpty() || other.isEmpty()) {
            return isEmpty() ? other : this;
        }
        Builder both = new Builder(size() + other.size());
        int here = 0;
        int there = 0;
        while (here < size() || there < other.size()) {
            int order = here == size() ? 1 : there == other.size() ? -1 : origins[here].compareTo(other.origins[there]);
            if (order < 0) {
                both.add(origins[here], runs[here], cloud(here));
            } else {
                both.add(other.origins[there], other.runs[there], other.cloud(there));
                there++;
            }
            here += order <= 0 ? 1 : 0;
        }
        return both.build();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SettledDots that && hash == that.hash && size() == that.size();
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hash);
    }

    @Override
    public String toString() {
        return size() + " origins with hash " + Long.toHexString(hash);
    }

    /** Collects origins, which must be added in ascending order. */
    public static final class Builder {
        private final Origin[] origins;
        private final long[] runs;
        private final Map<Integer, List<DotRange>> cloud = new TreeMap<>();
        private int size;
        private long hash;
        private long ahead;
        private int cloudRanges;

        public Builder(int capacity) {
            origins = new Origin[capacity];
            runs = new long[capacity];
        }

        /** Adds an origin that has at least one dot, with its run and the ordered, non-adjacent ranges beyond it. */
        public void add(Origin origin, long run, List<DotRange> beyond) {
            origins[size] = origin;
            runs[size++] = run;
            hash += run == 0 ? 0 : CounterRanges.hash(origin, 1, run);
            if (!beyond.isEmpty()) {
                cloud.put(size - 1, List.copyOf(beyond));
                cloudRanges += beyond.size();
                for (DotRange range : beyond) {
                    hash += CounterRanges.hash(origin, range.from(), range.to());
                    ahead += range.size();
                }
            }
        }

        public SettledDots build() {
            return new SettledDots(this);
        }
    }
}
