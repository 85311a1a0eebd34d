package dev.grapevine.transport;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.wire.Hello;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * An open, bidirectional connection to one peer.
 *
 * <p>While it is open, a link is lossless and preserves the order within each lane. Frames that are in flight when it
 * closes may be lost. All signals are emitted on the transport's scheduler.
 */
public interface Link {

    /**
     * Returns the hello that the peer sent in the handshake.
     *
     * @return the peer's hello
     */
    Hello remote();

    /**
     * Returns whether this side opened the connection.
     *
     * @return {@code true} for an outbound link
     */
    boolean dialled();

    /**
     * Streams the inbound batches of all lanes, one element per wire frame.
     *
     * <p>A single subscriber must subscribe as soon as it obtains the link. Its demand is propagated to the peer per
     * lane; without demand, the peer sends no more than what is already in flight.
     *
     * @return the batches; completes when the link closes
     */
    Flux<List<Frame>> receive();

    /**
     * Sends a stream of batches on a lane, one wire frame per batch. Call it once per lane.
     *
     * <p>The transport requests the next batch when the peer has granted credit and the {@link LaneScheduler} selects
     * the lane. A source that accumulates frames until they are requested therefore batches naturally under load.
     *
     * @param lane the lane
     * @param batches the batches, each either a single frame or at most {@link LinkLimits#maxBatchBytes()} as measured
     *     by {@link Frame#size()}
     * @return a {@code Mono} that completes when the source completes or the link closes; it never fails
     */
    Mono<Void> send(Lane lane, Flux<List<Frame>> batches);

    /**
     * Returns the total time for which sent batches have awaited their acknowledgement. The node compares it across its
     * links to find a slow one.
     *
     * @return the time in nanoseconds; by default 0, with which a link counts as slow only when calls queue up behind it
     */
    default long busyNanos() {
        return 0;
    }

    /**
     * Sets the action to run while incomplete batches keep arriving, at either end. On a thin link, probes wait for
     * seconds behind them, so the node takes this as a sign of life. By default the action never runs.
     *
     * @param action runs on the transport's scheduler, a few times per second
     */
    default void onProgress(Runnable action) {}

    /**
     * Signals that the link has closed.
     *
     * @return a {@code Mono} that emits the reason
     */
    Mono<LinkLoss> onClose();

    /** Closes the link immediately. The peer sees {@link LinkLoss#LOST}. */
    void close();
}
