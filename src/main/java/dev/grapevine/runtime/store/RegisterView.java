package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.UnreadableEntryException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A multi-value register, stored as a map with a single key whose concurrent writes are exposed as siblings. */
public final class RegisterView<V> extends TypedView implements ReplicatedRegister<V> {

    private final MapView<Bytes, V> value;

    public RegisterView(MapView<Bytes, V> value) {
        super(value);
        this.value = value;
    }

    @Override
    public Mono<Void> set(V newValue) {
        return value.put(Bytes.EMPTY, newValue);
    }

    @Override
    public Mono<Void> clear() {
        return value.remove(Bytes.EMPTY);
    }

    @Override
    public @Nullable V get() {
        return value.get(Bytes.EMPTY);
    }

    @Override
    public List<V> siblings() {
        return value.siblings(Bytes.EMPTY);
    }

    @Override
    public Flux<List<V>> changes() {
        return value.versions().mapNotNull(entries -> {
            Siblings siblings = entries.get(Bytes.EMPTY);
            try {
                return siblings == null ? List.of() : value.decoder().all(siblings, value.onUnreadable(Bytes.EMPTY));
            } catch (UnreadableEntryException skipped) {
                return null; // as in a map's stream
            }
        });
    }

    @Override
    public ReplicatedRegister<V> withStrictReads() {
        return new RegisterView<>(value.withStrictReads());
    }

    @Override
    public ReplicatedRegister<V> withLenientReads() {
        return new RegisterView<>(value.withLenientReads());
    }
}
