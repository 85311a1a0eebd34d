package dev.grapevine.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * Records the faults injected into a simulated cluster, and determines whether they explain a member's removal.
 *
 * <p>It keeps {@value #MAX_LINES} lines and only counts further ones. All causes of removals are kept.
 */
final class FaultLog {

    /** The maximum number of lines that are kept. */
    static final int MAX_LINES = 10_000;

    private final List<String> lines = new ArrayList<>();
    private final List<Cause> causes = new ArrayList<>();
    private final Map<Integer, List<Cause>> stalls = new HashMap<>();
    private long dropped;

    void note(long nanos, String what) {
        if (lines.size() < MAX_LINES) {
            lines.add(SimulationTrace.line(nanos, -1, what));
        } else {
            dropped++;
        }
    }

    /** Begins a period of frame loss, which explains any removal. */
    Cause beginEverywhere(long nanos) {
        return begin(new Cause(nanos, Duration.ZERO, (observer, subject) -> true, subject -> true));
    }

    /**
     * Begins a fault that explains any removal of one member.
     *
     * @param minDuration how long the fault must have lasted to explain a removal
     */
    Cause beginOf(long nanos, int node, Duration minDuration) {
        return begin(new Cause(nanos, minDuration, (observer, subject) -> subject == node, subject -> subject == node));
    }

    /** Like {@link #beginOf}, and suspends the grace period for the removals that this member observes. */
    Cause beginStall(long nanos, int node, Duration minDuration) {
        Cause stall = beginOf(nanos, node, minDuration);
        stalls.computeIfAbsent(node, unused -> new ArrayList<>()).add(stall);
        return stall;
    }

    /**
     * Begins a fault that explains removals between two groups, but not within them.
     *
     * @param minDuration how long the fault must have lasted to explain a removal
     */
    Cause beginBetween(long nanos, Set<Integer> one, Set<Integer> other, Duration minDuration) {
        TreeSet<Integer> here = new TreeSet<>(one);
        TreeSet<Integer> there = new TreeSet<>(other);
        return begin(new Cause(
                nanos,
                minDuration,
                (observer, subject) -> (here.contains(observer) && there.contains(subject))
                        || (there.contains(observer) && here.contains(subject)),
                subject -> here.contains(subject) || there.contains(subject)));
    }

    private Cause begin(Cause cause) {
        causes.add(cause);
        return cause;
    }

    /**
     * Returns whether a fault explains why one member declared another dead.
     *
     * @param observer the index of the member that made the declaration
     * @param subject the index of the member that was declared dead
     * @param nanos the virtual time of the removal
     * @param grace how long a fault still counts after its end, since suspicion and gossip take time. Time in which the
     *     observer was stalled is not counted
     * @return true if, within that time, the subject had crashed, had been stalled or partitioned from the observer for
     *     long enough, or frames were being lost. A fault between the subject and other members also counts if the
     *     observer had one with the subject too, however brief, or was stalled for over 15 s
     */
    boolean explainsRemoval(int observer, int subject, long nanos, Duration grace) {
        long window = extendedByStalls(grace.toNanos(), observer, nanos);
        // After a pause that outlasts its links, the observer cannot verify the verdicts of others.
        boolean own = window - grace.toNanos() > Duration.ofSeconds(15).toNanos();
        boolean ofOthers = false;
        for (Cause cause : causes) {
            boolean lasted = cause.hasLasted(nanos, window);
            boolean between = cause.began(nanos, window) && cause.blame.of(observer, subject);
            if (lasted && between) {
                return true;
            }
            own |= between;
            ofOthers |= lasted && cause.touches(subject);
        }
        return own && ofOthers;
    }

    /** A member that resumes first processes the rumors that were queued for it, however old they are. */
    private long extendedByStalls(long grace, int observer, long nanos) {
        long window = grace;
        List<Cause> own = stalls.getOrDefault(observer, List.of());
        for (int i = own.size() - 1; i >= 0; i--) {
            Cause stall = own.get(i);
            if (stall.began(nanos, window)) {
                window += Math.min(stall.to, nanos) - stall.from;
            }
        }
        return window;
    }

    /**
     * Returns the log in chronological order.
     *
     * @return an immutable copy
     */
    List<String> lines() {
        List<String> copy = new ArrayList<>(lines);
        if (dropped > 0) {
            copy.add("and " + dropped + " more");
        }
        return List.copyOf(copy);
    }

    /** Selects the observers and subjects whose removals a fault explains. */
    @FunctionalInterface
    private interface Blame {
        boolean of(int observer, int subject);
    }

    /** The period during which a fault affected some members. */
    static final class Cause {
        private final long from;
        private final long minDuration;
        private final Blame blame;
        private final IntPredicate touched;
        private long to = Long.MAX_VALUE;

        private Cause(long from, Duration minDuration, Blame blame, IntPredicate touched) {
            this.from = from;
            this.minDuration = minDuration.toNanos();
            this.blame = blame;
            this.touched = touched;
        }

        void end(long nanos) {
            to = Math.min(to, nanos);
        }

        private boolean began(long nanos, long grace) {
            return from <= nanos && to >= nanos - grace;
        }

        private boolean hasLasted(long nanos, long grace) {
            return from <= nanos - minDuration && to >= nanos - grace;
        }

        private boolean touches(int subject) {
            return touched.test(subject);
        }
    }
}
