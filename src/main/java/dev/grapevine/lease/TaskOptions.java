package dev.grapevine.lease;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a scheduled task does about interrupted and late runs. Immutable. Use the same options on all members.
 *
 * <pre>{@code
 * TaskOptions.defaults().withMaxRepeats(3).withMaxLateness(Duration.ofHours(2))
 * }</pre>
 */
public final class TaskOptions {

    private static final TaskOptions DEFAULTS = new TaskOptions(0, null);

    private final int maxRepeats;
    private final @Nullable Duration maxLateness;

    private TaskOptions(int maxRepeats, @Nullable Duration maxLateness) {
        this.maxRepeats = maxRepeats;
        this.maxLateness = maxLateness;
    }

    /** {@return the default options: a planned time is run at most once, however late} */
    public static TaskOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Returns a copy that starts a run again if its member stops, crashes or loses the lease, unless a later planned
     * time is due. The task must be idempotent. A run that fails is not repeated.
     *
     * <p>The most recently started member goes first, so a rolling deploy of any size normally uses one or two repeats.
     *
     * <p>The limit ends a run that keeps crashing its members. A run is not repeated if a member without this option
     * started it or finds it interrupted, as during the deploy that adds the option.
     *
     * @param maxRepeats the limit of further starts per planned time
     * @return the modified copy
     * @throws IllegalArgumentException if the number is negative
     */
    public TaskOptions withMaxRepeats(int maxRepeats) {
        if (maxRepeats < 0) {
            throw new IllegalArgumentException("maxRepeats must not be negative, but was " + maxRepeats);
        }
        return new TaskOptions(maxRepeats, maxLateness);
    }

    /**
     * Returns a copy that starts neither a run nor its repeat later than this after the planned time.
     *
     * <p>A planned time that is too late is logged, and counted as skipped with the next run.
     *
     * @param maxLateness at least 1 s
     * @return the modified copy
     * @throws IllegalArgumentException if the duration is shorter
     */
    public TaskOptions withMaxLateness(Duration maxLateness) {
        if (maxLateness.compareTo(Duration.ofSeconds(1)) < 0) {
            throw new IllegalArgumentException("maxLateness must be at least 1 s, but was " + maxLateness);
        }
        return new TaskOptions(maxRepeats, maxLateness);
    }

    /** {@return how often an interrupted run is started again} */
    public int maxRepeats() {
        return maxRepeats;
    }

    /** {@return how long after its planned time a run may start, or empty without a limit} */
    public Optional<Duration> maxLateness() {
        return Optional.ofNullable(maxLateness);
    }

    @Override
    public String toString() {
        return "TaskOptions[maxRepeats=" + maxRepeats + ", maxLateness=" + maxLateness + "]";
    }
}
