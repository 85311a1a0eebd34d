package dev.grapevine.crdt;

import dev.grapevine.clock.Dot;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A causal context that grows: which operations a replica has applied. {@link CausalContext} is its immutable form for
 * the wire. Memory goes with the holes, not with the dots. Not thread-safe.
 *
 * <p>Origins can be forgotten: every dot of theirs, made or not, is in the set from then on. Which ones are is told by a
 * floor under their epochs, so an origin below the floor that the set does not name must make no operation any more.
 */
public final class DotSet {

    /** An epoch from here on is taken for a wall clock in milliseconds: November 2004. */
    private static final long FIRST_TIME = 1L << 40;

    private final TreeMap<Origin, CounterRanges> origins = new TreeMap<>();
    private long ahead;
    private long floor;
    private long forgottenSum;

    /** How the forgotten origins of a set stand to those of another. */
    public enum Past {
        /** Both have applied the same operations of all origins that either has forgotten. */
        SHARED,
        /** They have not, and it is for this set's owner to take over what the other has forgotten. */
        BEHIND,
        /** They have not, and it is for the other's owner. */
        AHEAD
    }

    /** The empty set. */
    public DotSet() {}

    /**
     * The set that a snapshot names.
     *
     * @param context the snapshot
     * @return a set of its own
     */
    public static DotSet of(CausalContext context) {
        DotSet set = new DotSet();
        context.runs().counters().forEach((origin, counter) -> set.add(new DotRange(origin, 1, counter)));
        context.cloud().forEach((DotRange range) -> set.add(range));
        context.forgotten()
                .spared()
                .forEach(origin -> set.origins.computeIfAbsent(origin, none -> new CounterRanges()));
        set.floor = context.forgotten().floor();
        set.forgottenSum = context.forgotten().sum();
        return set;
    }

    /**
     * Whether a dot is in the set.
     *
     * @param dot the dot
     * @return true if it is
     */
    public boolean contains(Dot dot) {
        CounterRanges spans = origins.get(dot.origin());
        return spans == null ? isBelowFloor(dot.origin()) : spans.contains(dot.counter());
    }

    /**
     * Whether an origin is forgotten: it is below the floor and not named.
     *
     * @param origin the origin
     * @return true if all its dots are in the set, whatever it makes
     */
    public boolean hasForgotten(Origin origin) {
        return isBelowFloor(origin) && !origins.containsKey(origin);
    }

    private boolean isBelowFloor(Origin origin) {
        return isBelow(floor, origin);
    }

    /**
     * Whether an origin that is not named is forgotten where there is a certain floor.
     *
     * @param floor the floor
     * @param origin the origin
     * @return true if so
     */
    static boolean isBelow(long floor, Origin origin) {
        return origin.epoch() < floor && canForget(origin);
    }

    /**
     * Whether an origin can be forgotten at all. The floor tells only of epochs that are times: of others, a low one may well
     * be new.
     *
     * @param origin the origin
     * @return true if its epoch looks like a wall clock's
     */
    public static boolean canForget(Origin origin) {
        return origin.epoch() >= FIRST_TIME;
    }

    /**
     * Whether every dot of another set is in this one.
     *
     * @param other the other set
     * @return true if so, those of origins that it has forgotten included
     */
    public boolean containsAll(DotSet other) {
        return other.minus(this).isEmpty() && past(other) != Past.BEHIND;
    }

    /**
     * How far the dots of an origin go without a hole.
     *
     * @param origin the origin
     * @return the counter, 0 if the first is missing
     */
    public long run(Origin origin) {
        CounterRanges spans = origins.get(origin);
        return spans == null ? 0 : spans.run();
    }

    /**
     * How many origins are named.
     *
     * @return a count
     */
    public int origins() {
        return origins.size();
    }

    /**
     * The origins that are named.
     *
     * @return a live view in their order, only to be read
     */
    public Set<Origin> named() {
        return Collections.unmodifiableSet(origins.keySet());
    }

    /**
     * Whether an origin is named: it has a dot in the set or was spared, and is not forgotten.
     *
     * @param origin the origin
     * @return true if it is
     */
    public boolean names(Origin origin) {
        return origins.containsKey(origin);
    }

    /**
     * How many dots are ahead of the runs: the size of the cloud.
     *
     * @return a count
     */
    public long ahead() {
        return ahead;
    }

    /**
     * Whether there is no dot.
     *
     * @return true if so
     */
    public boolean isEmpty() {
        return origins.isEmpty() && floor == 0;
    }

    /**
     * Adds a dot.
     *
     * @param dot the dot
     * @return false if it was there
     */
    public boolean add(Dot dot) {
        if (contains(dot)) {
            return false;
        }
        add(new DotRange(dot.origin(), dot.counter(), dot.counter()));
        return true;
    }

    /**
     * Adds every dot of another set, and forgets what that one has forgotten. Of two sets whose pasts differ, the one
     * behind gives up what it had forgotten itself for what the other has; the one ahead keeps its own.
     *
     * @param other the other set
     */
    public void addAll(DotSet other) {
        Past past = past(other);
        other.minus(this).forEach(this::add);
        if (past != Past.AHEAD) {
            forgetWith(other);
            forgottenSum = past == Past.BEHIND ? other.forgottenSum : forgottenSum;
        }
    }

    /**
     * Forgets the origins that another set has forgotten. The two must have the same past.
     *
     * @param other the other set
     * @return whether there was something to forget
     */
    public boolean forgetWith(DotSet other) {
        List<Origin> gone = forgottenBy(other);
        if (floor >= other.floor && gone.isEmpty()) {
            return false;
        }
        other.origins.keySet().stream().filter(other::isBelowFloor).forEach(this::spare);
        gone.forEach(this::forget);
        floor = Math.max(floor, other.floor);
        return true;
    }

    /**
     * How the forgotten origins of this set stand to those of another.
     *
     * @param other the other set
     * @return who is to take over from whom, if anybody
     */
    public Past past(DotSet other) {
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

    /**
     * The origins that are named here and that another set has forgotten.
     *
     * @param other the other set
     * @return the origins in their order
     */
    public List<Origin> forgottenBy(DotSet other) {
        return other.floor == 0
                ? List.of()
                : origins.keySet().stream().filter(other::hasForgotten).toList();
    }

    /**
     * A hash of the whole set, the same for those who have applied and forgotten the same.
     *
     * @return the hash
     */
    public long hash() {
        return forgottenSum + hash(origins.keySet()) + 31 * floor;
    }

    /**
     * A hash of some origins and of how far each has come here.
     *
     * @param some the origins, each once
     * @return the hash, which does not depend on their order; 0 if there are none
     */
    public long hash(Collection<Origin> some) {
        long sum = 0;
        for (Origin origin : some) {
            CounterRanges spans = origins.get(origin);
            sum += spans == null ? 0 : spans.hash(origin);
        }
        return sum;
    }

    /**
     * Forgets an origin: its operations, those that are not in the set included, count as applied for ever.
     *
     * @param origin the origin, which must make no operation any more
     */
    public void forget(Origin origin) {
        forgottenSum += hash(List.of(origin));
        CounterRanges spans = origins.remove(origin);
        ahead -= spans == null ? 0 : spans.ahead();
        floor = Math.max(floor, origin.epoch() + 1);
    }

    /**
     * Another origin for a member whose own is forgotten: above the floor, and above all that are known of its id.
     *
     * @param origin the forgotten one
     * @param time the epoch that it would have if it started now
     * @return an origin of the same id
     */
    public Origin successor(Origin origin, long time) {
        Origin last = origins.lowerKey(new Origin(origin.id(), Long.MAX_VALUE));
        long known = last != null && last.id().equals(origin.id()) ? last.epoch() : 0;
        return new Origin(origin.id(), Math.max(time, 1 + Math.max(Math.max(floor, known), origin.epoch())));
    }

    /**
     * Names an origin that has made no operation yet, so that it is not taken for a forgotten one.
     *
     * @param origin the origin; nothing happens if it is forgotten
     */
    public void spare(Origin origin) {
        if (!hasForgotten(origin)) {
            origins.computeIfAbsent(origin, none -> new CounterRanges());
        }
    }

    /**
     * Gives up the floor, before another set's past is taken over: what was forgotten here may be alive there.
     *
     * @return what was forgotten, of which only the floor is known any more; 0 if nothing was
     */
    public long giveUpFloor() {
        long before = floor;
        floor = 0;
        forgottenSum = 0;
        return before;
    }

    private void add(DotRange range) {
        CounterRanges spans = origins.computeIfAbsent(range.origin(), origin -> new CounterRanges());
        long before = spans.ahead();
        spans.add(range.from(), range.to());
        ahead += spans.ahead() - before;
    }

    /**
     * The dots that are here and not in another set.
     *
     * @param other the other set
     * @return ranges by origin and counter, none touching the next
     */
    public List<DotRange> minus(DotSet other) {
        List<DotRange> rest = new ArrayList<>();
        CounterRanges nothing = new CounterRanges();
        origins.forEach((origin, spans) -> {
            if (other.hasForgotten(origin)) {
                return;
            }
            for (long[] span : spans.minus(other.origins.getOrDefault(origin, nothing))) {
                rest.add(new DotRange(origin, span[0], span[1]));
            }
        });
        return rest;
    }

    /**
     * A snapshot for the wire: all of the set.
     *
     * @return the snapshot
     */
    public CausalContext toContext() {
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
            for (long[] span : entry.getValue().all()) {
                if (span[0] > 1) {
                    cloud.add(new DotRange(entry.getKey(), span[0], span[1]));
                }
            }
        }
        return runs.isEmpty() && cloud.isEmpty() && floor == 0
                ? CausalContext.EMPTY
                : new CausalContext(VersionVector.of(runs), cloud, new Forgotten(floor, forgottenSum, spared));
    }
}
