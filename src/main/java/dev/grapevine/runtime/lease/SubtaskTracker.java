package dev.grapevine.runtime.lease;

import dev.grapevine.runtime.support.CallerInspector;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/**
 * Follows some work onto Reactor's schedulers. When a {@code zip} or a {@code timeout} cancels a branch, nothing else shows
 * that it still runs. It also counts the cancelled calls that {@link CallObserver} reports.
 *
 * <p>An operator's task belongs to the tracker in its subscriber's context. Other tasks, and those that an earlier hook
 * has wrapped, belong to the tracker of the thread that schedules them.
 */
final class SubtaskTracker {

    /** The owner of a task, and the subscriber within the work that waits for it, if that is known. */
    private record Scope(SubtaskTracker tracker, @Nullable CoreSubscriber<?> waiter) {}

    private record Subtask(Scope scope, Runnable task, Thread thread) {

        /** The current thread is excluded, because it may be completing the work through an operator like {@code next}. */
        boolean isAbandoned() {
            return scope.waiter != null
                    && !thread.equals(Thread.currentThread())
                    && Scannable.from(task).scanOrDefault(Scannable.Attr.CANCELLED, false);
        }
    }

    private static final ThreadLocal<@Nullable Scope> CURRENT = new ThreadLocal<>();

    private static boolean isInstalled;

    private final Sinks.Empty<Void> idle = Sinks.empty();
    private final List<Subtask> running = new ArrayList<>();
    private final Set<CallObserver<?>> calls = new HashSet<>();
    private long abandonedCalls;
    private volatile boolean isClosed;

    /** Adds the hooks to Reactor, once. */
    static synchronized void install() {
        if (isInstalled) {
            return;
        }
        isInstalled = true;
        CallObserver.install();
        Schedulers.onScheduleHook(SubtaskTracker.class.getName(), task -> {
            Scope scope = scopeOf(CallerInspector.downstream(task));
            return scope == null || scope.tracker.isClosed ? task : () -> runScheduled(scope, task);
        });
        if (Hooks.isAutomaticContextPropagationEnabled()) {
            // Moves its hook behind this one, because its wrapper hides the operator.
            Hooks.disableAutomaticContextPropagation();
            Hooks.enableAutomaticContextPropagation();
        }
    }

    private static @Nullable Scope scopeOf(@Nullable CoreSubscriber<?> subscriber) {
        SubtaskTracker owner =
                subscriber == null ? null : subscriber.currentContext().getOrDefault(SubtaskTracker.class, null);
        if (owner != null) {
            return new Scope(owner, subscriber);
        }
        Scope parent = CURRENT.get();
        return parent == null || (subscriber != null && CallerInspector.endsInBlock(subscriber))
                ? parent
                : new Scope(parent.tracker, null);
    }

    /** The node's own threads also serve other callers, whose tasks are not part of this work. */
    private static void runScheduled(Scope scope, Runnable task) {
        if (Thread.currentThread().getName().startsWith("grapevine")) {
            task.run();
        } else {
            scope.tracker.run(scope.waiter, task);
        }
    }

    /** Returns the subscriber within some work that waits for this thread, since {@code block()} passes on no context. */
    static @Nullable CoreSubscriber<?> waiter() {
        Scope scope = CURRENT.get();
        return scope == null ? null : scope.waiter;
    }

    void run(@Nullable CoreSubscriber<?> waiter, Runnable task) {
        Scope outer = CURRENT.get();
        Subtask subtask = new Subtask(new Scope(this, waiter), task, Thread.currentThread());
        CURRENT.set(subtask.scope);
        update(() -> running.add(subtask));
        try {
            task.run();
        } finally {
            CURRENT.set(outer);
            update(() -> running.remove(subtask));
        }
    }

    static @Nullable SubtaskTracker ofThread() {
        Scope scope = CURRENT.get();
        return scope == null ? null : scope.tracker;
    }

    synchronized void callBegan(CallObserver<?> call) {
        if (!isClosed) {
            calls.add(call);
        }
    }

    /** Only counts an abandoned call, since most never end and a leader's work may last for months. */
    void callCancelled(CallObserver<?> call) {
        update(() -> {
            if (calls.remove(call) && call.isAwaited()) {
                call.isAbandoned = true;
                abandonedCalls++;
            }
        });
    }

    /** A commit that was in flight signals its end even after a cancellation. */
    void callEnded(CallObserver<?> call) {
        update(() -> {
            calls.remove(call);
            abandonedCalls -= call.isAbandoned ? 1 : 0;
            call.isAbandoned = false;
        });
    }

    /** Stops following new tasks, and completes when no task runs and every abandoned call has ended. */
    Mono<Void> close() {
        return close(subtask -> true);
    }

    /** Like {@link #close()}, but waits only for the tasks that the work has cancelled. */
    Mono<Void> closeAfterSuccess() {
        return close(Subtask::isAbandoned);
    }

    private Mono<Void> close(Predicate<Subtask> isAwaited) {
        update(() -> {
            isClosed = true;
            running.removeIf(isAwaited.negate());
            calls.removeIf(call -> !(call.isAwaited() && call.isCancelledDownstream()));
        });
        return idle.asMono();
    }

    private void update(Runnable change) {
        boolean isIdle;
        synchronized (this) {
            change.run();
            isIdle = isClosed && running.isEmpty() && calls.isEmpty() && abandonedCalls == 0;
        }
        if (isIdle) {
            idle.tryEmitEmpty();
        }
    }
}
