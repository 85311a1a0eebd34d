package dev.grapevine.runtime.support;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;

/**
 * Runs tasks that may block, on as few threads as they need. One thread works through a batch of short tasks. Before
 * each task it makes sure that another thread is on its way for the remaining ones. Thread-safe.
 */
public final class TaskDispatcher implements Executor {

    private static final Logger log = LoggerFactory.getLogger(TaskDispatcher.class);

    private final Scheduler threads;
    private final int maxThreads;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean hasStandby = new AtomicBoolean();
    private final AtomicInteger draining = new AtomicInteger();

    /** Set when the node has stopped. Callers still get their signals, on the thread that causes them. */
    private volatile boolean isRejected;

    public TaskDispatcher(Scheduler threads, int maxThreads) {
        this.threads = threads;
        this.maxThreads = maxThreads;
    }

    @Override
    public void execute(Runnable task) {
        add(task);
        flush();
    }

    /** Queues a task for the next {@link #flush}. */
    public void add(Runnable task) {
        tasks.add(task);
    }

    public void flush() {
        if (!tasks.isEmpty() && !callStandby()) {
            drain();
        }
    }

    /** Returns false if no thread can be scheduled any more. */
    private boolean callStandby() {
        if (!isRejected && !hasStandby.get() && draining.get() < maxThreads && hasStandby.compareAndSet(false, true)) {
            try {
                threads.schedule(this::takeOverDetached);
            } catch (RejectedExecutionException stopped) {
                isRejected = true;
            }
        }
        return !isRejected;
    }

    /**
     * With automatic context propagation, a scheduled task inherits the thread locals of its submitter, but this
     * one serves other callers too. An empty context clears them.
     */
    private void takeOverDetached() {
        if (Hooks.isAutomaticContextPropagationEnabled()) {
            Mono.fromRunnable(this::takeOver).contextWrite(Context.empty()).subscribe(new BaseSubscriber<>() {});
        } else {
            takeOver();
        }
    }

    private void takeOver() {
        draining.incrementAndGet();
        hasStandby.set(false);
        try {
            drain();
        } finally {
            draining.decrementAndGet();
            flush(); // a task may have arrived while this thread still counted towards the limit
        }
    }

    private void drain() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            if (!tasks.isEmpty()) {
                callStandby();
            }
            try {
                task.run();
            } catch (Throwable error) { // it must not take the other calls with it
                log.error("A subscriber or handler of a call has thrown", error);
            }
        }
    }
}
