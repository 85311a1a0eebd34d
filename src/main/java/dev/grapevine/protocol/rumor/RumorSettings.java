package dev.grapevine.protocol.rumor;

import static dev.grapevine.internal.Arguments.check;

import java.time.Duration;

/**
 * Limits and timing of the gossip that spreads writes in partial-view mode.
 *
 * @param strategy how rumors spread and when they stop; default {@link Strategy#TREES}, which acts as
 *     {@link Strategy#RUMOR_MONGERING} if any other value differs from its default, or gossip has a budget
 * @param fanout number of peers that each member contacts per round; default 1. From 1 to 16
 * @param interval duration of a round; default 100 ms
 * @param restInterval how often a member without active rumors polls others, if its strategy pulls; default 500 ms.
 *     At least {@code interval}
 * @param maxRumors maximum number of active rumors; default 4,096. At the limit, the least recently sent one is evicted
 * @param maxBytes maximum total size of the active rumors, counting {@value #OVERHEAD_BYTES} bytes of overhead for
 *     each; default 4 MiB. A larger rumor is rejected
 * @param maxKnown maximum number of inactive rumors remembered for deduplication; default 65,536. An evicted rumor is
 *     treated as new if it is received again
 */
public record RumorSettings(
        Strategy strategy,
        int fanout,
        Duration interval,
        Duration restInterval,
        int maxRumors,
        long maxBytes,
        int maxKnown) {

    private static final RumorSettings DEFAULT = new RumorSettings(
            Strategy.TREES, 1, Duration.ofMillis(100), Duration.ofMillis(500), 4_096, 4L << 20, 65_536);

    /** The overhead accounted for each rumor in addition to its payload, in bytes. */
    public static final int OVERHEAD_BYTES = 128;

    /** The maximum {@link #fanout()}. */
    public static final int MOST_FANOUT = 16;

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is not positive, the fanout exceeds {@value #MOST_FANOUT}, or the
     *     rest interval is shorter than the interval
     */
    public RumorSettings {
        check(fanout >= 1 && fanout <= MOST_FANOUT, "fanout must be between 1 and " + MOST_FANOUT, fanout);
        check(interval.toNanos() > 0, "interval must be positive", interval);
        check(
                restInterval.compareTo(interval) >= 0,
                "restInterval must be at least interval (" + interval + ")",
                restInterval);
        check(maxRumors > 0, "maxRumors must be at least 1", maxRumors);
        check(maxBytes > 0, "maxBytes must be at least 1", maxBytes);
        check(maxKnown > 0, "maxKnown must be at least 1", maxKnown);
    }

    /** {@return the default settings} */
    public static RumorSettings defaults() {
        return DEFAULT;
    }

    /**
     * Returns a copy with the given {@link #strategy()}.
     *
     * @param strategy the new value
     * @return the modified copy
     */
    public RumorSettings withStrategy(Strategy strategy) {
        return new RumorSettings(strategy, fanout, interval, restInterval, maxRumors, maxBytes, maxKnown);
    }

    /**
     * Returns a copy with the given {@link #fanout()}.
     *
     * @param fanout the new value
     * @return the modified copy
     */
    public RumorSettings withFanout(int fanout) {
        return new RumorSettings(strategy, fanout, interval, restInterval, maxRumors, maxBytes, maxKnown);
    }

    /**
     * Returns a copy with the given {@link #interval()}.
     *
     * @param interval the new value
     * @return the modified copy
     */
    public RumorSettings withInterval(Duration interval) {
        return new RumorSettings(strategy, fanout, interval, restInterval, maxRumors, maxBytes, maxKnown);
    }

    /**
     * Returns a copy with the given {@link #restInterval()}.
     *
     * @param restInterval the new value
     * @return the modified copy
     */
    public RumorSettings withRestInterval(Duration restInterval) {
        return new RumorSettings(strategy, fanout, interval, restInterval, maxRumors, maxBytes, maxKnown);
    }

    /**
     * Returns a copy with the given {@link #maxRumors()}.
     *
     * @param maxRumors the new value
     * @return the modified copy
     */
    public RumorSettings withMaxRumors(int maxRumors) {
        return new RumorSettings(strategy, fanout, interval, restInterval, maxRumors, maxBytes, maxKnown);
    }

    /**
     * Returns a copy with the given {@link #maxBytes()}.
     *
     * @param maxBytes the new value
     * @return the modified copy
     */
    public RumorSettings withMaxBytes(long maxBytes) {
        return new RumorSettings(strategy, fanout, interval, restInterval, maxRumors, maxBytes, maxKnown);
    }

    /**
     * Returns a copy with the given {@link #maxKnown()}.
     *
     * @param maxKnown the new value
     * @return the modified copy
     */
    public RumorSettings withMaxKnown(int maxKnown) {
        return new RumorSettings(strategy, fanout, interval, restInterval, maxRumors, maxBytes, maxKnown);
    }
}
