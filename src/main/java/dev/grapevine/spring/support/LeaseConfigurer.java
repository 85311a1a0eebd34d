package dev.grapevine.spring.support;

import dev.grapevine.lease.Leases;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.core.env.Environment;

/** Applies the timing properties to leases. */
@NullMarked
public final class LeaseConfigurer implements UnaryOperator<Leases> {

    private final @Nullable Duration gracePeriod;
    private final @Nullable Duration releaseDelay;

    public LeaseConfigurer(Environment environment) {
        this.gracePeriod = read(environment, "grapevine.leases.grace-period");
        this.releaseDelay = read(environment, "grapevine.leases.release-delay");
    }

    private static @Nullable Duration read(Environment environment, String name) {
        Duration value =
                UnquotingBindHandler.bind(environment, name, Duration.class).orElse(null);
        if (value != null && (value.isNegative() || value.compareTo(Duration.ofHours(1)) > 0)) {
            throw new InvalidConfigurationPropertyValueException(name, value, "It must be between 0 and 1h");
        }
        return value;
    }

    @Override
    public Leases apply(Leases leases) {
        Leases graced = gracePeriod == null ? leases : leases.withGracePeriod(gracePeriod);
        return releaseDelay == null ? graced : graced.withReleaseDelay(releaseDelay);
    }
}
