package dev.grapevine.replicated;

import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tracks who or what is present on which instance, such as connected users or running jobs.
 *
 * <p>Each entry belongs to the member that added it. It disappears when that member leaves or fails, and reappears if
 * the member was only partitioned and returns.
 *
 * <p>A member always sees its own entries. A partitioned minority never removes the majority's entries. If the minority
 * restarts during a partition of over an hour, this guarantee needs {@code expectedMembers}.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <K> type of the keys; several members may add the same key
 * @param <V> type of the values
 */
public interface Presence<K, V> extends Replicated {

    /**
     * Adds an entry for this member, or updates its value.
     *
     * @param key the entry's key
     * @param value the metadata to share with other members
     * @return a {@code Mono} that adds the entry on subscription; it completes and fails like
     *     {@link ReplicatedMap#put(Object, Object)}
     */
    Mono<Void> enter(K key, V value);

    /**
     * Adds an entry and waits until the given number of members have applied it.
     *
     * @param key the entry's key
     * @param value the metadata to share with other members
     * @param replicas the number of members, including this one
     * @param limit the timeout
     * @return a {@code Mono} that behaves like {@link ReplicatedMap#put(Object, Object, Replicas, Duration)}
     */
    Mono<Void> enter(K key, V value, Replicas replicas, Duration limit);

    /**
     * Keeps an entry for as long as the returned {@code Mono} is subscribed to, for example with
     * {@code events.takeUntilOther(track(user, device))}.
     *
     * <p>Subscriptions for the same key on this member share one entry. It has the value of the newest subscription and
     * is removed when the last one is cancelled. Do not mix this method with {@link #enter(Object, Object)} and
     * {@link #leave} for the same key.
     *
     * @param key the entry's key
     * @param value the metadata to share with other members
     * @return a {@code Mono} that adds the entry on subscription and completes only when the node stops. It fails like
     *     {@link #enter(Object, Object)}
     */
    Mono<Void> track(K key, V value);

    /**
     * Returns the entries of a key without blocking.
     *
     * @param key the key
     * @return one entry per member that added the key, ordered by member id; empty if there is none
     */
    List<Present<K, V>> get(K key);

    /**
     * Removes this member's entry for a key. Entries of other members are unaffected.
     *
     * @param key the key
     * @return a {@code Mono} that removes the entry on subscription; it completes and fails like
     *     {@link ReplicatedMap#remove(Object)}
     */
    Mono<Void> leave(K key);

    /**
     * Returns a copy of the entries of all present members.
     *
     * @return the entries, ordered by member id
     */
    List<Present<K, V>> snapshot();

    /**
     * Emits each existing entry and then every change. A slow subscriber receives only the latest change of each entry.
     *
     * @return an independent stream per subscriber, like {@link ReplicatedMap#changes()}
     */
    Flux<PresenceChange<K, V>> changes();

    /**
     * Returns a view whose {@link #get} and {@link #snapshot} throw {@link UnreadableEntryException} for a value that the codec cannot
     * decode, and whose stream skips it. This is the default.
     *
     * @return a view of the same presence
     * @since 0.10.0
     */
    Presence<K, V> withStrictReads();

    /**
     * Returns a view that treats a value that the codec cannot decode as absent.
     *
     * @return a view of the same presence
     * @since 0.10.0
     */
    Presence<K, V> withLenientReads();
}
