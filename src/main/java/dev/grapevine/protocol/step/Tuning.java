package dev.grapevine.protocol.step;

import java.time.Duration;
import java.util.Locale;

/**
 * An adaptive tuning decision: the rates of gossip and topic repair, and the measurements from which they were derived.
 *
 * @param members the number of members, including this one
 * @param loss the estimated fraction of this member's messages that are lost or late, from 0 to 1. It is the share of
 *     recently acknowledged probes that were acknowledged only indirectly, or 0 while there are too few samples
 * @param roundTrip an upper estimate of the round-trip time: the smoothed value plus four times its deviation
 *     (RFC 6298, section 2); zero before the first sample
 * @param bytesPerSecond the byte budget for all gossip; 0 for no limit
 * @param membership the rate of membership gossip
 * @param writes the rate at which writes are gossiped in partial-view mode
 * @param topics the rate of loss detection and repair for topics
 */
public record Tuning(
        int members,
        double loss,
        Duration roundTrip,
        long bytesPerSecond,
        Pace membership,
        Pace writes,
        TopicPace topics) {

    /**
     * Returns a summary of the measurements and the resulting rates.
     *
     * @return a single line of human-readable text
     */
    public String explanation() {
        return String.format(
                Locale.ROOT,
                "%d members, %.0f %% loss, round trip %.1f ms, %s; membership: %s; writes: %s; topics: %s",
                members,
                loss * 100,
                roundTrip.toNanos() / 1e6,
                bytesPerSecond == 0 ? "no byte budget" : "budget " + bytesPerSecond + " B/s",
                membership,
                writes,
                topics);
    }
}
