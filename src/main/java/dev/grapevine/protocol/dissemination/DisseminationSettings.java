package dev.grapevine.protocol.dissemination;

import static dev.grapevine.internal.Arguments.atLeast;

import dev.grapevine.protocol.frame.DisseminationFrame;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Size limits and timing of topics. A <em>stream</em> is what one publisher publishes to one topic with one priority.
 *
 * @param maxPayloadBytes the maximum payload size in bytes, up to 64 MiB; default 4 MiB. Publishing a larger message
 *     fails, and a larger message from another member is reported as a gap. See {@link #longestMessage()}
 * @param retainedBytes how many bytes a publisher retains for retransmission, across all topics; default 16 MiB. Each
 *     message counts 64 bytes of overhead, and the oldest are evicted first. Quiet topics share a further eighth. In
 *     partial-view mode a member retains the same amount again of the messages it received. Backpressure can add half
 *     as much again. If a message exceeds the window, publishing fails above 48 KiB; a smaller message is sent but not
 *     retained
 * @param retainedAge how long a member retains received messages in partial-view mode; default 60 s
 * @param reorderMessages how many messages of one stream are buffered while an earlier one is missing; default 16,384.
 *     A stream that publishes more than this per round trip stays behind after a loss
 * @param reorderBytes how many bytes the reorder buffers of all streams may hold; default 16 MiB. Each message counts
 *     64 bytes of overhead, and each batch 192. Large messages in transit count too. Causal topics have as much again.
 *     A message that does not fit is requested again later
 * @param pullDelay how long to wait for a missing message before requesting its retransmission; default 20 ms
 * @param pullRetry how long to wait for a response before repeating a request; default 500 ms, with exponential backoff
 *     up to 8 s. This is the initial value: it adapts to loss and round-trip time unless
 *     {@code TuningSettings.adaptive} is off
 * @param digestInterval how often a publisher sends digests, which carry the positions of its streams, while there are
 *     new messages; default 500 ms. This is the initial value, and adapts like {@code pullRetry}
 * @param idleDigestInterval how often a publisher sends digests while there are no new messages; default 10 s
 * @param maxStreams the maximum number of remote streams tracked at a time, and the maximum number of topics that this
 *     member publishes to; default 65,536. A topic with critical messages counts twice, and a topic that has been idle
 *     for 5 s does not count. Publishing to a further topic fails. One publisher may take three quarters of the remote
 *     streams. At the limit, the streams of departed members are evicted first, and then the messages of further
 *     streams are reported as gaps
 */
public record DisseminationSettings(
        int maxPayloadBytes,
        long retainedBytes,
        Duration retainedAge,
        int reorderMessages,
        long reorderBytes,
        Duration pullDelay,
        Duration pullRetry,
        Duration digestInterval,
        Duration idleDigestInterval,
        int maxStreams) {

    /** The upper bound of {@link #maxPayloadBytes()}. */
    public static final int LARGEST_PAYLOAD_BYTES = 64 << 20;

    /** Bytes reserved in every message of a causal topic for its dependencies. */
    private static final int CAUSES_BYTES = 1024;

    private static final DisseminationSettings DEFAULT = new DisseminationSettings(
            4 << 20,
            16L << 20,
            Duration.ofSeconds(60),
            16_384,
            16L << 20,
            Duration.ofMillis(20),
            Duration.ofMillis(500),
            Duration.ofMillis(500),
            Duration.ofSeconds(10),
            65_536);

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a size, count or duration is not positive ({@code retainedBytes} and
     *     {@code pullDelay} may be zero), or {@code maxPayloadBytes} exceeds {@link #LARGEST_PAYLOAD_BYTES}
     */
    public DisseminationSettings {
        atLeast(1, maxPayloadBytes, "maxPayloadBytes");
        if (maxPayloadBytes > LARGEST_PAYLOAD_BYTES) {
            throw new IllegalArgumentException(
                    "maxPayloadBytes must be at most " + LARGEST_PAYLOAD_BYTES + ", but was " + maxPayloadBytes);
        }
        atLeast(0, retainedBytes, "retainedBytes");
        atLeast(1, retainedAge.toNanos(), "retainedAge");
        atLeast(1, reorderMessages, "reorderMessages");
        atLeast(1, reorderBytes, "reorderBytes");
        atLeast(0, pullDelay.toNanos(), "pullDelay");
        atLeast(1, pullRetry.toNanos(), "pullRetry");
        atLeast(1, digestInterval.toNanos(), "digestInterval");
        atLeast(1, idleDigestInterval.toNanos(), "idleDigestInterval");
        atLeast(1, maxStreams, "maxStreams");
    }

    /** {@return the default settings} */
    public static DisseminationSettings defaults() {
        return DEFAULT;
    }

    /**
     * Returns the size of the largest message that can be published: {@link #maxPayloadBytes()}, or less if such a
     * message would not fit into {@link #retainedBytes()}. Peers fetch a message of more than 48 KiB from what its
     * publisher retains.
     *
     * @return the size in bytes
     */
    public int longestMessage() {
        long retainable =
                Math.max(DisseminationFrame.MAX_CHUNK_BYTES, retainedBytes - DisseminationFrame.MESSAGE_OVERHEAD);
        return (int) Math.min(maxPayloadBytes, retainable);
    }

    /**
     * Returns the size of the largest message that can be published to a causal topic: {@link #longestMessage()}, less
     * up to 1 KiB where that is needed to list the message's dependencies.
     *
     * @return the size in bytes
     */
    public int longestCausalMessage() {
        int longestSealed = Math.max(longestMessage(), DisseminationFrame.MAX_CHUNK_BYTES);
        return Math.min(longestMessage(), longestSealed - CAUSES_BYTES);
    }

    /**
     * Returns a copy with the given {@link #maxPayloadBytes()}.
     *
     * @param maxPayloadBytes the new value
     * @return the modified copy
     */
    public DisseminationSettings withMaxPayloadBytes(int maxPayloadBytes) {
        return with(copy -> copy.maxPayloadBytes = maxPayloadBytes);
    }

    /**
     * Returns a copy with the given {@link #retainedBytes()}.
     *
     * @param retainedBytes the new value
     * @return the modified copy
     */
    public DisseminationSettings withRetainedBytes(long retainedBytes) {
        return with(copy -> copy.retainedBytes = retainedBytes);
    }

    /**
     * Returns a copy with the given {@link #retainedAge()}.
     *
     * @param retainedAge the new value
     * @return the modified copy
     */
    public DisseminationSettings withRetainedAge(Duration retainedAge) {
        return with(copy -> copy.retainedAge = retainedAge);
    }

    /**
     * Returns a copy with the given {@link #reorderMessages()}.
     *
     * @param reorderMessages the new value
     * @return the modified copy
     */
    public DisseminationSettings withReorderMessages(int reorderMessages) {
        return with(copy -> copy.reorderMessages = reorderMessages);
    }

    /**
     * Returns a copy with the given {@link #reorderBytes()}.
     *
     * @param reorderBytes the new value
     * @return the modified copy
     */
    public DisseminationSettings withReorderBytes(long reorderBytes) {
        return with(copy -> copy.reorderBytes = reorderBytes);
    }

    /**
     * Returns a copy with the given {@link #pullDelay()}.
     *
     * @param pullDelay the new value
     * @return the modified copy
     */
    public DisseminationSettings withPullDelay(Duration pullDelay) {
        return with(copy -> copy.pullDelay = pullDelay);
    }

    /**
     * Returns a copy with the given {@link #pullRetry()}.
     *
     * @param pullRetry the new value
     * @return the modified copy
     */
    public DisseminationSettings withPullRetry(Duration pullRetry) {
        return with(copy -> copy.pullRetry = pullRetry);
    }

    /**
     * Returns a copy with the given {@link #digestInterval()}.
     *
     * @param digestInterval the new value
     * @return the modified copy
     */
    public DisseminationSettings withDigestInterval(Duration digestInterval) {
        return with(copy -> copy.digestInterval = digestInterval);
    }

    /**
     * Returns a copy with the given {@link #idleDigestInterval()}.
     *
     * @param idleDigestInterval the new value
     * @return the modified copy
     */
    public DisseminationSettings withIdleDigestInterval(Duration idleDigestInterval) {
        return with(copy -> copy.idleDigestInterval = idleDigestInterval);
    }

    /**
     * Returns a copy with the given {@link #maxStreams()}.
     *
     * @param maxStreams the new value
     * @return the modified copy
     */
    public DisseminationSettings withMaxStreams(int maxStreams) {
        return with(copy -> copy.maxStreams = maxStreams);
    }

    private DisseminationSettings with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new DisseminationSettings(
                copy.maxPayloadBytes,
                copy.retainedBytes,
                copy.retainedAge,
                copy.reorderMessages,
                copy.reorderBytes,
                copy.pullDelay,
                copy.pullRetry,
                copy.digestInterval,
                copy.idleDigestInterval,
                copy.maxStreams);
    }

    private final class Copy {
        int maxPayloadBytes = maxPayloadBytes();
        long retainedBytes = retainedBytes();
        Duration retainedAge = retainedAge();
        int reorderMessages = reorderMessages();
        long reorderBytes = reorderBytes();
        Duration pullDelay = pullDelay();
        Duration pullRetry = pullRetry();
        Duration digestInterval = digestInterval();
        Duration idleDigestInterval = idleDigestInterval();
        int maxStreams = maxStreams();
    }
}
