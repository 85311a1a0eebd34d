package dev.grapevine.replicated;

import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * A conflict-free replicated data type (CRDT). Every member holds a full replica, and reads and writes it locally
 * without waiting for other members.
 *
 * <p>Replicas are eventually consistent: members that have applied the same changes hold the same state, regardless of
 * the order of delivery. Mutating calls complete like {@link ReplicatedMap#put(Object, Object)}. Use {@link #caughtUp}
 * to wait for the writes of other members.
 *
 * <p>On a node with seeds, calls that depend on the current value wait for the initial sync: {@code remove},
 * {@code removeAll}, {@code update}, {@code putIfAbsent}, {@code touch}, {@code clear}, {@code disable}, {@code reset}
 * and {@link KeyedCounters#add}. Later writes of the same key wait behind them; bulk and counter calls count as writes
 * of every key. Up to 65,536 writes or 64 MiB can wait. Local reads and presence never wait.
 *
 * <p>A removal before the join completes immediately, because its caller may be the code that starts the node. Up to
 * 65,536 such removals are repeated after the sync, except where the value has a later timestamp. A {@code reset}
 * before the bind affects only the local replica.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface Replicated {

    /**
     * Returns the name under which this data type was opened.
     *
     * @return the name
     */
    String name();

    /**
     * Waits until local reads reflect everything that the given number of members had applied at the time of the call.
     *
     * @param replicas the number of members, including this one
     * @param limit the timeout
     * @return a {@code Mono} that queries the members on subscription; it fails like {@link ReplicatedMap#put(Object,
     *     Object, Replicas, Duration)}
     */
    Mono<Void> caughtUp(Replicas replicas, Duration limit);

    /**
     * Waits until every present member has applied everything that any of them had applied at the time of the call.
     *
     * <p>Intended for tests, and for instances that are about to accept traffic.
     *
     * @param limit the timeout
     * @return a {@code Mono} that compares the replicas on subscription; it fails like {@link #caughtUp} with
     *     {@link Replicas#all}
     */
    Mono<Void> awaitConverged(Duration limit);
}
