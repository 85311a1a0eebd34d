package dev.grapevine.runtime.lease;

import dev.grapevine.protocol.leases.LeaseCore;
import dev.grapevine.protocol.leases.LeaseTerms;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The rule and the timing of a lease.
 *
 * @param chosenGracePeriod null for the default, which depends on the lease time
 */
record LeaseOptions(
        Replicas rule, Duration leaseTime, @Nullable Duration chosenGracePeriod, Duration releaseDelay) {

    private static final Duration DEFAULT_LEASE_TIME = Duration.ofSeconds(10);

    /** The timeout of one confirmed read or write. */
    static final Duration CALL_TIMEOUT = Duration.ofNanos(LeaseCore.CALL_NANOS);

    LeaseOptions {
        if (!rule.isOfAll()) {
            throw new IllegalArgumentException("Leases need Replicas.majority() or Replicas.all(), but the rule was "
                    + rule + ", which two holders could meet at the same time");
        }
        checkRange("leaseTime", leaseTime, 1);
        checkRange("releaseDelay", releaseDelay, 0);
        if (chosenGracePeriod != null) {
            checkRange("gracePeriod", chosenGracePeriod, 0);
        }
    }

    LeaseOptions(Replicas rule) {
        this(rule, DEFAULT_LEASE_TIME, null, Duration.ZERO);
    }

    private static void checkRange(String name, Duration value, int minSeconds) {
        if (value.compareTo(Duration.ofSeconds(minSeconds)) < 0 || value.compareTo(Duration.ofHours(1)) > 0) {
            throw new IllegalArgumentException(
                    name + " must be between " + minSeconds + " s and 1 h, but was " + value);
        }
    }

    Duration gracePeriod() {
        return chosenGracePeriod != null
                ? chosenGracePeriod
                : Duration.ofNanos(Math.min(leaseTime.toNanos(), DEFAULT_LEASE_TIME.toNanos()) / 2);
    }

    LeaseTerms terms() {
        return new LeaseTerms(rule.needsExpected() ? Quorum.MAJORITY : Quorum.ALL, leaseTime.toNanos());
    }
}
