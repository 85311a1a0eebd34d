package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The scope of one update's function. It rejects the nested calls that would make the update loop or deadlock. */
@NullMarked
final class UpdateScope {

    private static final ThreadLocal<UpdateScope> CURRENT = new ThreadLocal<>();

    private static final Pattern WAITING_METHOD = Pattern.compile("reactor\\.core\\.publisher\\.(Mono|Flux)\\.block.*");

    /** The acyclic wait-for graph of stores, with the number of calls on each edge. Guarded by itself. */
    private static final Map<Wait, Integer> WAITS = new LinkedHashMap<>();

    private record Wait(WriteSequencer from, WriteSequencer to) {}

    private final WriteSequencer store;
    private final Bytes key;

    /** The scope whose function waits for this update. */
    private final @Nullable UpdateScope waiter;

    private volatile boolean hasWritten;
    private volatile boolean hasWrittenOwnKey;

    /** Whether an earlier run of the function has invalidated itself, as one that first creates its entry does. */
    private volatile boolean isRepeating;

    /** Must be called when the update is subscribed to. */
    UpdateScope(WriteSequencer store, Bytes key) {
        UpdateScope outer = current();
        this.store = store;
        this.key = key;
        this.waiter = outer != null && isCallerWaiting() ? outer : null;
    }

    /** Returns the scope of the function that runs on this thread. */
    static @Nullable UpdateScope current() {
        return CURRENT.get();
    }

    /** Only the stack tells {@code block()} from a detached {@code subscribe()}, which cannot deadlock. */
    private static boolean isCallerWaiting() {
        return StackWalker.getInstance()
                .walk(frames -> frames.map(frame -> frame.getClassName() + "." + frame.getMethodName())
                        .takeWhile(method -> !method.equals(UpdateScope.class.getName() + ".apply"))
                        .anyMatch(WAITING_METHOD.asMatchPredicate()));
    }

    <V> @Nullable V apply(Function<@Nullable V, @Nullable V> change, @Nullable V current) {
        UpdateScope before = current();
        CURRENT.set(this);
        isRepeating = hasWrittenOwnKey;
        try {
            return change.apply(current);
        } finally {
            CURRENT.set(before);
        }
    }

    boolean hasWritten() {
        return hasWritten;
    }

    /** Notes a write by the function, and fails if it would make this update or a waiting one run again, twice. */
    void checkWrite(String name, WriteSequencer target, Bytes written) {
        hasWritten = true;
        if (store.equals(target) && key.equals(written)) {
            if (isRepeating) {
                throw new IllegalStateException("Cannot write a key of map '" + name
                        + "' from the function that is updating it. Return the new value instead");
            }
            hasWrittenOwnKey = true;
        }
        if (waiter != null) {
            waiter.checkWrite(name, target, written);
        }
    }

    /** Runs this update, or fails it if a function waits for it that its store's updates may be waiting for. */
    <V> Mono<V> guard(String name, Mono<V> update) {
        if (waiter == null) {
            return update;
        }
        Wait wait = new Wait(waiter.store, store);
        return Mono.using(() -> begin(name, wait), begun -> update, UpdateScope::end, true);
    }

    private static Wait begin(String name, Wait wait) {
        synchronized (WAITS) {
            if (reaches(wait.to, wait.from)) {
                throw new IllegalStateException("Cannot wait for an update of map '" + name + "' inside an update"
                        + " that it may have to wait for. Chain the updates with then or flatMap instead");
            }
            WAITS.merge(wait, 1, Integer::sum);
            return wait;
        }
    }

    private static void end(Wait wait) {
        synchronized (WAITS) {
            WAITS.computeIfPresent(wait, (same, calls) -> calls == 1 ? null : calls - 1);
        }
    }

    private static boolean reaches(WriteSequencer from, WriteSequencer to) {
        return from.equals(to)
                || WAITS.keySet().stream().anyMatch(wait -> wait.from.equals(from) && reaches(wait.to, to));
    }
}
