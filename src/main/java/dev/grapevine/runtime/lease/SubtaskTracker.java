package dev.grapevine.runtime.lease;

import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/**
 * Counts the running tasks that some work has put on Reactor's schedulers, directly or through other such tasks. When one
 * branch of a {@code zip} fails, nothing else shows that another still runs.
 */
final class SubtaskTracker {

    private static final ThreadLocal<@Nullable SubtaskTracker> CURRENT = new ThreadLocal<>();

    static {
        Schedulers.onScheduleHook(SubtaskTracker.class.getName(), task -> {
            SubtaskTracker tracker = CURRENT.get();
            return tracker == null || tracker.isClosed ? task : () -> tracker.runScheduled(task);
        });
    }

    private final Sinks.Empty<Void> idle = Sinks.empty();
    private int running;
    private volatile boolean isClosed;

    /** The node's own threads also serve other callers, whose tasks are not part of this work. */
    private void runScheduled(Runnable task) {
        if (Thread.currentThread().getName().startsWith("grapevine")) {
            task.run();
        } else {
            run(task);
        }
    }

    void run(Runnable task) {
        SubtaskTracker outer = CURRENT.get();
        CURRENT.set(this);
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
