package dev.grapevine.spring.restart;

import dev.grapevine.Grapevine;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;

/** A handle obtained from the current node, and obtained again when that node is replaced. */
final class NodeScoped<T> {

    private record Opened<T>(Grapevine node, T what) {}

    private final Supplier<Grapevine> node;
    private final Function<Grapevine, T> open;
    private volatile @Nullable Opened<T> latest;

    /** Opens the handle eagerly, so that invalid arguments fail the original call. */
    NodeScoped(Supplier<Grapevine> node, Function<Grapevine, T> open) {
        this.node = node;
        this.open = open;
        get();
    }

    T get() {
        Grapevine now = node.get();
        Opened<T> opened = latest;
        if (opened == null || opened.node() != now) {
            opened = new Opened<>(now, open.apply(now));
            latest = opened;
        }
        return opened.what();
    }

    /** Returns a handle that is derived from this one. */
    <R> NodeScoped<R> then(Function<T, R> next) {
        return new NodeScoped<>(node, now -> next.apply(open.apply(now)));
    }

    /** Returns a stream that resolves the current node for each subscriber. */
    <R> Flux<R> stream(Function<T, Flux<R>> stream) {
        Flux<R> unused = stream.apply(get()); // validates the arguments eagerly
        return Flux.defer(() -> stream.apply(get()));
    }
}
