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

    /**
     * Returns the multiples of a period since the Unix epoch, so that all members plan the same times.
     *
     * @param period at least 100 ms, in whole milliseconds
     * @return the schedule
     */
    static Schedule fixedRate(Duration period) {
        long millis = period.toMillis();
        if (millis < 100 || !period.equals(Duration.ofMillis(millis))) {
            throw new IllegalArgumentException(
                    "A fixed rate must be at least 100 ms, in whole milliseconds, but was " + period);
        }
        return after -> Optional.of(Instant.ofEpochMilli((Math.floorDiv(after.toEpochMilli(), millis) + 1) * millis));
    }
}
