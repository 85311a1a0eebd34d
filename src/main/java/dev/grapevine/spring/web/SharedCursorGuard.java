package dev.grapevine.spring.web;

import dev.grapevine.spring.web.StreamEvent.Kind;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Flux;

/**
 * Adds a reset to streams that the application has merged itself and resumes from one cursor. That cursor is the
 * position of only one of them, but fits every stream of its topic, so the others would skip or repeat messages. Without
 * a request or a {@link StreamMerger}, all that such streams have in common is the subscriber at the end of their chain.
 */
final class SharedCursorGuard {

    /**
     * A stream that resumes.
     *
     * @param tag the tag under which it found the cursor, or null for a bare one
     */
    record Claim(
            BrowserStream<?> stream,
            ConnectionIds ids,
            @Nullable String tag,
            String cursor) {

        /** Streams that share ids have distinct tags, and a stream that is subscribed twice serves two clients. */
        boolean conflictsWith(Claim other) {
            return !ids.equals(other.ids) && !stream.equals(other.stream);
        }
    }

    private record Key(Scannable subscriber, @Nullable String tag, String cursor) {}

    /** Has at most one entry per open stream. */
    private static final Map<Key, SharedCursorGuard> OPEN = new HashMap<>();

    private final Key key;
    private final Claim first;
    private volatile boolean isShared;
    private int streams;

    private SharedCursorGuard(Key key, Claim first) {
        this.key = key;
        this.first = first;
    }

    /** Returns the events, with a reset before the first one that follows a conflicting claim. */
    static <T> Flux<StreamEvent<T>> watch(Claim claim, Flux<StreamEvent<T>> events) {
        return new Flux<>() {
            @Override
            public void subscribe(CoreSubscriber<? super StreamEvent<T>> subscriber) {
                Scannable next = Scannable.from(subscriber);
                Scannable last = next.actuals().map(Scannable.class::cast).reduce(next, (inner, outer) -> outer);
                Flux.using(
                                () -> enter(new Key(last, claim.tag(), claim.cursor()), claim),
                                guard -> events.concatMap(guard.new Reporter<T>()::expand),
                                SharedCursorGuard::leave)
                        .subscribe(subscriber);
            }
        };
    }

    private static SharedCursorGuard enter(Key key, Claim claim) {
        synchronized (OPEN) {
            SharedCursorGuard guard = OPEN.computeIfAbsent(key, absent -> new SharedCursorGuard(key, claim));
            guard.streams++;
            if (claim.conflictsWith(guard.first)) {
                guard.isShared = true;
            }
            return guard;
        }
    }

    private void leave() {
        synchronized (OPEN) {
            if (--streams == 0) {
                OPEN.remove(key);
            }
        }
    }

    /** Gives one stream at most one reset. */
    private final class Reporter<T> {
        private @Nullable String position = key.cursor();
        private boolean wasReset;

        Flux<StreamEvent<T>> expand(StreamEvent<T> event) {
            String before = position;
            position = event.cursor();
            wasReset |= event.kind() == Kind.RESET;
            if (wasReset || !isShared) {
                return Flux.just(event);
            }
            wasReset = true;
            return Flux.just(new StreamEvent<>(Kind.RESET, before, null), event);
        }
    }
}
