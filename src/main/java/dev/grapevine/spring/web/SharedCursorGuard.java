package dev.grapevine.spring.web;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/**
 * Resets streams that the application has merged itself and resumes from one cursor. That cursor is the position of
 * only one of them, but fits every stream of its topic, so the others would skip or repeat messages. Without a request
 * or a {@link StreamMerger}, all that such streams have in common is the subscriber at the end of their operator chain.
 */
final class SharedCursorGuard {

    private record Key(Scannable subscriber, String cursor) {}

    /** Has at most one entry per open stream. */
    private static final Map<Key, SharedCursorGuard> OPEN = new HashMap<>();

    private final Key key;
    private final ConnectionIds owner;
    private final Sinks.Empty<Void> shared = Sinks.empty();
    private volatile boolean isShared;
    private int streams;

    private SharedCursorGuard(Key key, ConnectionIds owner) {
        this.key = key;
        this.owner = owner;
    }

    /** Opens a stream at a cursor, and again with a reset if a stream with other ids shares that cursor. */
    static <E> Flux<E> open(@Nullable String cursor, ConnectionIds ids, Function<@Nullable String, Flux<E>> open) {
        if (cursor == null || cursor.equals(Cursor.UNREADABLE) || ids.knowsAllStreams()) {
            return open.apply(cursor);
        }
        return new Flux<>() {
            @Override
            public void subscribe(CoreSubscriber<? super E> subscriber) {
                Scannable first = Scannable.from(subscriber);
                Key key = new Key(
                        first.actuals().map(Scannable.class::cast).reduce(first, (inner, outer) -> outer), cursor);
                Flux.using(() -> enter(key, ids), guard -> guard.watch(open), SharedCursorGuard::leave)
                        .subscribe(subscriber);
            }
        };
    }

    private static SharedCursorGuard enter(Key key, ConnectionIds ids) {
        SharedCursorGuard guard;
        synchronized (OPEN) {
            guard = OPEN.computeIfAbsent(key, absent -> new SharedCursorGuard(key, ids));
            guard.streams++;
        }
        if (!guard.owner.equals(ids)) {
            guard.isShared = true;
            Sinks.EmitResult unused = guard.shared.tryEmitEmpty();
        }
        return guard;
    }

    private void leave() {
        synchronized (OPEN) {
            if (--streams == 0) {
                OPEN.remove(key);
            }
        }
    }

    private <E> Flux<E> watch(Function<@Nullable String, Flux<E>> open) {
        Flux<E> resumed = isShared ? Flux.empty() : open.apply(key.cursor()).takeUntilOther(shared.asMono());
        return resumed.concatWith(Flux.defer(() -> isShared ? open.apply(Cursor.UNREADABLE) : Flux.empty()));
    }
}
