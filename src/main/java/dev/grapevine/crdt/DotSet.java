package dev.grapevine.crdt;

import dev.grapevine.clock.Dot;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.internal.Invariants;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A mutable, growing causal context: the set of operations that a replica has applied. {@link CausalContext} is its
 * immutable wire form. Memory use is proportional to the number of gaps, not of dots. Not thread-safe.
 *
 * <p>The origins of absent writers are {@linkplain #settle settled}. Copying a set, and comparing two with the same settled
 * part, takes time proportional to the other, active origins.
 *
 * <p>Origins can be pruned ("forgotten"), after which the set contains all of their dots, whether or not they were ever
 * issued. Pruned origins are identified by an epoch floor, so an unlisted origin below the floor must not issue further
 * operations.
 */
public final class DotSet {

    /** Epochs from this value on (November 2004) are treated as wall-clock milliseconds. */
    private static final long FIRST_TIME = 1L << 40;

    /** Fewer origins cost too little to be worth the round trip that an unknown hash takes. */
    private static final int MIN_SETTLED = 4;

    /** The active origins. */
    private final TreeMap<Origin, CounterRanges> origins = new TreeMap<>();

    private SettledDots settled = SettledDots.EMPTY;
    private long ahead;
    private long floor;
    private long forgottenSum;
    // Both are kept until the set changes.
    private @Nullable CausalContext snapshot;
    private @Nullable Long hash;

    /** The relation between the pruned histories of two sets. */
    public enum Past {
        /** Both have applied the same operations of every origin that either has pruned. */
        SHARED,
        /** The histories differ, and this replica must adopt the other's. */
        BEHIND,
        /** The histories differ, and the other replica must adopt this one's. */
        AHEAD
    }

    /** Creates an empty set. */
    public DotSet() {}

    /** Returns a new set with the content of a snapshot. */
    public static DotSet of(CausalContext context) {
        DotSet set = new DotSet();
        context.activeRuns().counters().forEach((origin, counter) -> set.add(new DotRange(origin, 1, counter)));
        context.activeCloud().forEach((DotRange range) -> set.add(range));
        context.forgotten()
                .spared()
                .forEach(origin -> set.origins.computeIfAbsent(origin, none -> new CounterRanges()));
        set.settled = context.settled();
        set.ahead += set.settled.ahead();
        set.floor = context.forgotten().floor();
        set.forgottenSum = context.forgotten().sum();
        return set;
    }

    /** Returns whether a dot is in the set. */
    public boolean contains(Dot dot) {
        CounterRanges spans = counters(dot.origin());
        return spans == null ? isBelowFloor(dot.origin()) : spans.contains(dot.counter());
    }

    /**
     * Returns whether an origin is pruned, that is, unlisted and below the floor. The set then contains all its dots.
     */
    public boolean hasPruned(Origin origin) {
        return isBelowFloor(origin) && !names(origin);
    }

    /** Returns whether any origin was pruned. */
    public boolean hasPrunedAny() {
        return floor != 0;
    }

    private boolean isBelowFloor(Origin origin) {
        return isBelow(floor, origin);
    }

    /** Returns whether an unlisted origin counts as pruned under the given floor. */
    static boolean isBelow(long floor, Origin origin) {
        return origin.epoch() < floor && canForget(origin);
    }

    /**
     * Returns whether an origin can be pruned, which requires its epoch to look like a wall-clock time. With other
     * epochs, a low value may belong to a new origin, so the floor does not apply to them.
     */
    public static boolean canForget(Origin origin) {
        return origin.epoch() >= FIRST_TIME;
    }

    /**
     * Returns whether this set contains every dot of another, including those of the origins that the other has pruned.
     */
    public boolean containsAll(DotSet other) {
        if (floor == 0 && other.settled.size() > origins()) {
            return false; // a joiner asks this for every store after each step
        }
        return other.minus(this).isEmpty() && past(other) != Past.BEHIND;
    }

    /** Returns the end of an origin's gapless run, or 0 if its first dot is missing. */
    public long run(Origin origin) {
        CounterRanges spans = counters(origin);
        return spans == null ? 0 : spans.run();
    }

    /** Returns the number of listed origins. */
    public int origins() {
        return origins.size() + settled.size();
    }

    /** Returns the number of listed origins that are not settled. */
    public int activeOrigins() {
        return origins.size();
    }

    /** Returns an ordered copy of the listed origins. */
    public Set<Origin> named() {
        return new TreeSet<>(mayDifferFrom(new DotSet()));
    }

    /**
     * Returns whether an origin is listed: it has a dot in the set or was {@linkplain #spare spared}, and is not
     * pruned.
     */
    public boolean names(Origin origin) {
        return origins.containsKey(origin) || settled.indexOf(origin) >= 0;
    }

    /** Returns the size of the dot cloud, which is the number of dots beyond the runs. */
    public long ahead() {
        return ahead;
    }

    /** Returns whether the set has no dots. */
    public boolean isEmpty() {
        return origins() == 0 && floor == 0;
    }

    /** Adds a dot; returns false if it was already present. */
    public boolean add(Dot dot) {
        if (hasPruned(dot.origin())) {
            return false;
        }
        CounterRanges spans = activate(dot.origin());
        long before = spans.ahead();
        boolean isNew = spans.add(dot.counter());
        ahead += spans.ahead() - before;
        return isNew;
    }

    /**
     * Adds every dot of another set and prunes the origins that it has pruned. If the pruned histories differ, a set
     * that is {@linkplain Past#BEHIND behind} adopts the other's, and one that is ahead keeps its own.
     */
    public void addAll(DotSet other) {
        changed();
        if (isEmpty()) {
            settled = other.settled;
            ahead = settled.ahead();
        }
        Past past = past(other);
        other.minus(this).forEach(this::add);
        if (past != Past.AHEAD) {
            forgetWith(other);
            forgottenSum = past == Past.BEHIND ? other.forgottenSum : forgottenSum;
        }
    }

    /**
     * Prunes the origins that another set has pruned. Both sets must have a {@linkplain Past#SHARED shared} history.
     *
     * @return whether anything was pruned
     */
    public boolean forgetWith(DotSet other) {
        List<Origin> gone = forgottenBy(other);
        if (floor >= other.floor && gone.isEmpty()) {
            return false;
        }
        other.mayDifferFrom(this).stream().filter(other::isBelowFloor).forEach(this::spare);
        gone.forEach(this::prune);
        changed();
        floor = Math.max(floor, other.floor);
        return true;
    }

    /** Compares the pruned history of this set with that of another. */
    public Past past(DotSet other) {
        if (floor == 0 && other.floor == 0 && forgottenSum == other.forgottenSum) {
            return Past.SHARED;
        }
        long here = forgottenSum + hash(forgottenBy(other));
        long there = other.forgottenSum + other.hash(other.forgottenBy(this));
        if (here == there) {
            return Past.SHARED;
        }
        int order = floor == other.floor
                ? Long.compareUnsigned(forgottenSum, other.forgottenSum)
                : Long.compare(floor, other.floor);
        return order < 0 ? Past.BEHIND : Past.AHEAD;
    }

    /** Returns, in order, the origins that are listed here and pruned in another set. */
    public List<Origin> forgottenBy(DotSet other) {
        return other.floor == 0
                ? List.of()
                : mayDifferFrom(other).stream()
                        .filter(other::hasPruned)
                        .sorted()
                        .toList();
    }

    /** Returns a hash of the whole set, which is equal for sets with the same applied operations and pruned origins. */
    public long hash() {
        assert Invariants.UNCHECKED || hash == null || hash == computeHash();
        if (hash == null) {
            hash = computeHash();
        }
        return hash;
    }

    private long computeHash() {
        return forgottenSum + hash(origins.keySet()) + settled.hash() + 31 * floor;
    }

    /**
     * Returns an order-independent hash of the given distinct origins and their dots in this set, or 0 if there are
     * none.
     */
    public long hash(Collection<Origin> some) {
        long sum = 0;
        for (Origin origin : some) {
            CounterRanges spans = counters(origin);
            sum += spans == null ? 0 : spans.hash(origin);
        }
        return sum;
    }

    /**
     * Prunes an origin: all its operations count as applied from now on, including those that are not in the set.
     *
     * @param origin the origin, which must not issue further operations
     */
    public void prune(Origin origin) {
        changed();
        activateAll(); // origins are pruned by the thousand
        forgottenSum += hash(List.of(origin));
        CounterRanges spans = origins.remove(origin);
        ahead -= spans == null ? 0 : spans.ahead();
        floor = Math.max(floor, origin.epoch() + 1);
    }

    /**
     * Returns a new origin for a member whose origin was pruned. It has the same id, and an epoch above the floor and
     * above all known epochs of that id.
     *
     * @param origin the pruned origin
     * @param time the epoch that the member would have if it started now
     */
    public Origin successor(Origin origin, long time) {
        long known = latest(origin).epoch();
        return new Origin(origin.id(), Math.max(time, 1 + Math.max(floor, known)));
    }

    /**
     * Lists an origin that has no operations yet, so that it is not mistaken for a pruned one. Does nothing if the
     * origin is already pruned.
     */
    public void spare(Origin origin) {
        changed();
        if (!hasPruned(origin) && !names(origin)) {
            origins.put(origin, new CounterRanges());
        }
    }

    /**
     * Discards the floor before another set's history is adopted, because origins pruned here may be live there.
     *
     * @return the previous floor, which is all that is known about the pruned origins; 0 if there were none
     */
    public long giveUpFloor() {
        changed();
        long before = floor;
        floor = 0;
        forgottenSum = 0;
        return before;
    }

    private void add(DotRange range) {
        CounterRanges spans = activate(range.origin());
        long before = spans.ahead();
        spans.add(range.from(), range.to());
        ahead += spans.ahead() - before;
    }

    /**
     * Returns the dots that are in this set but not in another, as non-adjacent ranges ordered by origin and counter.
     */
    public List<DotRange> minus(DotSet other) {
        boolean lacksAll = other.floor == 0 && other.origins() == 0; // a joiner's store: no origin needs a search
        List<DotRange> rest = lacksAll ? settled.ranges() : new ArrayList<>();
        CounterRanges nothing = new CounterRanges();
        for (Origin origin : lacksAll ? origins.keySet() : mayDifferFrom(other)) {
            CounterRanges spans = counters(origin);
            if (spans != null && !other.hasPruned(origin)) {
                for (long[] span : spans.minus(Objects.requireNonNullElse(other.counters(origin), nothing))) {
                    rest.add(new DotRange(origin, span[0], span[1]));
                }
            }
        }
        rest.sort(Comparator.comparing(DotRange::origin));
        return rest;
    }

    /** Returns the listed origins, except those that both sets have settled with the same dots. */
    private Collection<Origin> mayDifferFrom(DotSet other) {
        if (settled.equals(other.settled)) {
            return origins.keySet();
        }
        List<Origin> all = new ArrayList<>(origins.keySet());
        all.addAll(settled.differingFrom(other.settled));
        return all;
    }

    /** Returns the counters of an origin for reading, or null if it is not listed. */
    private @Nullable CounterRanges counters(Origin origin) {
        CounterRanges active = origins.get(origin);
        return active == null ? settled.counters(origin) : active;
    }

    /** Returns the counters of an origin for writing. */
    private CounterRanges activate(Origin origin) {
        changed();
        CounterRanges spans = origins.get(origin);
        if (spans == null) {
            spans = Objects.requireNonNullElseGet(settled.counters(origin), CounterRanges::new);
            settled = spans.isEmpty() ? settled : settled.filter(other -> !other.equals(origin));
            origins.put(origin, spans);
        }
        return spans;
    }

    private void changed() {
        snapshot = null;
        hash = null;
    }

    private void activateAll() {
        for (int i = 0; i < settled.size(); i++) {
            origins.computeIfAbsent(settled.origin(i), settled::counters);
        }
        settled = SettledDots.EMPTY;
    }

    /** Returns the origin that a member writes as: its latest listed one, unless its own is later. */
    private Origin latest(Origin member) {
        Origin end = new Origin(member.id(), Long.MAX_VALUE);
        return later(later(member, origins.lowerKey(end)), settled.lower(end));
    }

    private static Origin later(Origin origin, @Nullable Origin other) {
        return other != null && other.compareTo(origin) > 0 ? other : origin;
    }

    /**
     * Settles exactly the origins that these members do not write as, which changes no dot. Replicas with the same members
     * then have the same settled part, whatever writes are in flight between them.
     */
    public void settle(Iterable<Origin> members) {
        if (origins() < MIN_SETTLED && settled.isEmpty()) {
            return;
        }
        Set<Origin> writers = new HashSet<>();
        members.forEach(member -> writers.add(latest(member)));
        int active = origins.size();
        writers.forEach(writer -> origins.computeIfAbsent(writer, settled::counters));
        if (origins.size() > active) {
            settled = settled.filter(origin -> !writers.contains(origin));
        }
        List<Origin> absent = new ArrayList<>(0);
        origins.forEach((origin, spans) -> {
            if (!spans.isEmpty() && !writers.contains(origin)) {
                absent.add(origin);
            }
        });
        if (settled.size() + absent.size() < MIN_SETTLED) {
            activateAll();
        } else if (!absent.isEmpty()) {
            SettledDots.Builder more = new SettledDots.Builder(absent.size());
            for (Origin origin : absent) {
                CounterRanges spans = Objects.requireNonNull(origins.remove(origin));
                more.add(origin, spans.run(), spans.cloud(origin));
            }
            settled = settled.with(more.build());
        }
        snapshot = snapshot != null && snapshot.settled().equals(settled) ? snapshot : null;
    }

    /** Returns an immutable snapshot of the whole set for the wire. */
    public CausalContext toContext() {
        assert Invariants.UNCHECKED || snapshot == null || snapshot.equals(copy());
        if (snapshot == null) {
            snapshot = copy();
        }
        return snapshot;
    }

    private CausalContext copy() {
        TreeMap<Origin, Long> runs = new TreeMap<>();
        List<DotRange> cloud = new ArrayList<>();
        List<Origin> spared = new ArrayList<>();
        for (Map.Entry<Origin, CounterRanges> entry : origins.entrySet()) {
            if (entry.getValue().isEmpty() && isBelowFloor(entry.getKey())) {
                spared.add(entry.getKey());
            }
            long run = entry.getValue().run();
            if (run > 0) {
                runs.put(entry.getKey(), run);
            }
            cloud.addAll(entry.getValue().cloud(entry.getKey()));
        }
        return runs.isEmpty() && cloud.isEmpty() && settled.isEmpty() && floor == 0
                ? CausalContext.EMPTY
                : new CausalContext(
                        VersionVector.of(runs), cloud, new PrunedOrigins(floor, forgottenSum, spared), settled);
    }
}
