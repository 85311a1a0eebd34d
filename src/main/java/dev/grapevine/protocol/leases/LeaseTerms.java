package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.step.Time;

/** The rule and the timing of a lease. All times are in nanoseconds. */
public record LeaseTerms(Quorum rule, long leaseTime) {

    /** The members that must confirm, including this one. */
    public enum Quorum {
        MAJORITY,
        ALL,
        /** At least half of the present members. It renews a lease under {@link #ALL}, and is no rule of its own. */
        HALF
    }

    long renewalInterval() {
        return leaseTime / 5;
    }

    /** How long the holder trusts a confirmed write. The margin to {@link #expiry} covers different clock rates. */
    public long validity() {
        return leaseTime / 100 * 85;
    }

    /** How long other members respect a claim that is not renewed. The rest of the lease time is for the takeover. */
    long expiry() {
        return leaseTime / 100 * 95;
    }

    /** Returns the expiry of a claim that heartbeats may renew for some time, with the same margin for clock rates. */
    long expiry(long heartbeatSpan) {
        return expiry() + heartbeatSpan / 85 * 95;
    }

    /** Uses both clocks, since the monotonic one may stand still while a virtual machine is suspended. */
    public long remaining(Time confirmedAt, Time now) {
        long byWallClock = (now.systemMillis() - confirmedAt.systemMillis()) * 1_000_000;
        return validity() - Math.max(now.nanos() - confirmedAt.nanos(), byWallClock);
    }
}
