package dev.grapevine.runtime;

import java.util.AbstractQueue;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread pool's work queue that hands each task to the most recently idle thread. That thread's working set is still
 * in the CPU cache, and a pool that grew during a burst shrinks again because the other threads stay idle until they
 * time out. The buffering queues of {@code java.util.concurrent} wake the thread that has waited longest, which cycles
 * through all threads with cold caches.
 *
 * <p>{@link #offer} accepts a task only if a thread is waiting, so the pool starts another thread instead of queueing.
 * {@link #put} always accepts it. The queue is unbounded: callers must limit their tasks.
 */
final class LifoHandoffQueue extends AbstractQueue<Runnable> implements BlockingQueue<Runnable> {

    /** A waiting thread and the task assigned to it, which is null until the handoff. */
    private static final class Waiter {
        final Thread thread = Thread.currentThread();
        volatile @Nullable Runnable task;
    }

    private final ReentrantLock lock = new ReentrantLock();

    /** Empty while any thread is waiting. */
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

    private final ArrayDeque<Waiter> idle = new ArrayDeque<>();

    private final LongSupplier clock;

    LifoHandoffQueue(LongSupplier clock) {
        this.clock = clock;
    }

    /**
     * Acquires the lock by spinning, because the caller may be an event loop, which must not be parked. The lock is
     * held for only a few instructions. Avoids {@code Thread.onSpinWait}, which BlockHound reports as a blocking call.
     */
    private void spinLock() {
        boolean entered;
        do {
            entered = lock.tryLock();
        } while (!entered);
    }

    @Override
    public boolean offer(Runnable task) {
        return handOff(task, false);
    }

    @Override
    public void put(Runnable task) {
        handOff(task, true);
    }

    /** Returns whether a thread took the task. It wakes outside the lock, and does not need the lock to start. */
    private boolean handOff(Runnable task, boolean mayQueue) {
        Waiter last;
        spinLock();
        try {
            last = idle.pollLast();
            if (last != null) {
                last.task = task;
            } else if (mayQueue) {
                tasks.add(task);
            }
        } finally {
            lock.unlock();
        }
        if (last != null) {
            LockSupport.unpark(last.thread);
        }
        return last != null;
    }

    @Override
    public Runnable take() throws InterruptedException {
        Runnable task = null;
        while (task == null) {
            task = poll(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        }
        return task;
    }

    @Override
    public @Nullable Runnable poll(long timeout, TimeUnit unit) throws InterruptedException {
        Waiter self = new Waiter();
        lock.lockInterruptibly();
        try {
            if (!tasks.isEmpty()) {
                return tasks.remove();
            }
            idle.addLast(self);
        } finally {
            lock.unlock();
        }
        return await(self, unit.toNanos(timeout));
    }

    private @Nullable Runnable await(Waiter self, long nanos) throws InterruptedException {
        long start = clock.getAsLong();
        for (long left = nanos;
                self.task == null && left > 0 && !self.thread.isInterrupted();
                left = nanos - (clock.getAsLong() - start)) {
            LockSupport.parkNanos(this, left);
        }
        // A task that was assigned meanwhile wins, and the interrupt is preserved.
        if (self.task == null && locked(() -> idle.remove(self)) && Thread.interrupted()) {
            throw new InterruptedException();
        }
        return self.task;
    }

    @Override
    public boolean offer(Runnable task, long timeout, TimeUnit unit) {
        return offer(task);
    }

    @Override
    public @Nullable Runnable poll() {
        return locked(tasks::poll);
    }

    @Override
    public @Nullable Runnable peek() {
        return locked(tasks::peek);
    }

    @Override
    public boolean remove(Object task) {
        return locked(() -> tasks.remove(task));
    }

    @Override
    public int size() {
        return locked(tasks::size);
    }

    @Override
    public Iterator<Runnable> iterator() {
        return locked(() -> List.copyOf(tasks)).iterator();
    }

    @Override
    public int remainingCapacity() {
        return Integer.MAX_VALUE;
    }

    @Override
    public int drainTo(Collection<? super Runnable> to) {
        return drainTo(to, Integer.MAX_VALUE);
    }

    @Override
    public int drainTo(Collection<? super Runnable> to, int max) {
        return locked(() -> {
            int count = 0;
            for (; count < max && !tasks.isEmpty(); count++) {
                to.add(tasks.remove());
            }
            return count;
        });
    }

    private <T extends @Nullable Object> T locked(Supplier<T> action) {
        spinLock();
        try {
            return action.get();
        } finally {
            lock.unlock();
        }
    }
}
