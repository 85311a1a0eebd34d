package dev.grapevine.simulation;

import dev.grapevine.internal.Hashes;
import dev.grapevine.simulation.network.HostProcess;
import java.time.Duration;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;

/**
 * A deterministic Reactor scheduler that runs tasks in virtual time.
 *
 * <p>Time advances, and tasks run, only in {@link #advanceBy}, {@link #advanceTo} and {@link #runUntil}, on the calling
 * thread. While they run, other threads cannot submit tasks, because the run would not be reproducible.
 *
 * <p>Tasks run in order of their due time. Tasks of one worker that are due at the same instant run in submission
 * order. The seed decides the order among different workers, to model the threads of a real scheduler.
 *
 * <p>At most {@value #MAX_TASKS} tasks may be pending; further submissions fail. After {@value #MAX_TASKS_AN_INSTANT}
 * tasks at one instant, the run fails as a livelock.
 */
public final class SimulationScheduler implements Scheduler {

    /** The maximum number of pending tasks. */
    public static final int MAX_TASKS = 8_000_000;

    /** The maximum number of tasks that run without time advancing. */
    public static final int MAX_TASKS_AN_INSTANT = 2_000_000;

    private static final int PURGE_THRESHOLD = 1024;

    private final PriorityQueue<SimulationTask> heap = new PriorityQueue<>();
    private final long seed;
    private final Scheduler delegate;
    private long now;
    private long sequence;
    private long lanes;
    private int cancelled;
    private int tasksAtThisInstant;
    private long executed;
    private @Nullable Thread runner;

    /**
     * Creates a scheduler at time 0.
     *
     * @param seed decides the order of different workers at the same instant
     */
    public SimulationScheduler(long seed) {
        this.seed = seed;
        this.delegate = process("harness").parallel();
    }

    /** Creates a running process, whose threads can be stalled and killed. The name appears in failure messages. */
    SimulatedProcess process(String name) {
        return new SimulatedProcess(this, name);
    }

    /**
     * Returns the virtual time since the simulation began.
     *
     * @return the time in nanoseconds
     */
    public long nanos() {
        return now;
    }

    /**
     * Returns the number of tasks that have run.
     *
     * @return the count
     */
    public long executed() {
        return executed;
    }

    /**
     * Returns the number of pending tasks, including cancelled ones that have not been purged yet.
     *
     * @return the count
     */
    public int waiting() {
        return heap.size();
    }

    /**
     * Advances virtual time.
     *
     * @param duration the amount of time
     * @throws IllegalStateException if called from a task of the simulation
     */
    public void advanceBy(Duration duration) {
        advanceTo(Duration.ofNanos(now).plus(duration));
    }

    /**
     * Advances virtual time to an instant, unless that has already passed.
     *
     * @param time the instant, relative to the start of the simulation
     * @throws IllegalStateException if called from a task of the simulation
     */
    public void advanceTo(Duration time) {
        drive(() -> false, time.toNanos());
        now = Math.max(now, time.toNanos());
    }

    /**
     * Advances virtual time until a condition holds.
     *
     * @param condition evaluated before the first task and after each task
     * @param deadline the maximum virtual time to wait
     * @return whether the condition held in time
     * @throws IllegalStateException if called from a task of the simulation
     */
    public boolean runUntil(BooleanSupplier condition, Duration deadline) {
        long end = Math.addExact(now, deadline.toNanos());
        if (condition.getAsBoolean() || drive(condition, end)) {
            return true;
        }
        now = Math.max(now, end);
        return false;
    }

    private boolean drive(BooleanSupplier condition, long end) {
        if (runner != null) {
            throw new IllegalStateException(
                    "Virtual time must be advanced from outside the simulation, not by one of its tasks");
        }
        runner = Thread.currentThread();
        try {
            for (SimulationTask task = next(end); task != null; task = next(end)) {
                executed++;
                task.process().due(task);
                if (condition.getAsBoolean()) {
                    return true;
                }
            }
            return false;
        } finally {
            runner = null;
        }
    }

    private @Nullable SimulationTask next(long end) {
        for (SimulationTask task = heap.peek(); task != null && task.due() <= end; task = heap.peek()) {
            heap.poll();
            task.queued(false);
            if (task.isDisposed()) {
                cancelled--;
                continue;
            }
            tasksAtThisInstant = task.due() > now ? 0 : tasksAtThisInstant + 1;
            if (tasksAtThisInstant > MAX_TASKS_AN_INSTANT) {
                throw new IllegalStateException("Livelock: " + MAX_TASKS_AN_INSTANT + " tasks at virtual time "
                        + Duration.ofNanos(now) + ", the last from "
                        + task.process().name() + ". Look for a task that reschedules itself without a delay");
            }
            now = Math.max(now, task.due());
            return task;
        }
        return null;
    }

    HostProcess hostProcess(int host) {
        return process("node " + host).asHostProcess();
    }

    /** Returns the id of a new lane: a sequence of tasks that keep their submission order at the same instant. */
    long nextLane() {
        return lanes++;
    }

    void enqueue(SimulationTask task, long due) {
        Thread driver = runner;
        if (driver != null && driver != Thread.currentThread()) {
            throw new IllegalStateException("The simulation runs on " + driver.getName()
                    + ", but a task was submitted by " + Thread.currentThread().getName()
                    + ": such a run could not be replayed. Schedule all work on the simulation's schedulers");
        }
        if (heap.size() >= MAX_TASKS) {
            throw new IllegalStateException("Cannot schedule the task: " + MAX_TASKS
                    + " tasks are already pending in the simulation. Advance virtual time before scheduling more");
        }
        task.position(due, tieBreaker(task.lane(), due), sequence++);
        task.queued(true);
        heap.add(task);
    }

    /** Returns a pseudorandom rank that orders the lanes whose tasks are due at the same instant. */
    private long tieBreaker(long lane, long due) {
        return Hashes.splitMix(Hashes.splitMix(seed ^ lane) + due);
    }

    void cancelled() {
        cancelled++;
        if (cancelled > PURGE_THRESHOLD && cancelled > heap.size() / 2) {
            heap.removeIf(SimulationTask::isDisposed);
            cancelled = 0;
        }
    }

    @Override
    public Disposable schedule(Runnable task) {
        return delegate.schedule(task);
    }

    @Override
    public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
        return delegate.schedule(task, delay, unit);
    }

    @Override
    public Disposable schedulePeriodically(Runnable task, long initialDelay, long period, TimeUnit unit) {
        return delegate.schedulePeriodically(task, initialDelay, period, unit);
    }

    @Override
    public Worker createWorker() {
        return delegate.createWorker();
    }

    @Override
    public long now(TimeUnit unit) {
        return unit.convert(now, TimeUnit.NANOSECONDS);
    }

    @Override
    public void dispose() {
        delegate.dispose();
    }

    @Override
    public boolean isDisposed() {
        return delegate.isDisposed();
    }
}
