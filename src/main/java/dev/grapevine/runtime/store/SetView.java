package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.replicated.SetChange;
import java.util.Set;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * An add-wins observed-remove set, stored as a map with one key per element. A removal affects only the additions that
 * its member has seen, so a concurrent addition wins.
 */
public final class SetView<E> extends TypedView implements ReplicatedSet<E> {

    private final MapView<E, Bytes> elements;

    public SetView(MapView<E, Bytes> elements) {
        super(elements);
        this.elements = elements.withLenientReads(); // an unreadable value is that of another data type
    }

    @Override
    public Mono<Void> add(E element) {
        return elements.put(element, Bytes.EMPTY);
    }

    @Override
    public Mono<Void> remove(E element) {
        return elements.remove(element);
    }

    @Override
    public boolean contains(E element) {
        return elements.get(element) != null;
    }

    @Override
    public int size() {
        return elements.size();
    }

    @Override
    public Set<E> snapshot() {
        return elements.snapshot().keySet();
    }

    @Override
    public Flux<SetChange<E>> changes() {
        return elements.keyChanges().map(change -> new SetChange<>(change.key(), change.isRemoval(), change.writer()));
    }
}
