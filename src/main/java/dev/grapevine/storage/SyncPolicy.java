package dev.grapevine.storage;

/**
 * When a node forces its log to disk, which determines the writes that it can lose. A write that this member loses
 * survives on every other member that has received it.
 */
public enum SyncPolicy {

    /**
     * A power cut loses about the last second of writes, and a killed process about the last 10 ms. Both lose more
     * while the disk lags behind, up to 16 MiB of this member's writes. The default.
     */
    EVERY_SECOND,

    /**
     * Loses no completed write. A write completes when it is on this member's disk, and the member confirms the writes
     * of others only when they are on its disk. Concurrent writes share one sync.
     *
     * <p>While its disk has failed, the member confirms the others' leases, {@code once} calls and task runs under
     * {@code all()} from memory, so that they continue.
     *
     * <p>Readers and other members can see a write before it completes.
     */
    ALWAYS,

    /**
     * A power cut loses whatever the operating system has not written yet, on Linux about the last 30 s. A killed
     * process loses as much as with {@link #EVERY_SECOND}.
     */
    NEVER
}
