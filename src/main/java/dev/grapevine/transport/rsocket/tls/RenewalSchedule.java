package dev.grapevine.transport.rsocket.tls;

import java.time.Duration;
import java.time.Instant;

/**
 * Schedules the renewal of a link, which makes the peer present its current certificate. A link is renewed before the
 * presented certificate expires, and at shrinking intervals while the peer keeps presenting the same one.
 */
public final class RenewalSchedule {

    private static final double EARLIEST = 0.75;
    private static final double LATEST = 0.85;

    private static final Duration SHORTEST_WAIT = Duration.ofSeconds(1);
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

    private RenewalSchedule() {}

    /**
     * Returns when to renew an open link.
     *
     * @param from the start of the peer certificate's validity
     * @param to the end of its validity
     * @param now the current time
     * @param jitter a jitter from 0 to 1, which spreads the renewals of certificates that were issued together
     * @return a time 75% to 85% through the validity period or, if that has passed, halfway through the remainder
     */
    public static Instant next(Instant from, Instant to, Instant now, double jitter) {
        long life = Duration.between(from, to).toMillis();
        Instant planned = from.plusMillis((long) (life * (EARLIEST + (LATEST - EARLIEST) * jitter)));
        return planned.isAfter(now) ? planned : now.plus(halfOfRemaining(to, now));
    }

    /**
     * Returns when to retry a failed renewal.
     *
     * @param to the end of the peer certificate's validity
     * @param now the time of the failure
     * @return a minute later, or sooner if the certificate is about to expire
     */
    public static Instant afterFailure(Instant to, Instant now) {
        Duration wait = halfOfRemaining(to, now);
        return now.plus(wait.compareTo(LONGEST_WAIT) < 0 ? wait : LONGEST_WAIT);
    }

    private static Duration halfOfRemaining(Instant to, Instant now) {
        Duration half = Duration.between(now, to).dividedBy(2);
        if (half.isNegative() || half.isZero()) {
            return LONGEST_WAIT;
        }
        return half.compareTo(SHORTEST_WAIT) > 0 ? half : SHORTEST_WAIT;
    }
}
