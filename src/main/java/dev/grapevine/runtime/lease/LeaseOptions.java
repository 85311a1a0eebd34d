package dev.grapevine.runtime.lease;

import dev.grapevine.protocol.leases.LeaseCore;
import dev.grapevine.protocol.leases.LeaseTerms;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;

/** The rule and the timing of a lease. */
record LeaseOptions(Replicas rule, Duration leaseTime) {

    static final Duration DEFAULT_LEASE_TIME = Duration.ofSeconds(10);

    /** The timeout of one confirmed read or write. */
    static final Duration CALL_TIMEOUT = Duration.ofNanos(LeaseCore.CALL_NANOS);

    LeaseOptions {
        if (!rule.isOfAll()) {
            throw new IllegalArgumentException("Leases need Replicas.majority() or Replicas.all(), but the rule was "
                    + rule + ", which two holders could meet at the same time");
        }
        if (leaseTime.compareTo(Duration.ofSeconds(1)) < 0 || leaseTime.compareTo(Duration.ofHours(1)) > 0) {
            throw new IllegalArgumentException("leaseTime must be between 1 s and 1 h, but was " + leaseTime);
        }
    }

    LeaseTerms terms() {
        return new LeaseTerms(rule.needsExpected() ? Quorum.MAJORITY : Quorum.ALL, leaseTime.toNanos());
    }
}
