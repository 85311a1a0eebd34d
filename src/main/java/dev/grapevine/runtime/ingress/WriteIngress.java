package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.Input;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The way in for what is written to stores on this node. */
public interface WriteIngress {

    /**
     * Writes or removes a key.
     *
     * @param store the store
     * @param key the key
     * @param value the value, or null to remove
     * @return completes when the write is visible here and the peers take more, see {@link WriteBackpressure}
     */
    default Mono<Void> write(String store, Bytes key, @Nullable Bytes value) {
        return write(store, key, value, null);
    }

    /**
     * Writes or removes a key.
     *
     * @param store the store
     * @param key the key
     * @param value the value, or null to remove
     * @param way hands the write to the core, subscribed to on the node's thread; null to wait until the peers take more
     * @return completes as that does
     */
    Mono<Void> write(String store, Bytes key, @Nullable Bytes value, @Nullable Function<Input.Write, Mono<Void>> way);

    /**
     * Writes or removes a key as follows from what the store holds, so that no other write of this member comes between.
     *
     * @param store the store
     * @param length about how many bytes are written
     * @param decision is asked on the node's thread
     * @return completes as {@link #write(String, Bytes, Bytes)}
     */
    Mono<Void> update(String store, int length, Input.Update.Decision decision);

    /**
     * Waits until the node is bound.
     *
     * @return completes on a thread for answers
     */
    Mono<Void> bound();

    /**
     * A write of which only now is known how long it is.
     *
     * @param write the write
     * @return the same
     * @throws IllegalArgumentException if it is longer than an entry may be
     */
    default Input.Write withinLimit(Input.Write write) {
        return write;
    }

    /** Like {@link #update}, for a caller that has one call in flight at most. It waits for the bind, and fails only if the node stops. */
    default Mono<Void> maintain(String store, Input.Update.Decision decision) {
        return update(store, 0, decision);
    }

    /** Whether writes are applied rather than kept until the node is bound. */
    default boolean isBound() {
        return true;
    }

    /** Whether the node has stopped, so that every write fails. */
    default boolean isClosed() {
        return false;
    }

    /** How many stores may hold something: peers refuse more. */
    default int mostStores() {
        return Integer.MAX_VALUE;
    }

    /**
     * Does something on the node's thread.
     *
     * @param action subscribed to there
     * @return completes as that does, on a thread for answers
     * @throws IllegalStateException if the node is not bound
     */
    Mono<Void> onNode(Mono<Void> action);
}
