package dev.grapevine.replicated;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * An eventually consistent map (an observed-remove CRDT). Every member holds a full replica, and reads and writes it
 * locally without waiting for other members.
 *
 * <p>Writes replicate asynchronously. Members that have applied the same writes hold the same map, regardless of the
 * order of delivery (strong eventual consistency).
 *
 * <p>Among concurrent writes of a key, the latest by hybrid logical clock (HLC) wins. A removal deletes only the writes
 * that the removing member had observed, so a concurrent write survives. Removed entries are never resurrected.
 *
 * <p>Once the node is bound, the writes of a key that one thread subscribes to take effect in that order, even if it
 * does not wait for them. Only {@link #putAll(Flux)} is exempt.
 *
 * <p>A map does not need to be closed, and an empty, unused map costs almost nothing. See {@code docs/guide/maps.md}.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <K> type of the keys
 * @param <V> type of the values
 */
public interface ReplicatedMap<K, V> extends Replicated {

    /**
     * Returns the map's name.
     *
     * @return the name
     */
    @Override
    String name();

    /**
     * Returns the local value of a key without blocking.
     *
     * @param key the key
     * @return the value, or null if there is none
     * @throws UnreadableEntryException if the codec cannot decode the value, unless reads are
     *     {@linkplain #withLenientReads() lenient}
     */
    @Nullable V get(K key);

    /**
     * Reads a key, and sees every write that has completed through {@link #withReadYourWrites()} on any member.
     *
     * <p>The first read asks the other members, which grant a lease of 250 ms. Under it, reads are local and emit on
     * the subscribing thread. Steady reads renew the lease in the background. The lease needs a
     * {@linkplain Replicas#majority majority}. While a member is silent or has an unhealthy link, each read asks one.
     *
     * @param key the key
     * @return a {@code Mono} that reads on subscription, and is empty if {@link #get} would return null. It fails with
     *     {@link NotConfirmedException} if too few members answer, or this one is not ready, within 2 s. It fails with
     *     {@link IllegalStateException} if the node is not bound or has stopped, or if 65,536 reads are waiting
     */
    Mono<V> getLatest(K key);

    /**
     * Returns whether a key has a value on this member.
     *
     * @param key the key
     * @return true if it has a value, even one that the codec cannot decode
     */
    boolean containsKey(K key);

    /**
     * Returns the number of local entries, including those that the codecs cannot decode.
     *
     * @return the number of entries
     */
    int size();

    /**
     * Returns all concurrently written values of a key.
     *
     * @param key the key
     * @return the values, latest first; empty if the key has no value
     */
    List<V> siblings(K key);

    /**
     * Returns the entries whose keys start with a prefix, such as {@code "user/42/"}, without scanning the others.
     *
     * @param prefix the prefix, matched against the bytes of the encoded keys; for text keys this is the textual prefix
     * @return a copy of the entries, ordered by the bytes of their keys
     */
    Map<K, V> startingWith(K prefix);

    /**
     * Returns a copy of the local replica.
     *
     * @return a copy of all entries
     */
    Map<K, V> snapshot();

    /**
     * Writes a key locally, where {@link #get} returns the value immediately, and replicates it asynchronously.
     *
     * <p>The returned {@code Mono} applies backpressure: it completes when there is capacity for more writes, usually
     * immediately and after one second at most. Callers that wait for it, as {@code flatMap} does, therefore write no
     * faster than the other members can receive. If more than 16 MiB are in flight, some writes may arrive later.
     *
     * <p>A write made before the node is bound completes immediately. It becomes readable when the node is bound, and
     * is lost if the node never binds. Up to 65,536 such writes totalling 64 MiB are buffered.
     *
     * <p>With storage, a write also waits while the disk lags behind. With
     * {@link dev.grapevine.storage.SyncPolicy#ALWAYS} it completes only on disk, and fails before the node is bound.
     *
     * @param key the key
     * @param value the value; null fails the call, use {@link #remove} to remove a key
     * @return a {@code Mono} that writes on subscription. It fails with {@link IllegalArgumentException} if key and
     *     value together exceed the payload limit, and with {@link IllegalStateException} if too many writes are in
     *     flight, too many maps are non-empty, or the node has stopped
     */
    Mono<Void> put(K key, V value);

    /**
     * Writes a key that expires on every member when the given time has passed since the write.
     *
     * @param key the key
     * @param value the value
     * @param timeToLive how long the entry is visible; overrides {@link MapOptions#timeToLive()}
     * @return a {@code Mono} that behaves like {@link #put(Object, Object)}. It fails with
     *     {@link IllegalStateException} unless the map was opened with a time to live
     */
    Mono<Void> put(K key, V value, Duration timeToLive);

    /**
     * Writes a key unless it has a value, even one that the codec cannot decode. <b>This is atomic on this member
     * only</b>: members that call it concurrently can all succeed, and one of their writes wins. Use a lease for mutual
     * exclusion.
     *
     * <p>On a joining node, the call waits for the initial sync, like {@link #remove(Object)}.
     *
     * @param key the key
     * @param value the value
     * @return a {@code Mono} that writes on subscription, once the node is bound, and emits whether it has written. It
     *     fails like {@link #put(Object, Object)}
     */
    Mono<Boolean> putIfAbsent(K key, V value);

    /**
     * Restarts an entry's time to live, using the entry's own duration. A concurrent removal or write of the key wins.
     *
     * <p>A touch emits a change, and stores a second copy of the value. If it does not reach a majority in time, the
     * entry can still expire.
     *
     * @param key the key
     * @return a {@code Mono} that extends the entry on subscription, once the node is bound, and emits whether this
     *     member had the entry. It fails like {@link #put(Object, Object, Duration)}
     */
    Mono<Boolean> touch(K key);

    /**
     * Like {@link #touch(Object)}, with a new time to live, which later touches and updates keep. It neither revives a
     * removed key nor undoes a concurrent write. It wins over a concurrent touch that keeps the duration.
     *
     * @param key the key
     * @param timeToLive how long the entry is visible from now, which may be shorter than before; capped at 139 years
     * @return a {@code Mono} that behaves like {@link #touch(Object)}
     */
    Mono<Boolean> touch(K key, Duration timeToLive);

    /**
     * Writes several keys, each like {@link #put(Object, Object)}.
     *
     * <p>The entries are written in order, but not atomically. If the call is cancelled or the node stops, the entries
     * that were already applied stay written.
     *
     * @param entries the keys and values
     * @return a {@code Mono} that writes on subscription and completes when all entries are written. It fails with the
     *     first failed write, in which case other entries may have been written
     */
    default Mono<Void> putAll(Map<? extends K, ? extends V> entries) {
        return putAll(Flux.fromIterable(entries.entrySet()));
    }

    /**
     * Writes the entries of a stream with backpressure, requesting them no faster than the other members can receive.
     * A node has up to 1,024 entries, or about 1 MiB, of a call in flight.
     *
     * @param entries the keys and values; of two entries with the same key, the later one wins
     * @return a {@code Mono} that behaves like {@link #putAll(Map)}
     */
    Mono<Void> putAll(Flux<? extends Map.Entry<? extends K, ? extends V>> entries);

    /**
     * Replaces the value of a key with the result of a function. <b>This is atomic on this member only.</b>
     *
     * <p>If other members write the key concurrently, one of the writes wins. Use a {@link ReplicatedCounter} or
     * {@link ReplicatedSet} to avoid lost updates.
     *
     * <p>With JSON, the new value {@linkplain dev.grapevine.codec.JsonCodec#encodeUpdate keeps the stored fields} that
     * this version of the application does not know.
     *
     * <p>An entry with a time to live restarts its own duration. Returning an unchanged value is a {@link #touch}.
     * Without a time to live it writes nothing, unless it resolves concurrent values.
     *
     * <p>On a joining node, the call waits for the initial sync, like {@link #remove(Object)}.
     *
     * <p>Keep the function shorter than the time between other members' writes of the key. The calling thread's later
     * writes of the key wait for the update. Per map, up to 1,048,576 calls and 64 MiB can wait in this way.
     *
     * <p>Do not nest writes in the function. If a function starts an update of its own key and then waits or sleeps,
     * that update fails after 20 s. So does one of two functions that wait for each other's keys. Nested calls that other
     * threads create are not detected, and can make the key's updates repeat or hang.
     *
     * @param key the key
     * @param change receives the current value, or null, and returns the new value, or null to remove the key. It is
     *     retried if the key changes in the meantime. The updates of a key run one at a time, and those of
     *     different keys concurrently. It should have no side effects. Inside it, a repeated write of the same key, and
     *     waiting for an update of that key, fail with {@link IllegalStateException}
     * @return a {@code Mono} that updates the key on subscription, once the node is bound, and emits the new value, if
     *     any. It fails like {@link #put(Object, Object)}, with any exception that the function throws, and with
     *     {@link UnreadableEntryException} if the codec cannot decode the current value
     */
    Mono<V> update(K key, Function<@Nullable V, @Nullable V> change);

    /**
     * Like {@link #update(Object, Function)}, with a time to live that depends on the new value. An unchanged value is
     * written again, so it counts as a write rather than a touch.
     *
     * @param key the key
     * @param change receives the current value, or null, and returns the new value, or null to remove the key
     * @param timeToLive receives the new value, and returns how long the entry is visible from now
     * @return a {@code Mono} that behaves like {@link #update(Object, Function)}. It fails with
     *     {@link IllegalStateException} unless the map was opened with a time to live
     */
    Mono<V> update(K key, Function<@Nullable V, @Nullable V> change, Function<V, Duration> timeToLive);

    /**
     * Removes a key, if present.
     *
     * <p>Another member's write that has not arrived yet is not removed, and makes the key reappear.
     *
     * <p>On a joining node, the call waits for the initial sync. It fails with {@link IllegalStateException} if the node
     * leaves first, or is still not ready after {@code readyTimeout}.
     *
     * @param key the key
     * @return a {@code Mono} that removes the key on subscription; it completes and fails like {@link #put(Object,
     *     Object)}
     */
    Mono<Void> remove(K key);

    /**
     * Removes several keys, each like {@link #remove(Object)}.
     *
     * @param keys the keys
     * @return a {@code Mono} that removes the keys on subscription and completes when all are removed
     */
    Mono<Void> removeAll(Collection<? extends K> keys);

    /**
     * Writes a key and waits until the given number of members have applied the write.
     *
     * <p>A write acknowledged by a {@linkplain Replicas#majority majority} is visible to every member that later
     * {@linkplain #caughtUp catches up} with a majority, and is ordered after every such write or removal that
     * completed before it began. It is neither a lock nor a compare-and-set. See
     * {@code docs/guide/maps.md#wait-for-other-members} for the limits.
     *
     * @param key the key
     * @param value the value
     * @param replicas the number of members, including this one
     * @param limit the timeout
     * @return a {@code Mono} that writes on subscription. It fails with {@link NotConfirmedException} on timeout, in
     *     which case the write stays in effect and still replicates. It also fails like {@link #put(Object, Object)},
     *     with {@link dev.grapevine.storage.StorageException} if too few disks can store it, and with
     *     {@link IllegalStateException} if the node is not bound yet
     */
    Mono<Void> put(K key, V value, Replicas replicas, Duration limit);

    /**
     * Removes a key and waits until the given number of members have applied the removal.
     *
     * @param key the key
     * @param replicas the number of members, including this one
     * @param limit the timeout
     * @return a {@code Mono} that behaves like {@link #put(Object, Object, Replicas, Duration)}
     */
    Mono<Void> remove(K key, Replicas replicas, Duration limit);

    /**
     * Returns a view of this map whose writes fail with {@link MinorityException} on the minority side of a network
     * partition.
     *
     * <p>Reads and {@link #changes()} are unaffected. A member takes some seconds to detect a partition, and accepts
     * writes until then.
     *
     * @return a view of the same map
     */
    ReplicatedMap<K, V> majorityOnly();

    /**
     * Returns a view of this map whose writes complete when the other healthy members have applied them, so that a
     * client reads its own write on any of them. This adds a round trip to each call, however many keys it writes.
     *
     * <p>A write also needs a {@linkplain Replicas#majority majority}. It waits for the node's start, then up
     * to 3 minutes until it is ready, and fails with {@link NotConfirmedException} if no majority has it 2 s later. It may
     * then still take effect.
     *
     * <p>The wait for the other members ends after about 250 ms. A member that has let it run out is not waited for
     * until it has caught up, or for 3 s, and neither is one whose link is not
     * {@linkplain dev.grapevine.membership.LinkState#HEALTHY healthy}. In partial-view mode, the members are dialled
     * first.
     *
     * <p>On a member that was skipped, {@link #get} may return the old value, but {@link #getLatest} does not: a member
     * is never skipped while it holds a read lease.
     *
     * <p>A member with the sync policy {@code ALWAYS} answers when the write is on its disk.
     *
     * @return a view of the same map, which keeps the other options of this one
     */
    ReplicatedMap<K, V> withReadYourWrites();

    /**
     * Returns a view of this map that never treats a value as absent because the codec cannot decode it, as happens
     * when a newer version of the application has written it. This is the default.
     *
     * <p>{@link #get}, {@link #siblings}, {@link #snapshot} and {@link #startingWith} throw
     * {@link UnreadableEntryException} for such a value. {@link #changes()} and {@link #watch()} skip it and continue,
     * instead of reporting a removal. Entries whose keys cannot be decoded are skipped, as in any view.
     *
     * @return a view of the same map, which keeps the other options of this one
     */
    ReplicatedMap<K, V> withStrictReads();

    /**
     * Returns a view of this map whose reads treat a value that the codec cannot decode as absent, as suits a cache.
     * Its streams report a key whose value becomes undecodable as removed.
     *
     * @return a view of the same map, which keeps the other options of this one
     * @since 0.10.0
     */
    ReplicatedMap<K, V> withLenientReads();

    /**
     * Emits each existing entry and then every change.
     *
     * <p>Changes are conflated by key: a slow subscriber may miss intermediate changes, but never the latest one.
     * Unbounded demand is safe.
     *
     * @return an independent stream per subscriber. Subscribers are called on a delivery thread, where they may block.
     *     Entries that the codec cannot decode are skipped and counted. The stream completes when the node stops
     */
    Flux<MapChange<K, V>> changes();

    /**
     * Emits like {@link #changes()}, and marks the end of the existing entries.
     *
     * <p>The snapshot is taken once the node's initial sync has ended, so it includes the stored entries and those of
     * the members that the node reached. If the sync times out, the missing entries follow the marker as changes.
     * If the node stops first, the stream completes without an element.
     *
     * @return a {@link MapEvent.Changed} for each existing entry, one {@link MapEvent.SnapshotComplete}, and then a
     *     {@code Changed} for each change
     */
    Flux<MapEvent<K, V>> watch();

    /**
     * Emits the current value of one key, if any, and then each of its changes. Writes of other keys do not wake the
     * subscriber.
     *
     * @param key the key
     * @return a stream that behaves like {@link #changes()}
     */
    Flux<MapChange<K, V>> changes(K key);

    /**
     * Emits the entries whose keys start with a prefix, and then each change of such a key. Writes of other keys do not
     * wake the subscriber.
     *
     * @param prefix the prefix, matched as by {@link #startingWith}
     * @return a stream that behaves like {@link #changes()}
     */
    Flux<MapChange<K, V>> changesStartingWith(K prefix);

    /**
     * Emits like {@link #changes(Object)}, and marks the end of the snapshot, which shows whether the key is absent.
     *
     * @param key the key
     * @return a stream that behaves like {@link #watch()}
     */
    Flux<MapEvent<K, V>> watchKey(K key);

    /**
     * Emits like {@link #changesStartingWith}, and marks the end of the existing entries.
     *
     * @param prefix the prefix, matched as by {@link #startingWith}
     * @return a stream that behaves like {@link #watch()}
     */
    Flux<MapEvent<K, V>> watchStartingWith(K prefix);
}
