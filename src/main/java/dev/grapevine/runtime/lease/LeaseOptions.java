package dev.grapevine.runtime.lease;

import dev.grapevine.replicated.Replicas;
import java.time.Duration;

/** The rule and the timing of a lease. All results are in nanoseconds. */
record LeaseOptions(Replicas rule, Duration leaseTime) {

    static final Duration DEFAULT_LEASE_TIME = Duration.ofSeconds(10);

    /** The timeout of one confirmed read or write. */
    static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

    LeaseOptions {
        if (!rule.isOfAll()) {
            throw new IllegalArgumentException("Leases need Replicas.majority() or Replicas.all(), but the rule was "
                    + rule + ", which two holders could meet at the same time");
        }
        if (leaseTime.compareTo(Duration.ofSeconds(1)) < 0 || leaseTime.compareTo(Duration.ofHours(1)) > 0) {
            throw new IllegalArgumentException("leaseTime must be between 1 s and 1 h, but was " + leaseTime);
        }
    }

    long renewalInterval() {
        return leaseTime.toNanos() / 5;
    }

    /** How long the holder trusts a confirmed write. The margin to {@link #expiry} covers different clock rates. */
    long validity() {
        return leaseTime.toNanos() / 100 * 85;
    }

    /** How long other members respect an unchanged claim. The rest of the lease time is for the takeover. */
    long expiry() {
        return leaseTime.toNanos() / 100 * 95;
    }
}
