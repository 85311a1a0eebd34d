package dev.grapevine.replicated;

import java.util.Map;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Many short-lived counters in one store, for example the requests per user and minute.
 *
 * <p>The first addition to a key opens a fixed window of the configured time to live, which later additions do not
 * extend. When the window ends, the key counts from zero again and its memory is freed. Concurrent additions on
 * different members all count.
 *
 * <p>Clock skew shifts the end of a window. Additions from a member whose clock is more than a minute ahead may be
 * ignored, unless it is {@linkplain dev.grapevine.Grapevine#clockCorrection() corrected}.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <K> type of the keys
 */
public interface KeyedCounters<K> extends Replicated {

    /**
     * Adds to the counter of a key.
     *
     * @param key the key
     * @param amount the amount to add; may be negative
     * @return a {@code Mono} that adds on subscription, once the node is bound, and emits the new local value. It fails
     *     like {@link ReplicatedMap#put(Object, Object)}, and with {@link ArithmeticException} on overflow
     */
    Mono<Long> add(K key, long amount);

    /**
     * Subtracts all additions that this member has observed. Concurrent additions still count, and the window ends at
     * the same time.
     *
     * @param key the key
     * @return a {@code Mono} that resets on subscription; it completes and fails like {@link ReplicatedMap#put(Object,
     *     Object)}
     */
    Mono<Void> reset(K key);

    /**
     * Returns the local value of a key without blocking.
     *
     * @param key the key
     * @return the sum in the current window, or 0 if there is none
     * @throws ArithmeticException if the sum of concurrent additions overflows
     */
    long value(K key);

    /**
     * Returns a copy of the non-zero counters.
     *
     * @return the values by key
     */
    Map<K, Long> snapshot();

    /**
     * Emits the current value of a key and then each later one. A slow subscriber receives only the latest value.
     *
     * @param key the key
     * @return an independent stream per subscriber, like {@link ReplicatedMap#changes()}
     */
    Flux<Long> changes(K key);
}
