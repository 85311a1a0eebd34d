package dev.grapevine.replicated;

import dev.grapevine.internal.Arguments;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The options of one handle of an {@link AtomicMap}. Instances are immutable.
 *
 * @since 0.9.0
 */
@NullMarked
public final class AtomicMapOptions {

    private static final AtomicMapOptions DEFAULTS = new AtomicMapOptions(null);

    private final @Nullable Duration timeToLive;

    private AtomicMapOptions(@Nullable Duration timeToLive) {
        this.timeToLive = timeToLive;
    }

    /** {@return the options of a map whose keys do not expire unless a write says so} */
    public static AtomicMapOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Returns a copy with a time to live for the writes that set none.
     *
     * @param timeToLive from 1 ms to 1,000 years
     * @return the modified copy
     */
    public AtomicMapOptions withTimeToLive(Duration timeToLive) {
        Arguments.check(
                timeToLive.compareTo(Duration.ofMillis(1)) >= 0 && timeToLive.toDays() <= 365_250,
                "timeToLive must be between 1 ms and 1,000 years",
                timeToLive);
        return new AtomicMapOptions(timeToLive);
    }

    /** {@return the time to live for the writes that set none} */
    public Optional<Duration> timeToLive() {
        return Optional.ofNullable(timeToLive);
    }
}
