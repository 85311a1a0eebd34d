package dev.grapevine.limit;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The extension point for adapters of rate-limiting libraries: runs commands at the member that holds a key's bucket.
 * It has the guarantees and the memory limit of a {@link RateLimiter}, which applications use instead.
 */
public interface BucketStore {

    /**
     * Runs a command, one at a time for each bucket.
     *
     * @param key the key, of any length
     * @param command the argument of the store's {@link Operation}
     * @return the reply. It fails only if the operation throws
     */
    Mono<byte[]> execute(String key, byte[] command);

    /**
     * Runs a command with a timeout.
     *
     * @param key the key, of any length
     * @param command the argument of the store's {@link Operation}
     * @param timeout how long to wait for the reply
     * @return the reply, or a {@link java.util.concurrent.TimeoutException}, after which the command may still run
     */
    Mono<byte[]> execute(String key, byte[] command, Duration timeout);

    /** Interprets commands. A node runs one at a time, on any caller's thread, so it must be quick and must not block. */
    @FunctionalInterface
    interface Operation {

        /**
         * Applies a command.
         *
         * @param bucket the key's bucket, which is valid during this call. If it exists and is left unchanged, the
         *     command counts as refused, and the bucket is among the last to be evicted
         * @param command the command
         * @return the reply
         */
        byte[] apply(Bucket bucket, byte[] command);
    }

    /** The stored state of one key. */
    interface Bucket {

        /** {@return the state, or null if there is none} */
        byte @Nullable [] state();

        /** {@return the nanoseconds until the state expires, or 0 if there is none} */
        long nanosToLive();

        /**
         * Replaces the state. If two members have changed it independently, the state that expires later is kept, or
         * within a second, the later write. A write that removes the state or shortens its life wins in any case.
         *
         * @param state the state, which must not be modified afterwards
         * @param nanosToLive the time until it expires; 0 removes it
         */
        void set(byte[] state, long nanosToLive);
    }
}
