package dev.grapevine.replicated;

import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A replicated multi-value register. It holds one value, or after concurrent writes several, until it is set again.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <V> type of the value
 */
public interface ReplicatedRegister<V> extends Replicated {

    /**
     * Sets the value, replacing all values that this member has observed.
     *
     * @param value the value
     * @return a {@code Mono} that sets the value on subscription; it completes and fails like
     *     {@link ReplicatedMap#put(Object, Object)}
     */
    Mono<Void> set(V value);

    /**
     * Clears the register.
     *
     * @return a {@code Mono} that clears the register on subscription; it completes and fails like
     *     {@link ReplicatedMap#remove(Object)}
     */
    Mono<Void> clear();

    /**
     * Returns the most recently set value.
     *
     * @return the value, or null if there is none
     */
    @Nullable V get();

    /**
     * Returns all concurrently set values.
     *
     * @return the values, starting with that of {@link #get}; empty if there is none
     */
    List<V> siblings();

    /**
     * Emits the current {@link #siblings} and then every change. A slow subscriber receives only the latest values.
     *
     * @return an independent stream per subscriber, like {@link ReplicatedMap#changes()}
     */
    Flux<List<V>> changes();

    /**
     * Returns a view whose {@link #get} and {@link #siblings} throw {@link UnreadableEntryException} for a value that the codec cannot
     * decode, and whose stream skips it. This is the default.
     *
     * @return a view of the same register
     * @since 0.10.0
     */
    ReplicatedRegister<V> withStrictReads();

    /**
     * Returns a view that treats a value that the codec cannot decode as absent.
     *
     * @return a view of the same register
     * @since 0.10.0
     */
    ReplicatedRegister<V> withLenientReads();
}
