package dev.grapevine.simulation;

/** A handle that heals one partition without affecting other faults. *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
@FunctionalInterface
public interface Partition {

    /** Heals the partition. This method is idempotent. */
    void heal();
}
