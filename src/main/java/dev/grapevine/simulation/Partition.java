package dev.grapevine.simulation;

/** A handle that heals one partition without affecting other faults. */
@FunctionalInterface
public interface Partition {

    /** Heals the partition. This method is idempotent. */
    void heal();
}
