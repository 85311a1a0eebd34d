package dev.grapevine.simulation.network;

import reactor.core.scheduler.Scheduler;

/** The process that runs on a {@link SimulatedHost}. */
public interface HostProcess {

    /** Creates a single-threaded scheduler. */
    Scheduler single();

    /** Creates a scheduler whose workers run independently of each other. */
    Scheduler parallel();

    void stall();

    void resume();

    /** Makes each task occupy the process for a time, during which the others queue. */
    void starve(long nanosPerTask);

    void kill();

    boolean isStalled();

    boolean isKilled();
}
