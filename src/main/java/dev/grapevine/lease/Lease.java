package dev.grapevine.lease;

/**
 * One term during which this member holds a name.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface Lease {

    /** {@return the name under which the lease was requested} */
    String name();

    /**
     * Returns the fencing token. A resource that rejects tokens below the highest it has seen is safe from a holder that
     * was paused beyond its lease.
     *
     * @return a positive number, higher than that of every earlier lease of this name, and not consecutive
     */
    long token();

    /**
     * Returns whether the lease is still held. Blocking work should check this between its steps. The answer can be
     * outdated by the time it is used, so it does not replace the {@linkplain #token() token}.
     *
     * @return false from the holder's deadline, the cancellation of the call, or the end of the work, on
     */
    boolean isValid();
}
