package dev.grapevine.runtime.link;

/** Implemented by a transport that knows all nodes of its network, as that of a simulation does. */
public interface SeedCoverage {

    /** Returns whether the seeds of a starting node include every member that may hold data. */
    boolean areSeedsExhaustive();
}
