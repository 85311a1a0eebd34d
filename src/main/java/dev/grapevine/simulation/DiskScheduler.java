package dev.grapevine.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.Exceptions;
import reactor.core.scheduler.Scheduler;

/**
 * The storage threads of a simulated process. A simulated call cannot block, so a task first waits for as long as the
 * disk takes, and then makes all its calls at one instant.
 */
final class DiskScheduler implements Scheduler {

    private final Scheduler threads;
    private final SimulatedDisk disk;

    DiskScheduler(Scheduler threads, SimulatedDisk disk) {
        this.threads = threads;
        this.disk = disk;
    }

    @Override
    public Disposable schedule(Runnable task) {
        return createWorker().schedule(task);
    }

    @Override
    public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
        return createWorker().schedule(task, delay, unit);
    }

    @Override
    public Disposable schedulePeriodically(Runnable task, long initialDelay, long period, TimeUnit unit) {
        return createWorker().schedulePeriodically(task, initialDelay, period, unit);
    }

    @Override
    public Worker createWorker() {
        return new DiskWorker(threads.createWorker());
    }

    @Override
    public long now(TimeUnit unit) {
        return threads.now(unit);
    }

    @Override
    public void dispose() {
        threads.dispose();
    }

    @Override
    public boolean isDisposed() {
        return threads.isDisposed();
    }

    private record Task(Runnable action, Disposable handle) {}

    /** Runs its tasks one after another, in the order in which they became due. */
    private final class DiskWorker implements Worker {

        private final Worker thread;
        private final Deque<Task> due = new ArrayDeque<>();

        DiskWorker(Worker thread) {
            this.thread = thread;
        }

        @Override
        public Disposable schedule(Runnable task) {
            if (isDisposed()) {
                throw Exceptions.failWithRejected();
            }
            Disposable handle = Disposables.single();
            enqueue(new Task(task, handle));
            return handle;
        }

        @Override
        public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
            Disposable.Swap handle = Disposables.swap();
            handle.update(thread.schedule(() -> enqueue(new Task(task, handle)), delay, unit));
            return handle;
        }

        @Override
        public Disposable schedulePeriodically(Runnable task, long initialDelay, long period, TimeUnit unit) {
            Disposable.Swap handle = Disposables.swap();
            handle.update(
                    thread.schedulePeriodically(() -> enqueue(new Task(task, handle)), initialDelay, period, unit));
            return handle;
        }

        private void enqueue(Task task) {
            due.add(task);
            if (due.size() == 1) {
                runNextIn(disk.drawLatencyNanos());
            }
        }

        private void runNextIn(long nanos) {
            if (!isDisposed()) {
                thread.schedule(this::runNext, nanos, TimeUnit.NANOSECONDS);
            }
        }

        private void runNext() {
            if (disk.isStalled()) {
                disk.onResume(() -> runNextIn(0));
                return;
            }
            Task task = due.element();
            if (!task.handle.isDisposed()) {
                disk.runTask(task.action);
            }
            due.remove();
            if (!due.isEmpty()) {
                runNextIn(disk.drawLatencyNanos());
            }
        }

        @Override
        public void dispose() {
            thread.dispose();
        }

        @Override
        public boolean isDisposed() {
            return thread.isDisposed();
        }
    }
}
