package dev.grapevine.protocol.calls;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Waiting jobs in lanes that take turns. The lane and the order of a job must not change while it waits. */
final class JobLanes {

    /** Bounds the work of one search. The next one continues with the other lanes. */
    private static final int MAX_SEARCHED = 64;

    private final Function<OpenJob, Object> laneOf;
    private final Comparator<OpenJob> order;

    /** The lanes that have jobs, in the order of their turns. */
    private final Map<Object, TreeSet<OpenJob>> lanes = new LinkedHashMap<>();

    JobLanes(Function<OpenJob, Object> laneOf, Comparator<OpenJob> order) {
        this.laneOf = laneOf;
        this.order = order;
    }

    boolean isEmpty() {
        return lanes.isEmpty();
    }

    void add(OpenJob job) {
        lanes.computeIfAbsent(laneOf.apply(job), lane -> new TreeSet<>(order)).add(job);
    }

    /** Removes a job if it waits here. */
    void remove(OpenJob job) {
        lanes.computeIfPresent(laneOf.apply(job), (lane, jobs) -> jobs.remove(job) && jobs.isEmpty() ? null : jobs);
    }

    /** Removes a job, and ends the turn of its lane. */
    void take(OpenJob job) {
        remove(job);
        moveToEnd(laneOf.apply(job));
    }

    /** Returns the first job of the first lane for which that job is accepted. */
    @Nullable OpenJob next(Predicate<OpenJob> isAccepted) {
        int searched = 0;
        for (TreeSet<OpenJob> jobs : lanes.values()) {
            if (searched++ == MAX_SEARCHED) {
                lanes.keySet().stream().limit(MAX_SEARCHED).toList().forEach(this::moveToEnd);
                return null;
            } else if (isAccepted.test(jobs.first())) {
                return jobs.first();
            }
        }
        return null;
    }

    private void moveToEnd(Object lane) {
        TreeSet<OpenJob> jobs = lanes.size() > 1 ? lanes.remove(lane) : null;
        if (jobs != null) {
            lanes.put(lane, jobs);
        }
    }
}
