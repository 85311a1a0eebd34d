package dev.grapevine.crdt;

import static dev.grapevine.internal.Hashes.splitMix;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A mutable set of positive counters, stored as disjoint, non-adjacent spans. Memory use is proportional to the number
 * of gaps, not of counters.
 */
final class CounterRanges {

    /** The end of the gapless run that starts at 1. */
    private long run;

    /** The first and last counter of each span beyond the run; null in the common case that there is none. */
    private @Nullable TreeMap<Long, Long> beyond;

    private long ahead;

    boolean contains(long counter) {
        if (counter <= run || beyond == null) {
            return counter > 0 && counter <= run;
        }
        Map.Entry<Long, Long> span = beyond.floorEntry(counter);
        return span != null && span.getValue() >= counter;
    }

    /** Returns the end of the gapless run that starts at 1. */
    long run() {
        return run;
    }

    /** Returns the number of counters beyond the run. */
    long ahead() {
        return ahead;
    }

    boolean isEmpty() {
        return run == 0 && ahead == 0;
    }

    boolean add(long counter) {
        if (contains(counter)) {
            return false;
        }
        add(counter, counter);
        return true;
    }

    /** Adds a span, coalescing it with every overlapping or adjacent one. */
    void add(long from, long to) {
        if (beyond == null && from <= run + 1) {
            run = Math.max(run, to);
            return;
        }
        TreeMap<Long, Long> spans = beyond == null ? new TreeMap<>() : beyond;
        long first = from;
        long last = to;
        if (from <= run + 1) {
            first = 1;
            last = Math.max(to, run);
        } else {
            Map.Entry<Long, Long> before = spans.floorEntry(from);
            first = before != null && before.getValue() >= from - 1 ? before.getKey() : from;
        }
        Map.Entry<Long, Long> next = spans.ceilingEntry(first);
        while (next != null && next.getKey() <= last + 1) {
            last = Math.max(last, next.getValue());
            ahead -= next.getValue() - next.getKey() + 1;
            spans.remove(next.getKey());
            next = spans.ceilingEntry(first);
        }
        if (first == 1) {
            run = last;
        } else {
            spans.put(first, last);
            ahead += last - first + 1;
        }
        beyond = spans.isEmpty() ? null : spans;
    }

    /** Returns a hash of the counters as dots of the given origin, or 0 if there are none. */
    long hash(Origin origin) {
        long sum = 0;
        for (long[] span : all()) {
            sum += hash(origin, span[0], span[1]);
        }
        return sum;
    }

    static long hash(Origin origin, long first, long last) {
        long seed = splitMix(splitMix(splitMix(origin.id().high()) ^ origin.id().low()) ^ origin.epoch());
        return splitMix(splitMix(seed ^ first) ^ last);
    }

    /** Returns the counters beyond the run, as dots of the given origin. */
    List<DotRange> cloud(Origin origin) {
        return beyond == null
                ? List.of()
                : beyond.entrySet().stream()
                        .map(span -> new DotRange(origin, span.getKey(), span.getValue()))
                        .toList();
    }

    /** Returns the first and last counter of every span, in order. */
    List<long[]> all() {
        List<long[]> all = new ArrayList<>(1);
        if (run > 0) {
            all.add(new long[] {1, run});
        }
        if (beyond != null) {
            beyond.forEach((first, last) -> all.add(new long[] {first, last}));
        }
        return all;
    }

    /** Returns the spans that are in this set but not in the other, as first and last counters. */
    List<long[]> minus(CounterRanges other) {
        if (beyond == null && run <= other.run) {
            return List.of(); // the common case
        }
        List<long[]> rest = new ArrayList<>(1);
        List<long[]> hidden = other.all();
        int at = 0;
        for (long[] span : all()) {
            long next = span[0];
            while (at < hidden.size() && hidden.get(at)[1] < next) {
                at++;
            }
            for (int i = at; i < hidden.size() && hidden.get(i)[0] <= span[1]; i++) {
                if (hidden.get(i)[0] > next) {
                    rest.add(new long[] {next, hidden.get(i)[0] - 1});
                }
                next = hidden.get(i)[1] + 1;
            }
            if (next <= span[1]) {
                rest.add(new long[] {next, span[1]});
            }
        }
        return rest;
    }
}
