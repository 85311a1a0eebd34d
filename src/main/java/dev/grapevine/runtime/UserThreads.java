package dev.grapevine.runtime;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * A bounded, elastic scheduler of daemon threads that run user code. A thread is started when a task arrives and none
 * is idle, and ends after an idle timeout. At the thread limit, tasks wait in one shared queue for the next free
 * thread, so blocking code delays other tasks only when all threads are blocked.
 *
 * @hidden
 */
public final class UserThreads implements Scheduler {

    /** The default maximum number of threads per scheduler. */
    public static final int MAX_THREADS = 16;

    /**
     * The maximum number of threads that complete writes. A continuation that blocks on another write needs a further
     * thread, so this is well above the default concurrency of {@code flatMap}.
     */
    public static final int MAX_ANSWER_THREADS = 1_024;

    private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

    private final String name;
    private final LongSupplier nanos;
    private final AtomicInteger started = new AtomicInteger();
    private final Sinks.Empty<Void> terminated = Sinks.empty();
    private final LifoHandoffQueue queue;
    private final Pool pool;
    private final Scheduler tasks;

    public UserThreads(String name, LongSupplier nanos) {
        this(name, KEEP_ALIVE, nanos);
    }

    /** Creates a scheduler whose threads end after being idle for {@code keepAlive}. */
    UserThreads(String name, Duration keepAlive, LongSupplier nanos) {
        this(name, keepAlive, MAX_THREADS, nanos);
    }

    /** Creates a scheduler with its own thread limit. */
    public UserThreads(String name, int maxThreads, LongSupplier nanos) {
        this(name, KEEP_ALIVE, maxThreads, nanos);
    }

    private UserThreads(String name, Duration keepAlive, int maxThreads, LongSupplier nanos) {
        this.nanos = nanos;
        this.name = name;
        this.queue = new LifoHandoffQueue(nanos);
        this.pool = new Pool(keepAlive, maxThreads);
        this.tasks = Schedulers.fromExecutor(pool, true);
    }

    private Thread newThread(Runnable task) {
        Thread thread = new UserThread(task, name + "-" + started.incrementAndGet());
        thread.setDaemon(true);
        return thread;
    }

    public long nanos() {
        return nanos.getAsLong();
    }

    /** Returns whether tasks are waiting for a thread and the scheduler still accepts new ones. */
    public boolean hasWaitingTasks() {
        return !tasks.isDisposed() && !queue.isEmpty();
    }

    /** Returns whether the current thread belongs to this scheduler. */
    public boolean isCurrent() {
        return Thread.currentThread() instanceof UserThread thread && thread.owner() == this;
    }

    @Override
    public Disposable schedule(Runnable task) {
        return tasks.schedule(task);
    }

    @Override
    public Worker createWorker() {
        return tasks.createWorker();
    }

    @Override
    public boolean isDisposed() {
        return pool.isShutdown();
    }

    /** Rejects new tasks, and completes when the accepted ones have run and all threads have ended. */
    @Override
    public Mono<Void> disposeGracefully() {
        return Mono.defer(() -> {
            tasks.dispose();
            pool.shutdown();
            return terminated.asMono();
        });
    }

    /** Rejects new tasks and interrupts the running ones. Queued tasks still run. */
    @Override
    public void dispose() {
        tasks.dispose();
        List<Runnable> remaining = pool.shutdownNow();
        if (!remaining.isEmpty()) {
            newThread(() -> remaining.forEach(Runnable::run)).start();
        }
    }

    @Override
    public String toString() {
        return name;
    }

    private final class UserThread extends Thread {

        UserThread(Runnable task, String name) {
            super(task, name);
        }

        UserThreads owner() {
            return UserThreads.this;
        }
    }

    /**
     * A pool that does not strand a task when an idle thread times out. Such a thread briefly counts towards the limit
     * although it takes no more tasks. If all other threads are blocked, a task submitted at that moment is queued and
     * no thread would poll it. The ending thread therefore polls the queue once it is uncounted, and the submitter
     * checks whether a thread has ended meanwhile. Whichever comes later finds the task.
     */
    private final class Pool extends ThreadPoolExecutor {

        private final AtomicInteger ended = new AtomicInteger();

        Pool(Duration keepAlive, int maxThreads) {
            super(0, maxThreads, keepAlive.toNanos(), TimeUnit.NANOSECONDS, queue);
            setThreadFactory(worker -> newThread(() -> work(worker)));
            setRejectedExecutionHandler((task, pool) -> enqueue(task));
        }

        @Override
        public void execute(Runnable task) {
            int before;
            do {
                before = ended.get();
                super.execute(task);
            } while (ended.get() != before && queue.remove(task));
        }

        private void work(Runnable worker) {
            try {
                worker.run();
            } finally {
                ended.incrementAndGet();
                // One task only, because one slot became free. After shutdown, the last thread drains the queue.
                Runnable task = isShutdown() ? null : queue.poll();
                if (task != null) {
                    executeOrRun(task);
                }
            }
        }

        private void executeOrRun(Runnable task) {
            try {
                execute(task);
            } catch (RejectedExecutionException shutDown) {
                task.run(); // it was accepted before the shutdown
            }
        }

        /** Handles a task that the pool rejected because it is at its thread limit or shut down. */
        private void enqueue(Runnable task) {
            boolean rejected = isShutdown();
            if (!rejected) {
                queue.put(task);
                rejected = isShutdown() && queue.remove(task); // no thread may be left to run it
            }
            if (rejected) {
                throw new RejectedExecutionException("Scheduler " + name + " has been disposed");
            }
        }

        @Override
        protected void terminated() {
            terminated.tryEmitEmpty();
        }
    }
}
