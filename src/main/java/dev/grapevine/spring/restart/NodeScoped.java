package dev.grapevine.spring.restart;

import dev.grapevine.Grapevine;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;

/** What was opened at a node, and is opened again at the node that takes its place. */
final class NodeScoped<T> {

    private record Opened<T>(Grapevine node, T what) {}

    private final Supplier<Grapevine> node;
    private final Function<Grapevine, T> open;
    private volatile @Nullable Opened<T> latest;

    /** Opens it at once, so that what is wrong with the call fails the call. */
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

    /** Something that is made of this. */
    <R> NodeScoped<R> then(Function<T, R> next) {
        return new NodeScoped<>(node, now -> next.apply(open.apply(now)));
    }

    /** A stream that each subscriber gets from the node that is there then. */
    <R> Flux<R> stream(Function<T, Flux<R>> stream) {
        Flux<R> unused = stream.apply(get()); // fails if an argument is wrong
        return Flux.defer(() -> stream.apply(get()));
    }
}
