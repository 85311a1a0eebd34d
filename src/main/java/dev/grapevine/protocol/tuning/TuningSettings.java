package dev.grapevine.protocol.tuning;

/**
 * Settings for the adaptive tuning and the bandwidth budgets of gossip and topic repair. Budgets count encoded frames,
 * without RSocket and TCP overhead.
 *
 * @param adaptive whether fanout, intervals and batch size adapt to loss, round-trip time and cluster size; default
 *     true. If false, the configured values apply, but the budgets are still enforced
 * @param bytesPerSecond the gossip budget of this node, half for membership rumors and half for rumors of writes; default
 *     0, which is unlimited. Urgent rumors are always sent, and delay later rounds. Probes, piggybacked rumors, topics
 *     and anti-entropy are not counted. At the minimum of 1 KiB, the start of hundreds of members takes minutes to
 *     propagate. With a budget, this node's writes spread as rumors, and not along a tree
 * @param topicBytesPerSecond the budget of this node for topic traffic other than the messages themselves, an eighth
 *     for digests and the rest for retransmissions; default 0, which is unlimited. Chunks of large messages, which
 *     every receiver fetches, and the initial digests on a new link are not counted. If the budget is below the rate at
 *     which published data is lost, peers fall behind and eventually see gaps. A budget must be at least 16 KiB
 */
public record TuningSettings(boolean adaptive, long bytesPerSecond, long topicBytesPerSecond) {

    /** The minimum non-zero gossip budget in bytes per second. With less, a round would take longer than 5 s. */
    public static final long LEAST_BYTES_PER_SECOND = 1024;

    /**
     * The minimum non-zero topic budget in bytes per second. With less, one repair frame would take longer than 5 s.
     */
    public static final long LEAST_TOPIC_BYTES_PER_SECOND = 16 << 10;

    private static final TuningSettings DEFAULT = new TuningSettings(true, 0, 0);

    /**
     * Validates the budgets.
     *
     * @throws IllegalArgumentException if a budget is not 0 and is below its minimum: {@value #LEAST_BYTES_PER_SECOND}
     *     for gossip, {@value #LEAST_TOPIC_BYTES_PER_SECOND} for topics
     */
    public TuningSettings {
        zeroOrAtLeast(LEAST_BYTES_PER_SECOND, bytesPerSecond, "bytesPerSecond");
        zeroOrAtLeast(LEAST_TOPIC_BYTES_PER_SECOND, topicBytesPerSecond, "topicBytesPerSecond");
    }

    /** {@return the default settings} */
    public static TuningSettings defaults() {
        return DEFAULT;
    }

    private static void zeroOrAtLeast(long min, long value, String name) {
        if (value != 0 && value < min) {
            throw new IllegalArgumentException(name + " must be 0 or at least " + min + ", but was " + value);
        }
    }

    /**
     * Returns a copy with the given {@link #adaptive()}.
     *
     * @param adaptive the new value
     * @return the modified copy
     */
    public TuningSettings withAdaptive(boolean adaptive) {
        return new TuningSettings(adaptive, bytesPerSecond, topicBytesPerSecond);
    }

    /**
     * Returns a copy with the given {@link #bytesPerSecond()}.
     *
     * @param bytesPerSecond the new value
     * @return the modified copy
     */
    public TuningSettings withBytesPerSecond(long bytesPerSecond) {
        return new TuningSettings(adaptive, bytesPerSecond, topicBytesPerSecond);
    }

    /**
     * Returns a copy with the given {@link #topicBytesPerSecond()}.
     *
     * @param topicBytesPerSecond the new value
     * @return the modified copy
     */
    public TuningSettings withTopicBytesPerSecond(long topicBytesPerSecond) {
        return new TuningSettings(adaptive, bytesPerSecond, topicBytesPerSecond);
    }
}
