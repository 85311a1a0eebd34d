package dev.grapevine.protocol.step;

import dev.grapevine.protocol.step.Pace.Reason;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/**
 * The rate of loss detection and repair for topics: the digest interval, the retransmission timeout and their byte
 * budgets. It does not limit the messages themselves, which are sent as fast as the links allow.
 *
 * @param digestInterval the delay from a publication to its digest, and the interval between digests while the stream
 *     is active
 * @param pullRetry the timeout after which missing messages are requested again
 * @param digestBytesPerSecond the byte budget for digests; 0 for no limit
 * @param repairBytesPerSecond the byte budget for retransmissions to all peers together; 0 for no limit
 * @param repairBytesAtOnce the burst size of the retransmission budget; 0 if there is no budget
 * @param reasons the reasons why the rate differs from the configured one; empty if it does not
 */
public record TopicPace(
        Duration digestInterval,
        Duration pullRetry,
        long digestBytesPerSecond,
        long repairBytesPerSecond,
        long repairBytesAtOnce,
        Set<Reason> reasons) {

    /**
     * Validates the components and copies the reasons.
     *
     * @throws IllegalArgumentException if a duration is not positive, a budget is negative, or only one of
     *     {@code repairBytesPerSecond} and {@code repairBytesAtOnce} is 0
     */
    public TopicPace {
        boolean isPositive = digestInterval.compareTo(Duration.ZERO) > 0 && pullRetry.compareTo(Duration.ZERO) > 0;
        boolean isNatural = digestBytesPerSecond >= 0 && repairBytesPerSecond >= 0 && repairBytesAtOnce >= 0;
        if (!isPositive || !isNatural || (repairBytesPerSecond == 0) != (repairBytesAtOnce == 0)) {
            throw new IllegalArgumentException(
                    "The durations must be positive, the budgets must not be negative, and the two repair limits must be"
                            + " both 0 or both positive, but the values were " + digestInterval + ", " + pullRetry
                            + ", " + digestBytesPerSecond + ", " + repairBytesPerSecond + ", " + repairBytesAtOnce);
        }
        Set<Reason> ordered = EnumSet.noneOf(Reason.class);
        ordered.addAll(reasons);
        reasons = Collections.unmodifiableSet(ordered);
    }

    /**
     * Returns a configured rate, without adjustments.
     *
     * @param digestInterval the delay from a publication to its digest
     * @param pullRetry the retransmission timeout
     * @return a rate without a byte budget
     */
    public static TopicPace of(Duration digestInterval, Duration pullRetry) {
        return new TopicPace(digestInterval, pullRetry, 0, 0, 0, Set.of());
    }

    @Override
    public String toString() {
        String limits = repairBytesPerSecond == 0
                ? ""
                : ", " + digestBytesPerSecond + " B/s of digests and " + repairBytesPerSecond
                        + " B/s of repairs, bursts of " + repairBytesAtOnce + " B";
        return "digests every " + digestInterval.toMillis() + " ms, repair retry after " + pullRetry.toMillis() + " ms"
                + limits
                + (reasons.isEmpty() ? ", as configured" : ", adapted for " + reasons);
    }
}
