package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Samples random linked members as targets for gossip, table comparisons and indirect probes. {@link ProbeRing} selects
 * the targets of regular probes.
 *
 * <p>Without zones the sampling is uniform. With zones, a candidate in the local zone is {@value #OWN_ZONE_WEIGHT}
 * times as likely as any other, so most traffic stays where it is cheap. A sample of two or more includes at least one
 * candidate from another zone if there is one, so rumors cross zones without delay. An unknown zone counts as another
 * zone.
 *
 * <p>Candidates are sorted by zone and origin. A zone is therefore a range, sampling copies nothing, and the result
 * depends only on the set of candidates and the random source, not on insertion order. Adding or removing a candidate
 * takes two binary searches and shifts the following entries.
 */
final class PeerSampler {

    /** The weight of a candidate in the local zone, relative to any other. */
    static final int OWN_ZONE_WEIGHT = 8;

    private static final Comparator<Candidate> ORDER =
            Comparator.comparing(Candidate::zone).thenComparing(Candidate::origin);

    private record Candidate(String zone, Origin origin) {}

    private final String ownZone;
    private final RandomGenerator random;
    private final List<Candidate> sorted = new ArrayList<>();
    private final TreeMap<Origin, String> zones = new TreeMap<>();

    /** Creates an empty sampler. An empty zone means that this node has none. */
    PeerSampler(String ownZone, RandomGenerator random) {
        this.ownZone = ownZone;
        this.random = random;
    }

    /** Adds a candidate, or moves it to another zone. */
    void put(Origin peer, String zone) {
        remove(peer);
        zones.put(peer, zone);
        Candidate candidate = new Candidate(zone, peer);
        sorted.add(firstNotBefore(candidate), candidate);
    }

    void remove(Origin peer) {
        String zone = zones.remove(peer);
        if (zone != null) {
            sorted.remove(firstNotBefore(new Candidate(zone, peer)));
        }
    }

    boolean isEmpty() {
        return sorted.isEmpty();
    }

    /** Returns up to {@code count} distinct candidates other than {@code except}, in random order. */
    List<Origin> draw(int count, @Nullable Origin except) {
        Draw draw = new Draw(except);
        Range all = new Range(0, sorted.size());
        Range own = ownZone.isEmpty() ? all : zone(ownZone);
        List<Range> near = List.of(own);
        List<Range> far = List.of(new Range(0, own.from), new Range(own.to, all.to));
        boolean crossed = false;
        while (draw.taken.size() < count) {
            long nearby = (long) OWN_ZONE_WEIGHT * draw.free(near);
            int others = draw.free(far);
            if (nearby + others == 0) {
                break;
            }
            boolean mustCross = count > 1 && draw.taken.size() == count - 1 && !crossed && others > 0;
            boolean crosses = mustCross || random.nextLong(nearby + others) >= nearby;
            crossed |= crosses;
            draw.take(crosses ? far : near);
        }
        return draw.taken;
    }

    /**
     * Returns up to {@code count} relays for an indirect probe. With zones they are taken in turn from a third zone,
     * the target's zone and the local zone, so a fault within or between zones does not incriminate the target while
     * any path remains. A relay in a third zone has an independent path, one in the target's zone needs only that zone
     * to work, and a local one distinguishes a fault of this node from a fault of its zone.
     */
    List<Origin> drawRelays(int count, Origin target, String targetZone) {
        if (ownZone.isEmpty()) {
            return draw(count, target);
        }
        Draw draw = new Draw(target);
        List<List<Range>> groups = groups(targetZone);
        for (int turn = 0, idle = 0; draw.taken.size() < count && idle < groups.size(); turn++) {
            List<Range> group = groups.get(turn % groups.size());
            if (draw.free(group) == 0) {
                idle++;
            } else {
                idle = 0;
                draw.take(group);
            }
        }
        return draw.taken;
    }

    private List<List<Range>> groups(String targetZone) {
        Range own = zone(ownZone);
        if (targetZone.equals(ownZone)) {
            return List.of(List.of(new Range(0, own.from), new Range(own.to, sorted.size())), List.of(own));
        }
        Range theirs = zone(targetZone);
        boolean ownIsFirst = ownZone.compareTo(targetZone) < 0;
        Range first = ownIsFirst ? own : theirs;
        Range second = ownIsFirst ? theirs : own;
        List<Range> third = List.of(
                new Range(0, first.from), new Range(first.to, second.from), new Range(second.to, sorted.size()));
        return List.of(third, List.of(theirs), List.of(own));
    }

    private Range zone(String zone) {
        return new Range(firstNotBefore(zone, false), firstNotBefore(zone, true));
    }

    /** Returns the index at which the zone starts or, if {@code behind} is set, the index after its end. */
    private int firstNotBefore(String zone, boolean behind) {
        int low = 0;
        int high = sorted.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = sorted.get(middle).zone.compareTo(zone);
            if (order < 0 || (behind && order == 0)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private int firstNotBefore(Candidate candidate) {
        int index = Collections.binarySearch(sorted, candidate, ORDER);
        return index < 0 ? -index - 1 : index;
    }

    /** A half-open range of indexes. */
    private record Range(int from, int to) {}

    /** One sample without replacement. It skips the indexes already taken instead of moving or copying entries. */
    private final class Draw {

        final List<Origin> taken = new ArrayList<>();

        /** The indexes that are excluded or already taken, ascending. */
        private final List<Integer> closed = new ArrayList<>();

        Draw(@Nullable Origin except) {
            String zone = except == null ? null : zones.get(except);
            if (except != null && zone != null) {
                close(firstNotBefore(new Candidate(zone, except)));
            }
        }

        int free(List<Range> ranges) {
            int free = 0;
            for (Range range : ranges) {
                free += range.to - range.from;
                for (int index : closed) {
                    free -= range.from <= index && index < range.to ? 1 : 0;
                }
            }
            return free;
        }

        /** Takes a uniformly random free index from the ranges, which must contain one. */
        void take(List<Range> ranges) {
            int rank = random.nextInt(free(ranges));
            for (Range range : ranges) {
                int free = free(List.of(range));
                if (rank < free) {
                    take(range.from + rank, range);
                    return;
                }
                rank -= free;
            }
        }

        private void take(int unshifted, Range range) {
            int index = unshifted;
            for (int excluded : closed) {
                if (range.from <= excluded && excluded <= index) {
                    index++;
                }
            }
            taken.add(sorted.get(index).origin);
            close(index);
        }

        private void close(int index) {
            int at = 0;
            while (at < closed.size() && closed.get(at) < index) {
                at++;
            }
            closed.add(at, index);
        }
    }
}
