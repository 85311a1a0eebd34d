package dev.grapevine.replicated;

import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A replicated enable-wins flag, initially disabled. If one member enables it while another concurrently disables it,
 * it is enabled.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface ReplicatedFlag extends Replicated {

    /**
     * Enables the flag.
     *
     * @return a {@code Mono} that enables the flag on subscription; it completes and fails like
     *     {@link ReplicatedMap#put(Object, Object)}
     */
    Mono<Void> enable();

    /**
     * Disables the flag.
     *
     * @return a {@code Mono} that disables the flag on subscription; it completes and fails like
     *     {@link ReplicatedMap#remove(Object)}
     */
    Mono<Void> disable();

    /**
     * Returns whether the flag is enabled on this member.
     *
     * @return true if it is enabled
     */
    boolean isEnabled();

    /**
     * Emits the current state and then every change. A slow subscriber receives only the latest state.
     *
     * @return an independent stream per subscriber, like {@link ReplicatedMap#changes()}
     */
    Flux<Boolean> changes();
}
