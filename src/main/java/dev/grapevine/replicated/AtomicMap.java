package dev.grapevine.replicated;

import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A map whose calls are atomic across the cluster. Under {@link Replicas#majority()} each key is linearizable: every
 * call takes effect exactly once, at one moment between its subscription and its result.
 *
 * <p>A call starts when it is subscribed to and the node has started, and signals on a thread that may block. If it is not decided within 10 s,
 * it fails with an {@link AtomicCallException}, which says whether it may have taken effect. A cancelled call may have too.
 * A write that would exceed the memory budget fails with a {@link StateFullException}, and a call that needs a value
 * which cannot be decoded with an {@link UnreadableEntryException}. Neither changes the key.
 *
 * <p>With storage, a call that too few disks can store fails with a {@link dev.grapevine.storage.StorageException}, whose
 * cause is the {@code AtomicCallException}.
 *
 * <p>With JSON, {@code update} and {@code compareAndSet} {@linkplain dev.grapevine.codec.JsonCodec#encodeUpdate keep the stored fields}
 * that this version of the application does not know. {@code put} replaces everything.
 *
 * @param <K> the key type
 * @param <V> the value type
 * @since 0.9.0
 */
@NullMarked
public interface AtomicMap<K, V> {

    /**
     * Reads a key.
     *
     * @param key the key
     * @return the value, or empty if the key is absent
     */
    Mono<V> get(K key);

    /**
     * Writes a key, with the map's time to live.
     *
     * @param key the key
     * @param value the value
     * @return completes when the write has taken effect
     */
    Mono<Void> put(K key, V value);

    /**
     * Writes a key that expires.
     *
     * @param key the key
     * @param value the value
     * @param timeToLive from 1 ms to 1,000 years
     * @return completes when the write has taken effect
     */
    Mono<Void> put(K key, V value, Duration timeToLive);

    /**
     * Writes a key if it is absent, with the map's time to live.
     *
     * @param key the key
     * @param value the value
     * @return the existing value, or empty if this call has written its own
     */
    Mono<V> putIfAbsent(K key, V value);

    /**
     * Writes a key that expires, if it is absent.
     *
     * @param key the key
     * @param value the value
     * @param timeToLive from 1 ms to 1,000 years
     * @return the existing value, or empty if this call has written its own
     */
    Mono<V> putIfAbsent(K key, V value, Duration timeToLive);

    /**
     * Replaces a value that has the {@linkplain dev.grapevine.codec.Codec#matches same canonical encoding} as the
     * expected one. An existing key keeps its expiry time, and a new one gets the map's time to live.
     *
     * @param key the key
     * @param expected the expected value, or null for an absent key
     * @param value the new value, or null to remove the key
     * @return whether the key had the expected value
     */
    Mono<Boolean> compareAndSet(K key, @Nullable V expected, @Nullable V value);

    /**
     * Like {@link #compareAndSet(Object, Object, Object)}, but starts a new time to live.
     *
     * @param key the key
     * @param expected the expected value, or null for an absent key
     * @param value the new value, or null to remove the key
     * @param timeToLive from 1 ms to 1,000 years
     * @return whether the key had the expected value
     */
    Mono<Boolean> compareAndSet(K key, @Nullable V expected, @Nullable V value, Duration timeToLive);

    /**
     * Replaces a value with a function of it. An existing key keeps its expiry time, and a new one gets the map's time
     * to live.
     *
     * <p>The function may run more than once, also on a value that never takes effect, so it must have no side effects.
     * This member's other calls on the key wait for it. If it throws, the call fails with that exception and changes nothing.
     *
     * @param key the key
     * @param function receives null for an absent key, and returns null to remove the key
     * @return the new value, or empty if the key is now absent
     */
    Mono<V> update(K key, Function<@Nullable V, @Nullable V> function);

    /**
     * Like {@link #update(Object, Function)}, but starts a new time to live.
     *
     * @param key the key
     * @param function receives null for an absent key, and returns null to remove the key
     * @param timeToLive from 1 ms to 1,000 years
     * @return the new value, or empty if the key is now absent
     */
    Mono<V> update(K key, Function<@Nullable V, @Nullable V> function, Duration timeToLive);

    /**
     * Removes a key.
     *
     * @param key the key
     * @return whether it had a value
     */
    Mono<Boolean> remove(K key);

    /**
     * Removes a key, and emits its value. Of several callers, at most one receives it.
     *
     * @param key the key
     * @return the value, or empty if the key was absent
     */
    Mono<V> getAndRemove(K key);
}
