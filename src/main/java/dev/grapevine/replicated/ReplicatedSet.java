package dev.grapevine.replicated;

import java.util.Set;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A replicated add-wins (observed-remove) set. Every member holds a full replica. If one member adds an element while
 * another concurrently removes it, the element stays.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <E> type of the elements
 */
public interface ReplicatedSet<E> extends Replicated {

    /**
     * Adds an element.
     *
     * @param element the element
     * @return a {@code Mono} that adds the element on subscription; it completes and fails like
     *     {@link ReplicatedMap#put(Object, Object)}
     */
    Mono<Void> add(E element);

    /**
     * Removes an element, if present.
     *
     * <p>Another member's addition that has not arrived yet is not removed, and makes the element reappear.
     *
     * @param element the element
     * @return a {@code Mono} that removes the element on subscription; it completes and fails like
     *     {@link ReplicatedMap#remove(Object)}
     */
    Mono<Void> remove(E element);

    /**
     * Returns whether the local replica contains an element.
     *
     * @param element the element
     * @return true if the element is present
     */
    boolean contains(E element);

    /**
     * Returns the number of elements, including those that the codec cannot decode.
     *
     * @return the number of elements
     */
    int size();

    /**
     * Returns a copy of the local replica.
     *
     * @return a copy of all elements
     */
    Set<E> snapshot();

    /**
     * Emits each existing element and then every change. A slow subscriber receives only the latest change of each
     * element.
     *
     * @return an independent stream per subscriber, like {@link ReplicatedMap#changes()}
     */
    Flux<SetChange<E>> changes();
}
