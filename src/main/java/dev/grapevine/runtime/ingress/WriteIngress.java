package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.Input;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The entry point for writes to this node's stores. */
public interface WriteIngress {

    /**
     * Writes or removes a key.
     *
     * @param store the store
     * @param key the key
     * @param value the value, or null to remove the key
     * @return completes when the write is visible locally and {@link WriteBackpressure} releases the call
     */
    default Mono<Void> write(String store, Bytes key, @Nullable Bytes value) {
        return write(store, key, value, null);
    }

    /**
     * Writes or removes a key, optionally with a custom completion condition.
     *
     * @param store the store
     * @param key the key
     * @param value the value, or null to remove the key
     * @param applier passes the write to the core, and is subscribed to on the event loop; null for a plain write
     * @return completes as the applier's result does, or as a plain write
     */
    Mono<Void> write(
            String store, Bytes key, @Nullable Bytes value, @Nullable Function<Input.Write, Mono<Void>> applier);

    /**
     * Writes or removes a key based on the store's content, atomically with respect to this member's other writes.
     *
     * @param store the store
     * @param length the approximate number of bytes written
     * @param decision is evaluated on the event loop
     * @return completes as {@link #write(String, Bytes, Bytes)} does
     */
    Mono<Void> update(String store, int length, Input.Update.Decision decision);

    /**
     * Applies a stream of writes in order, with backpressure.
     *
     * @param writes the writes, each {@link #withinLimit}
     * @return completes when all have, or fails as the stream or the first failed write does
     */
    Mono<Void> writeAll(Flux<PendingWrite> writes);

    /** Joins a bound node for a call that can neither be repeated after the sync nor wait for its own caller to join. */
    default void joinEarly() {}

    /** Starts a write now, or after the initial sync if it needs the cluster's state or follows a write that does. */
    default Mono<Void> inTurn(WriteScope scope, Supplier<Mono<Void>> write) {
        return write.get();
    }

    /** Like {@link #update} on a bound node, but leaves the wait for a sync to {@link #synced}, and the in-flight limit to the caller. */
    default Mono<Void> updateUnsynced(String store, int length, Input.Update.Decision decision) {
        return update(store, length, decision);
    }

    /** Waits until the applied writes are on disk, if the sync policy requires that. */
    default Mono<Void> synced(String store) {
        return Mono.empty();
    }

    /**
     * Waits until the node is bound.
     *
     * @return completes on an answer thread
     */
    Mono<Void> bound();

    /** Completes after a delay, on a thread that update functions cannot occupy, or never if the node has stopped. */
    default Mono<Void> delay(Duration time) {
        return Mono.never();
    }

    /**
     * Checks a write against the size limit, for callers that learn its size late.
     *
     * @param write the write
     * @return the write
     * @throws IllegalArgumentException if it exceeds the maximum entry size
     */
    default Input.Write withinLimit(Input.Write write) {
        return write;
    }

    /**
     * Applies an {@link #update} for a caller that has at most one call in flight. It waits for the bind, and fails
     * only if the node stops.
     */
    default Mono<Void> maintain(String store, Input.Update.Decision decision) {
        return update(store, 0, decision);
    }

    /** Returns whether the node is bound, so that writes are applied rather than buffered. */
    default boolean isBound() {
        return true;
    }

    /** Returns whether the node has stopped, so that every write fails. */
    default boolean isClosed() {
        return false;
    }

    /** Returns the maximum combined size of a key and its value. */
    default int maxEntryBytes() {
        return Integer.MAX_VALUE;
    }

    /** Returns the maximum number of non-empty stores. Peers refuse more. */
    default int maxStores() {
        return Integer.MAX_VALUE;
    }

    /**
     * Runs an action on the event loop, in order with the caller's writes.
     *
     * @param action is subscribed to on the event loop
     * @return completes as the action does, on an answer thread
     * @throws IllegalStateException if the node is not bound
     */
    Mono<Void> onEventLoop(Mono<Void> action);
}
