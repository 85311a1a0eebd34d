package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.replicated.ReplicatedFlag;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** An enable-wins flag, stored as a set of at most one element. */
public final class FlagView extends TypedView implements ReplicatedFlag {

    private final MapView<Bytes, Bytes> element;

    public FlagView(MapView<Bytes, Bytes> element) {
        super(element);
        this.element = element.withLenientReads(); // an unreadable value is that of another data type
    }

    @Override
    public Mono<Void> enable() {
        return element.put(Bytes.EMPTY, Bytes.EMPTY);
    }

    @Override
    public Mono<Void> disable() {
        return element.remove(Bytes.EMPTY);
    }

    @Override
    public boolean isEnabled() {
        return element.get(Bytes.EMPTY) != null;
    }

    @Override
    public Flux<Boolean> changes() {
        return element.versions()
                .map(entries -> {
                    Siblings siblings = entries.get(Bytes.EMPTY);
                    return siblings != null && element.decoder().visibleValue(siblings) != null;
                })
                .distinctUntilChanged();
    }
}
