package dev.grapevine.protocol.frame;

import org.jspecify.annotations.NullMarked;

/**
 * Whether the state that a member confirms is on its disk. A later constant is worse.
 *
 * @hidden
 */
@NullMarked
public enum Durability {

    /** The member has no storage, or does not sync on request. */
    UNREPORTED,

    SYNCED,

    /** The state is in memory, and a sync can follow. */
    UNSYNCED,

    /** The state is in memory, and the disk has failed. */
    FAILED;

    /** Returns whether the confirmation counts for a call that must be on disk. */
    public boolean counts() {
        return this == UNREPORTED || this == SYNCED;
    }
}
