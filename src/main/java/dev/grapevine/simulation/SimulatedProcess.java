package dev.grapevine.simulation;

import dev.grapevine.simulation.network.HostProcess;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * This process has the threads of one simulated node, which can be stalled as by {@code SIGSTOP}, and killed as by {@code kill -9}.
 *
 * <p>Use it on the thread that runs the simulation.
 */
public final class SimulatedProcess {

    private final SimulationScheduler scheduler;
    private final String name;
    private final Deque<SimulationTask> held = new ArrayDeque<>();
    private State state = State.RUNNING;

    SimulatedProcess(SimulationScheduler scheduler, String name) {
        this.scheduler = scheduler;
        this.name = name;
    }

    /**
     * Returns the name under which failures show it.
     *
     * @return the name
     */
    public String name() {
        return name;
    }

    /**
     * Creates a scheduler with a single thread, which runs all tasks of one instant in the order in which they were given.
     *
     * @return the scheduler
     */
    public Scheduler single() {
        return new ProcessScheduler(this, scheduler.nextLane());
    }

    /**
     * Creates a scheduler with many threads.
     *
     * <p>Each worker keeps its order. The seed decides the order of different workers at the same instant.
     *
     * @return the scheduler
     */
    public Scheduler parallel() {
        return new ProcessScheduler(this, ProcessScheduler.LANE_PER_WORKER);
    }

    /** Holds back every task that comes due, until {@link #resume()}. */
    public void stall() {
        if (state == State.RUNNING) {
            state = State.STALLED;
        }
    }

    /** Runs the tasks that were held back, in the order in which they came due, and further ones at their time. */
    public void resume() {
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

    /** Drops every task for good. */
    public void kill() {
        state = State.KILLED;
        held.forEach(SimulationTask::dispose);
        held.clear();
    }

    /**
     * Tells whether its tasks are held back.
     *
     * @return true between {@link #stall()} and {@link #resume()}
     */
    public boolean isStalled() {
        return state == State.STALLED;
    }

    /**
     * Tells whether it was killed.
     *
     * @return true after {@link #kill()}
     */
    public boolean isKilled() {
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

    /** A task has come due. */
    void due(SimulationTask task) {
        switch (state) {
            case RUNNING -> task.run();
            case STALLED -> held.add(task);
            case KILLED -> task.dispose();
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
