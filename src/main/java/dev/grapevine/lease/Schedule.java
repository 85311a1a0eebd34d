package dev.grapevine.lease;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The planned times of a task. They must not depend on the member or on the time of the call. */
@FunctionalInterface
public interface Schedule {

    /**
     * Returns the first planned time after an instant.
     *
     * @param after the instant, exclusive
     * @return a later time in whole milliseconds, or empty if there is none
     */
    Optional<Instant> next(Instant after);

    /** {@return whether {@link #next} is applied to the end of the last run, as for {@link #fixedDelay}} */
    default boolean countsFromEnd() {
        return false;
    }

    /**
     * Returns the multiples of a period since the Unix epoch, so that all members plan the same times.
     *
     * @param period at least 100 ms, in whole milliseconds
     * @return the schedule
     */
    static Schedule fixedRate(Duration period) {
        long millis = millis("rate", period);
        return after -> Optional.of(Instant.ofEpochMilli((Math.floorDiv(after.toEpochMilli(), millis) + 1) * millis));
    }

    /**
     * Returns a schedule that runs a task at once if it has never run, and then a delay after the end of its last run on
     * any member. That run may have failed or been started by {@link Leases#runNow}. An interrupted run ends when a
     * member reports it. A run's planned time is the time at which it first starts, so none is skipped or too late.
     *
     * @param delay at least 100 ms, in whole milliseconds
     * @return the schedule
     */
    static Schedule fixedDelay(Duration delay) {
        long millis = millis("delay", delay);
        return new Schedule() {
            @Override
            public Optional<Instant> next(Instant after) {
                // A delay such as Long.MAX_VALUE overflows, and means that no run follows.
                return Optional.of(Instant.ofEpochMilli(after.toEpochMilli() + millis))
                        .filter(after::isBefore);
            }

            @Override
            public boolean countsFromEnd() {
                return true;
            }
        };
    }

    private static long millis(String kind, Duration duration) {
        long millis = duration.toMillis();
        if (millis < 100 || !duration.equals(Duration.ofMillis(millis))) {
            throw new IllegalArgumentException(
                    "A fixed " + kind + " must be at least 100 ms, in whole milliseconds, but was " + duration);
        }
        return millis;
    }
}
