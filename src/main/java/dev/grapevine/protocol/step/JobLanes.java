package dev.grapevine.protocol.step;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Jobs in ordered lanes, which take turns or stand for keys. The lane and the order of a job must not change meanwhile.
 *
 * @hidden
 */
public final class JobLanes<J> {

    private final Function<J, @Nullable Object> laneOf;
    private final Comparator<J> order;

    /** The lanes that have jobs, in the order of their turns. */
    private final Map<@Nullable Object, SortedQueue<J>> lanes = new LinkedHashMap<>();

    public JobLanes(Function<J, @Nullable Object> laneOf, Comparator<J> order) {
        this.laneOf = laneOf;
        this.order = order;
    }

    public boolean isEmpty() {
        return lanes.isEmpty();
    }

    public void add(J job) {
        lanes.computeIfAbsent(laneOf.apply(job), lane -> new SortedQueue<>(order))
                .add(job);
    }

    /** Returns the jobs in the lane of a job. The result is valid until the next change. */
    public NavigableSet<J> laneOf(J job) {
        SortedQueue<J> jobs = lanes.get(laneOf.apply(job));
        return jobs == null ? new TreeSet<>(order) : jobs.toSet();
    }

    /** Removes a job if it waits here. */
    public void remove(J job) {
        lanes.computeIfPresent(laneOf.apply(job), (lane, jobs) -> jobs.remove(job) && jobs.isEmpty() ? null : jobs);
    }

    /** Removes a job, and ends the turn of its lane. */
    public void take(J job) {
        remove(job);
        moveToEnd(laneOf.apply(job));
    }

    /** Returns the first job of the first lane for which that job is accepted. A search that reaches its limit is continued by the next. */
    public @Nullable J next(Predicate<J> isAccepted, int limit) {
        int searched = 0;
        for (SortedQueue<J> jobs : lanes.values()) {
            if (searched++ == limit) {
                lanes.keySet().stream().limit(limit).toList().forEach(this::moveToEnd);
                return null;
            } else if (isAccepted.test(jobs.first())) {
                return jobs.first();
            }
        }
        return null;
    }

    private void moveToEnd(@Nullable Object lane) {
        SortedQueue<J> jobs = lanes.size() > 1 ? lanes.remove(lane) : null;
        if (jobs != null) {
            lanes.put(lane, jobs);
        }
    }
}
