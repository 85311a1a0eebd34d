package dev.grapevine.crdt;

import dev.grapevine.clock.VersionVector;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The set of all operations applied to a replica, as an immutable snapshot of a {@link DotSet}: a version vector of
 * gapless runs, and a dot cloud beyond them (Almeida, Shoker, Baquero, "Delta state replicated data types", 2018,
 * section 7). The cloud is stored as ranges, so its size depends on the number of gaps, not of dots.
 *
 * <p>Each origin is either active or {@linkplain SettledDots settled}. That affects only the cost: contexts with the same
 * dots are equal.
 *
 * <p>{@code runs()} and {@code cloud()} list all origins, so they must stay off the path of a call.
 *
 * @param activeRuns for each active origin, the counter up to which every dot is in the set
 * @param activeCloud the dots beyond those runs; unmodifiable and ordered by origin and counter, with no range adjacent to the
 *     next one or to its origin's run
 * @param forgotten the pruned origins, whose operations count as applied although they are not listed
 * @param settled the dots of the other origins
 */
public record CausalContext(
        VersionVector activeRuns, List<DotRange> activeCloud, PrunedOrigins forgotten, SettledDots settled) {

    /** The empty set. */
    public static final CausalContext EMPTY = new CausalContext(VersionVector.EMPTY, List.of());

    /** Copies the cloud. */
    public CausalContext {
        activeCloud = List.copyOf(activeCloud);
    }

    /** Creates a context without settled origins. */
    public CausalContext(VersionVector runs, List<DotRange> cloud, PrunedOrigins forgotten) {
        this(runs, cloud, forgotten, SettledDots.EMPTY);
    }

    /** Creates a context without pruned origins. */
    public CausalContext(VersionVector runs, List<DotRange> cloud) {
        this(runs, cloud, PrunedOrigins.NOTHING);
    }

    /** Returns a context with the same active and pruned origins, and other settled ones. */
    public CausalContext withSettled(SettledDots other) {
        return other.equals(settled) ? this : new CausalContext(activeRuns, activeCloud, forgotten, other);
    }

    /** Returns the runs of all origins, in time proportional to their number. */
    public VersionVector runs() {
        if (settled.isEmpty()) {
            return activeRuns;
        }
        TreeMap<Origin, Long> all = new TreeMap<>(activeRuns.counters());
        for (int i = 0; i < settled.size(); i++) {
            if (settled.run(i) > 0) {
                all.put(settled.origin(i), settled.run(i));
            }
        }
        return new VersionVector(all);
    }

    /** Returns the dots beyond the runs of all origins, in time proportional to their number. */
    public List<DotRange> cloud() {
        if (settled.cloudRanges() == 0) {
            return activeCloud;
        }
        List<DotRange> all = new ArrayList<>(activeCloud);
        for (int i = 0; i < settled.size(); i++) {
            all.addAll(settled.cloud(i));
        }
        all.sort(Comparator.comparing(DotRange::origin));
        return all;
    }

    /** Returns the end of an origin's gapless run, or 0 if its first dot is missing. */
    public long run(Origin origin) {
        int index = settled.indexOf(origin);
        return index < 0 ? activeRuns.get(origin) : settled.run(index);
    }

    /** Returns the highest counter of an origin, or 0 if it has no dots. */
    public long last(Origin origin) {
        int index = settled.indexOf(origin);
        long last = run(origin);
        for (DotRange range : index < 0 ? activeCloud : settled.cloud(index)) {
            last = range.origin().equals(origin) ? Math.max(last, range.to()) : last;
        }
        return last;
    }

    /** Returns the number of ranges beyond the runs. */
    public int cloudRanges() {
        return activeCloud.size() + settled.cloudRanges();
    }

    public boolean isSettled(Origin origin) {
        return settled.indexOf(origin) >= 0;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        if (this == other) {
            return true;
        }
        if (!(other instanceof CausalContext that) || !forgotten.equals(that.forgotten)) {
            return false;
        }
        return settled.equals(that.settled)
                ? activeRuns.equals(that.activeRuns) && activeCloud.equals(that.activeCloud)
                : DotSet.of(this).hash() == DotSet.of(that).hash();
    }

    @Override
    public int hashCode() {
        return Long.hashCode(DotSet.of(this).hash());
    }
}
