package dev.grapevine.simulation;

/** Crashes and restarts simulated nodes. */
interface NodeControl {

    boolean isRunning(int node);

    void crash(int node);

    void restart(int node);
}
