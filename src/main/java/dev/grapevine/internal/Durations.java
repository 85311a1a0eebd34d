package dev.grapevine.internal;

import java.time.Duration;

/** Converts durations that users choose, which may not fit into a {@code long} of nanoseconds. */
public final class Durations {

    private Durations() {}

    /** Returns the duration in nanoseconds, or {@code maxNanos} if it is longer. */
    public static long toNanos(Duration duration, long maxNanos) {
        return duration.compareTo(Duration.ofNanos(maxNanos)) < 0 ? duration.toNanos() : maxNanos;
    }
}
