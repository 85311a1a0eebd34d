package dev.grapevine.spring.support;

import dev.grapevine.lease.Leases;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;

/** Applies the timing properties to leases. */
@NullMarked
public record LeaseConfigurer(@Nullable Duration gracePeriod, Duration releaseDelay) implements UnaryOperator<Leases> {

    public LeaseConfigurer {
        check("grapevine.leases.grace-period", gracePeriod);
        check("grapevine.leases.release-delay", releaseDelay);
    }

    private static void check(String name, @Nullable Duration value) {
        if (value != null && (value.isNegative() || value.compareTo(Duration.ofHours(1)) > 0)) {
            throw new InvalidConfigurationPropertyValueException(name, value, "It must be between 0 and 1h");
        }
    }

    @Override
    public Leases apply(Leases leases) {
        return (gracePeriod == null ? leases : leases.withGracePeriod(gracePeriod)).withReleaseDelay(releaseDelay);
    }
}
