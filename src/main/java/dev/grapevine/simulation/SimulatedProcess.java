package dev.grapevine.simulation;

import dev.grapevine.simulation.network.HostProcess;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * The threads of one simulated node, which can be stalled as by {@code SIGSTOP} and killed as by {@code kill -9}.
 *
 * <p>Use it only on the thread that runs the simulation.
 */
final class SimulatedProcess {

    private final SimulationScheduler scheduler;
    private final String name;
    private final Deque<SimulationTask> held = new ArrayDeque<>();
    private State state = State.RUNNING;

    /** The time for which each task occupies the process. */
    private long taskNanos;

    private boolean isBusy;

    SimulatedProcess(SimulationScheduler scheduler, String name) {
        this.scheduler = scheduler;
        this.name = name;
    }

    /**
     * Returns the name used in failure messages.
     *
     * @return the name
     */
    String name() {
        return name;
    }

    /**
     * Creates a single-threaded scheduler, which runs tasks that are due at the same instant in submission order.
     *
     * @return the scheduler
     */
    Scheduler single() {
        return new ProcessScheduler(this, scheduler.nextLane());
    }

    /**
     * Creates a scheduler that models multiple threads.
     *
     * <p>Each worker preserves its own order. The seed determines the order of different workers at the same instant.
     *
     * @return the scheduler
     */
    Scheduler parallel() {
        return new ProcessScheduler(this, ProcessScheduler.LANE_PER_WORKER);
    }

    /** Holds back every task that becomes due, until {@link #resume()}. */
    void stall() {
        if (state == State.RUNNING) {
            state = State.STALLED;
        }
    }

    /** Runs the held tasks in the order in which they became due, and later tasks on schedule. */
    void resume() {
        if (state != State.STALLED) {
            return;
        }
        state = State.RUNNING;
        for (SimulationTask task = held.poll(); task != null; task = held.poll()) {
            if (!task.isDisposed()) {
                scheduler.enqueue(task, task.due());
            }
        }
    }

    /** Permanently discards all tasks. */
    void kill() {
        state = State.KILLED;
        held.forEach(SimulationTask::dispose);
        held.clear();
    }

    /**
     * Returns whether the process is stalled.
     *
     * @return true between {@link #stall()} and {@link #resume()}
     */
    boolean isStalled() {
        return state == State.STALLED;
    }

    /**
     * Returns whether the process was killed.
     *
     * @return true after {@link #kill()}
     */
    boolean isKilled() {
        return state == State.KILLED;
    }

    SimulationScheduler scheduler() {
        return scheduler;
    }

    SimulationTask submit(@Nullable SimulatedWorker worker, long lane, Runnable action, long delay, long period) {
        SimulationTask task = new SimulationTask(scheduler, this, worker, lane, period, action);
        if (state == State.KILLED) {
            task.dispose();
        } else {
            scheduler.enqueue(task, scheduler.nanos() + Math.max(0, delay));
        }
        return task;
    }

    /** Runs, holds or discards a task that has become due. */
    void due(SimulationTask task) {
        switch (state) {
            case RUNNING -> runOrQueue(task);
            case STALLED -> held.add(task);
            case KILLED -> task.dispose();
        }
    }

    private void runOrQueue(SimulationTask task) {
        if (isBusy) {
            held.add(task);
            return;
        }
        if (taskNanos > 0 && !task.isDisposed()) {
            isBusy = true;
            scheduler.schedule(this::runQueued, taskNanos, TimeUnit.NANOSECONDS);
        }
        task.run();
    }

    private void runQueued() {
        isBusy = false;
        while (state == State.RUNNING && !isBusy && !held.isEmpty()) {
            runOrQueue(held.remove());
        }
    }

    /** Adapts this process rather than implementing the interface, which must stay out of the public API. */
    HostProcess asHostProcess() {
        return new HostProcess() {
            @Override
            public Scheduler single() {
                return SimulatedProcess.this.single();
            }

            @Override
            public Scheduler parallel() {
                return SimulatedProcess.this.parallel();
            }

            @Override
            public void stall() {
                SimulatedProcess.this.stall();
            }

            @Override
            public void resume() {
                SimulatedProcess.this.resume();
            }

            @Override
            public void starve(long nanosPerTask) {
                taskNanos = nanosPerTask;
            }

            @Override
            public void kill() {
                SimulatedProcess.this.kill();
            }

            @Override
            public boolean isStalled() {
                return SimulatedProcess.this.isStalled();
            }

            @Override
            public boolean isKilled() {
                return SimulatedProcess.this.isKilled();
            }
        };
    }

    private enum State {
        RUNNING,
        STALLED,
        KILLED
    }
}
