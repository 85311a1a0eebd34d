package dev.grapevine.runtime.lease;

import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/**
 * Follows some work onto Reactor's schedulers, and counts its running tasks. When one branch of a {@code zip} fails,
 * nothing else shows that another still runs.
 *
 * <p>An operator's task belongs to the tracker in its subscriber's context. Other tasks, and those that an earlier hook
 * has wrapped, belong to the tracker of the thread that schedules them.
 */
final class SubtaskTracker {

    /** What a thread is running, and the subscriber within the work that waits for it, if that is known. */
    private record Scope(SubtaskTracker tracker, @Nullable CoreSubscriber<?> waiter) {}

    private static final ThreadLocal<@Nullable Scope> CURRENT = new ThreadLocal<>();

    static {
        Schedulers.onScheduleHook(SubtaskTracker.class.getName(), task -> {
            Scope scope = scopeOf(CallerInspector.downstream(task));
            return scope == null || scope.tracker.isClosed ? task : () -> runScheduled(scope, task);
        });
    }

    private final Sinks.Empty<Void> idle = Sinks.empty();
    private int running;
    private volatile boolean isClosed;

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
        CURRENT.set(new Scope(this, waiter));
        add(1);
        try {
            task.run();
        } finally {
            CURRENT.set(outer);
            add(-1);
        }
    }

    /** Stops following new tasks, and completes when none runs. */
    Mono<Void> close() {
        isClosed = true;
        add(0);
        return idle.asMono();
    }

    private void add(int tasks) {
        boolean isIdle;
        synchronized (this) {
            running += tasks;
            isIdle = isClosed && running == 0;
        }
        if (isIdle) {
            idle.tryEmitEmpty();
        }
    }
}
