package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.runtime.support.CallerInspector;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;

/**
 * An update that another update's function has started. It fails if that function waits for it in a deadlock.
 *
 * <p>A {@code block()} shows on the stack, and is checked immediately. A future may be joined later or never, and Reactor
 * reports neither. So a queued update polls the function's thread, and fails if that joins a future in the line that
 * created this one. Any other wait may be for something else, and counts only if it lasts.
 */
@NullMarked
final class NestedUpdate {

    private static final Logger log = LoggerFactory.getLogger(NestedUpdate.class);
    private static final long MIN_POLL_MILLIS = 5;
    private static final long MAX_POLL_MILLIS = 500;
    private static final long STUCK_MILLIS = 20_000;
    private static final Pattern WAITING_METHOD =
            Pattern.compile("reactor\\.core\\.publisher\\.(Mono|Flux|NextProcessor)\\.block.*");
    private static final Set<String> JOINING_METHODS =
            Set.of("java.util.concurrent.CompletableFuture.join", "java.util.concurrent.CompletableFuture.get");

    /** The wait-for graph: the unfinished updates that each running function may wait for. Guarded by itself. */
    private static final Map<UpdateScope, Set<NestedUpdate>> GRAPH = new LinkedHashMap<>();

    final UpdateScope outer;
    private final String name;
    private final WriteSequencer store;
    private final Bytes key;
    private final Function<Duration, Mono<Void>> timer;
    private volatile boolean isBlocking;

    /** The subscriber in which the operators end, or null for a plain {@code subscribe()}. */
    private volatile @Nullable Object result;

    /** The line that called {@code toFuture()}. */
    private volatile @Nullable String futureSite;

    // Polls do not overlap.
    private @Nullable Object lastBlocker;
    private long blockedMillis;
    private long pollMillis = MIN_POLL_MILLIS;

    NestedUpdate(
            UpdateScope outer, String name, WriteSequencer store, Bytes key, Function<Duration, Mono<Void>> timer) {
        this.outer = outer;
        this.name = name;
        this.store = store;
        this.key = key;
        this.timer = timer;
    }

    private static boolean isCallerBlocking() {
        return StackWalker.getInstance()
                .walk(frames -> frames.map(frame -> frame.getClassName() + "." + frame.getMethodName())
                        .takeWhile(method -> !method.equals(UpdateScope.class.getName() + ".apply"))
                        .anyMatch(WAITING_METHOD.asMatchPredicate()));
    }

    /** Returns the line of the application from which a thread has called a method, or null. */
    private static @Nullable String callSite(Thread thread, Predicate<String> method) {
        return Stream.of(thread.getStackTrace())
                .dropWhile(frame -> !method.test(frame.getClassName() + "." + frame.getMethodName()))
                .skip(1)
                .findFirst()
                .filter(frame -> frame.getLineNumber() > 0)
                .map(frame -> frame.getClassName() + ":" + frame.getLineNumber())
                .orElse(null);
    }

    /** Returns whether the function may be waiting for this update now. */
    boolean isAwaited() {
        return isBlocking ? outer.runner() != null : blocker() != null;
    }

    /** Returns whether the function's stack shows that it is waiting for this update now. */
    private boolean isJoined() {
        Thread thread = outer.runner();
        String site = futureSite;
        return thread != null
                && (isBlocking || (site != null && site.equals(callSite(thread, JOINING_METHODS::contains))));
    }

    /** Returns what the function is parked on, unless nothing depends on this update. */
    private @Nullable Object blocker() {
        Thread thread = outer.runner();
        boolean isUnused = result == null
                || (result instanceof CompletableFuture<?> future && future.getNumberOfDependents() == 0);
        return thread == null || isUnused ? null : LockSupport.getBlocker(thread);
    }

    /** Keeps this update in the graph while it runs. */
    <V> Mono<V> track(Mono<V> update) {
        return new Mono<>() {
            @Override
            public void subscribe(CoreSubscriber<? super V> caller) {
                Mono.using(() -> begin(caller), begun -> update, NestedUpdate::end, true)
                        .subscribe(caller);
            }
        };
    }

    private NestedUpdate begin(CoreSubscriber<?> caller) {
        Object last = CallerInspector.last(caller);
        boolean isDetached = CallerInspector.isDetached(caller);
        result = isDetached && !(last instanceof CompletableFuture) ? null : last;
        if (last instanceof CompletableFuture) {
            futureSite = callSite(Thread.currentThread(), "reactor.core.publisher.Mono.toFuture"::equals);
        }
        isBlocking = !isDetached && outer.equals(UpdateScope.current()) && isCallerBlocking();
        synchronized (GRAPH) {
            if (isBlocking && waitsFor(outer, true, NestedUpdate::isAwaited, new HashSet<>())) {
                throw deadlock();
            } else if (result != null) {
                GRAPH.computeIfAbsent(outer, scope -> new LinkedHashSet<>()).add(this);
            }
        }
        return this;
    }

    private void end() {
        synchronized (GRAPH) {
            GRAPH.computeIfPresent(outer, (scope, nested) -> nested.remove(this) && nested.isEmpty() ? null : nested);
        }
    }

    /**
     * Queues a call of this update, and fails it without effect if its turn cannot come.
     *
     * @param isBehindAllKeys whether the queue also has the updates of the store's other keys
     */
    <V> Mono<V> queue(Mono<V> call, UnaryOperator<Mono<V>> queue, boolean isBehindAllKeys) {
        AtomicBoolean isQueued = new AtomicBoolean(true);
        Mono<V> failure = Mono.defer(() -> timer.apply(Duration.ofMillis(pollMillis)))
                .then(Mono.<V>fromRunnable(() -> check(isQueued, isBehindAllKeys)))
                .repeat(() -> isQueued.get() && outer.runner() != null)
                .then(Mono.never());
        return queue.apply(Mono.defer(() -> isQueued.getAndSet(false) ? call : Mono.never()))
                .or(Mono.defer(() -> isQueued.get() && result != null ? failure : Mono.never()));
    }

    private void check(AtomicBoolean isQueued, boolean isBehindAllKeys) {
        Object earlier = lastBlocker;
        lastBlocker = blocker();
        blockedMillis = earlier != null && earlier.equals(lastBlocker) ? blockedMillis + pollMillis : 0;
        pollMillis = Math.min(2 * pollMillis, MAX_POLL_MILLIS);
        if (outer.runner() == null) {
            end();
        } else if (isQueued.get() && lastBlocker != null) {
            synchronized (GRAPH) {
                boolean isStuck = blockedMillis >= STUCK_MILLIS;
                if (waitsFor(
                                outer,
                                isBehindAllKeys,
                                isStuck ? NestedUpdate::isAwaited : NestedUpdate::isJoined,
                                new HashSet<>())
                        && (isStuck || isJoined())
                        && isQueued.getAndSet(false)) {
                    end(); // so that the others in the cycle go on
                    log.warn(
                            "An update of map '{}' fails, because the update function that started it appears to wait for it in a deadlock",
                            LogSanitizer.sanitize(name));
                    throw deadlock();
                }
            }
        }
    }

    /** Returns whether this update may be queued behind a function, or behind one that waits for it in turn. */
    private boolean waitsFor(
            UpdateScope function, boolean anyKey, Predicate<NestedUpdate> isAwaited, Set<UpdateScope> visited) {
        Bytes lane = anyKey ? null : key;
        return function.updates(store, lane)
                || GRAPH.entrySet().stream()
                        .filter(entry -> entry.getKey().updates(store, lane) && visited.add(entry.getKey()))
                        .flatMap(entry -> entry.getValue().stream())
                        .anyMatch(nested ->
                                isAwaited.test(nested) && nested.waitsFor(function, anyKey, isAwaited, visited));
    }

    private IllegalStateException deadlock() {
        return new IllegalStateException("Cannot wait for an update of map '" + name + "' inside an update"
                + " that it may have to wait for. Chain the updates with then or flatMap instead");
    }
}
