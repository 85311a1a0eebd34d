package dev.grapevine.storage;

/**
 * When a node forces its log to disk, which determines the writes that it can lose. A write that this member loses
 * survives on every other member that has received it.
 */
public enum SyncPolicy {

    /**
     * A power cut loses about the last second of writes, and a killed process about the last 10 ms. Both lose more
     * while the disk lags behind, up to 16 MiB of this member's writes. Confirmed calls can be among them.
     */
    EVERY_SECOND,

    /**
     * Loses no completed write. A write completes when it is on this member's disk, and the member confirms the writes
     * of others only when they are on its disk. Concurrent writes share one sync.
     *
     * <p>While its disk has failed, the member confirms the others' leases under {@code all()} from memory, so that
     * they continue.
     *
     * <p>Readers and other members can see a write before it completes.
     */
    ALWAYS,

    /**
     * A power cut loses whatever the operating system has not written yet, on Linux about the last 30 s. A killed
     * process loses as much as with {@link #EVERY_SECOND}.
     */
    NEVER,

    /**
     * Loses no confirmed call. The default.
     *
     * <p>For writes with {@code Replicas}, atomic maps, enqueued jobs, {@code once} and the records of scheduled runs, a
     * member counts only when the call is on its disk. Concurrent calls share one sync. Another member's disk can stand in
     * for the caller's. If too few disks work, the call fails with {@link StorageException}.
     *
     * <p>Other writes, sessions and locks wait for no disk, and are synced as with {@link #EVERY_SECOND}.
     */
    CONFIRMED
}
