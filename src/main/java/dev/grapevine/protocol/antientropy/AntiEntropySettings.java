package dev.grapevine.protocol.antientropy;

import static dev.grapevine.internal.Arguments.check;

import dev.grapevine.protocol.frame.AntiEntropyFrame;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Limits and timing of replicated stores and their anti-entropy protocol.
 *
 * @param maxEntryBytes maximum combined size of a key and its value, in bytes; a larger write fails at the call;
 *     default 256 KiB
 * @param logBytes memory budget, shared by all stores, for the operation logs used for incremental repair. The oldest
 *     operations of the largest log are evicted first, and operations that all peers have are trimmed earlier. A peer
 *     that lacks removed operations receives a state transfer; default 16 MiB.
 *     The logs take at most an eighth of the state budget
 * @param syncInterval interval between comparisons of a store with a random peer while there are differences; default 1
 *     s
 * @param maxSyncInterval limit up to which that interval doubles while the replicas are equal; default 10 s. Both
 *     intervals have 25% jitter
 * @param chunkBytes size of a chunk of operations or state; default 64 KiB
 * @param transferTimeout how long a state transfer may stall before it is restarted; default 5 s
 * @param maxDrift how far remote timestamps may advance this member's hybrid logical clock beyond its wall clock;
 *     default 60 s. If the wall clock is set back by more than this, the hybrid clock follows it
 * @param cloudDots maximum number of dots in a store's dot cloud (operations applied out of order), and maximum number
 *     of operations buffered until the operations they supersede arrive; default and upper limit 16,384
 * @param maxStores maximum number of non-empty stores; default 1,024. A local write to a further store fails. The
 *     writes of peers are accepted for 64 times as many stores, and for at least 65,536
 * @param handOverTimeout how long a leaving or stopping member waits for others to replicate the data that only it
 *     holds; at the stop, it restarts whenever an awaited peer answers; zero disables the wait; default 10 s
 * @param readyTimeout how long the initial sync may take after joining before the member reports ready anyway; default
 *     2 min
 * @param readyGracePeriod how long a starting node retries unreachable seeds, and waits to be dialled, before it
 *     concludes that it is the first instance; zero for a single attempt, even if it times out; default 5 s
 * @param readyWhenRefused whether a peer that refuses this node counts as merely unreachable, so that the node can
 *     become ready without the cluster's data; default false
 */
public record AntiEntropySettings(
        int maxEntryBytes,
        long logBytes,
        Duration syncInterval,
        Duration maxSyncInterval,
        int chunkBytes,
        Duration transferTimeout,
        Duration maxDrift,
        int cloudDots,
        int maxStores,
        Duration handOverTimeout,
        Duration readyTimeout,
        Duration readyGracePeriod,
        boolean readyWhenRefused) {

    private static final AntiEntropySettings DEFAULT = new AntiEntropySettings(
            256 << 10,
            16L << 20,
            Duration.ofSeconds(1),
            Duration.ofSeconds(10),
            64 << 10,
            Duration.ofSeconds(5),
            Duration.ofSeconds(60),
            16_384,
            1024,
            Duration.ofSeconds(10),
            Duration.ofMinutes(2),
            Duration.ofSeconds(5),
            false);

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is not positive ({@code logBytes}, {@code maxDrift},
     *     {@code readyGracePeriod} and {@code handOverTimeout} may be 0), {@code maxSyncInterval} is shorter than
     *     {@code syncInterval}, or {@code cloudDots} exceeds its upper limit
     */
    public AntiEntropySettings {
        check(maxEntryBytes >= 1, "maxEntryBytes must be at least 1", maxEntryBytes);
        check(logBytes >= 0, "logBytes must not be negative", logBytes);
        check(chunkBytes >= 1, "chunkBytes must be at least 1", chunkBytes);
        check(cloudDots >= 1, "cloudDots must be at least 1", cloudDots);
        check(maxStores >= 1, "maxStores must be at least 1", maxStores);
        check(isPositive(syncInterval), "syncInterval must be positive", syncInterval);
        check(
                maxSyncInterval.compareTo(syncInterval) >= 0,
                "maxSyncInterval must be at least syncInterval (" + syncInterval + ")",
                maxSyncInterval);
        check(isPositive(transferTimeout), "transferTimeout must be positive", transferTimeout);
        check(!maxDrift.isNegative(), "maxDrift must not be negative", maxDrift);
        check(!handOverTimeout.isNegative(), "handOverTimeout must not be negative", handOverTimeout);
        check(isPositive(readyTimeout), "readyTimeout must be positive", readyTimeout);
        check(!readyGracePeriod.isNegative(), "readyGracePeriod must not be negative", readyGracePeriod);
        check(
                cloudDots <= AntiEntropyFrame.MAX_RANGES,
                "cloudDots must be at most " + AntiEntropyFrame.MAX_RANGES,
                cloudDots);
    }

    /** {@return the default settings} */
    public static AntiEntropySettings defaults() {
        return DEFAULT;
    }

    private static boolean isPositive(Duration time) {
        return !time.isZero() && !time.isNegative();
    }

    /**
     * Returns a copy with the given {@link #maxEntryBytes()}.
     *
     * @param maxEntryBytes the new value
     * @return the modified copy
     */
    public AntiEntropySettings withMaxEntryBytes(int maxEntryBytes) {
        return with(copy -> copy.maxEntryBytes = maxEntryBytes);
    }

    /**
     * Returns a copy with the given {@link #logBytes()}.
     *
     * @param logBytes the new value
     * @return the modified copy
     */
    public AntiEntropySettings withLogBytes(long logBytes) {
        return with(copy -> copy.logBytes = logBytes);
    }

    /**
     * Returns a copy with the given {@link #syncInterval()}.
     *
     * @param syncInterval the new value
     * @return the modified copy
     */
    public AntiEntropySettings withSyncInterval(Duration syncInterval) {
        return with(copy -> copy.syncInterval = syncInterval);
    }

    /**
     * Returns a copy with the given {@link #maxSyncInterval()}.
     *
     * @param maxSyncInterval the new value
     * @return the modified copy
     */
    public AntiEntropySettings withMaxSyncInterval(Duration maxSyncInterval) {
        return with(copy -> copy.maxSyncInterval = maxSyncInterval);
    }

    /**
     * Returns a copy with the given {@link #chunkBytes()}.
     *
     * @param chunkBytes the new value
     * @return the modified copy
     */
    public AntiEntropySettings withChunkBytes(int chunkBytes) {
        return with(copy -> copy.chunkBytes = chunkBytes);
    }

    /**
     * Returns a copy with the given {@link #transferTimeout()}.
     *
     * @param transferTimeout the new value
     * @return the modified copy
     */
    public AntiEntropySettings withTransferTimeout(Duration transferTimeout) {
        return with(copy -> copy.transferTimeout = transferTimeout);
    }

    /**
     * Returns a copy with the given {@link #maxDrift()}.
     *
     * @param maxDrift the new value
     * @return the modified copy
     */
    public AntiEntropySettings withMaxDrift(Duration maxDrift) {
        return with(copy -> copy.maxDrift = maxDrift);
    }

    /**
     * Returns a copy with the given {@link #cloudDots()}.
     *
     * @param cloudDots the new value
     * @return the modified copy
     */
    public AntiEntropySettings withCloudDots(int cloudDots) {
        return with(copy -> copy.cloudDots = cloudDots);
    }

    /**
     * Returns a copy with the given {@link #maxStores()}.
     *
     * @param maxStores the new value
     * @return the modified copy
     */
    public AntiEntropySettings withMaxStores(int maxStores) {
        return with(copy -> copy.maxStores = maxStores);
    }

    /**
     * Returns a copy with the given {@link #handOverTimeout()}.
     *
     * @param handOverTimeout the new value
     * @return the modified copy
     */
    public AntiEntropySettings withHandOverTimeout(Duration handOverTimeout) {
        return with(copy -> copy.handOverTimeout = handOverTimeout);
    }

    /**
     * Returns a copy with the given {@link #readyTimeout()}.
     *
     * @param readyTimeout the new value
     * @return the modified copy
     */
    public AntiEntropySettings withReadyTimeout(Duration readyTimeout) {
        return with(copy -> copy.readyTimeout = readyTimeout);
    }

    /**
     * Returns a copy with the given {@link #readyGracePeriod()}.
     *
     * @param readyGracePeriod the new value
     * @return the modified copy
     */
    public AntiEntropySettings withReadyGracePeriod(Duration readyGracePeriod) {
        return with(copy -> copy.readyGracePeriod = readyGracePeriod);
    }

    /**
     * Returns a copy with the given {@link #readyWhenRefused()}.
     *
     * @param readyWhenRefused the new value
     * @return the modified copy
     */
    public AntiEntropySettings withReadyWhenRefused(boolean readyWhenRefused) {
        return with(copy -> copy.readyWhenRefused = readyWhenRefused);
    }

    private AntiEntropySettings with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new AntiEntropySettings(
                copy.maxEntryBytes,
                copy.logBytes,
                copy.syncInterval,
                copy.maxSyncInterval,
                copy.chunkBytes,
                copy.transferTimeout,
                copy.maxDrift,
                copy.cloudDots,
                copy.maxStores,
                copy.handOverTimeout,
                copy.readyTimeout,
                copy.readyGracePeriod,
                copy.readyWhenRefused);
    }

    private final class Copy {
        int maxEntryBytes = maxEntryBytes();
        long logBytes = logBytes();
        Duration syncInterval = syncInterval();
        Duration maxSyncInterval = maxSyncInterval();
        int chunkBytes = chunkBytes();
        Duration transferTimeout = transferTimeout();
        Duration maxDrift = maxDrift();
        int cloudDots = cloudDots();
        int maxStores = maxStores();
        Duration handOverTimeout = handOverTimeout();
        Duration readyTimeout = readyTimeout();
        Duration readyGracePeriod = readyGracePeriod();
        boolean readyWhenRefused = readyWhenRefused();
    }
}
