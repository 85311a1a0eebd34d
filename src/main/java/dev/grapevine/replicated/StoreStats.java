package dev.grapevine.replicated;

/**
 * The type and size of a map or another replicated data type, as one member holds it.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface StoreStats {

    /** {@return the name under which the store is opened} */
    String name();

    /**
     * Returns the data type, named after the method that opens it.
     *
     * @return {@code map}, {@code set}, {@code flag}, {@code counter}, {@code counters}, {@code register},
     *     {@code presence} or {@code atomic}; {@code unknown} for a type of a newer version
     */
    String type();

    /** {@return the number of entries that have not expired; a counter has one for each run of a member that wrote it} */
    long entries();

    /** {@return the estimated heap that the store takes, as counted against the state budget} */
    long bytes();
}
