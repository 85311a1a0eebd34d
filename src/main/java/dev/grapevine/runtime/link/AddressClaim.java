package dev.grapevine.runtime.link;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the registry entry with a starting node's address is the node's own. An entry does not name its owner,
 * so only a renewal distinguishes a running instance from a killed one. The node therefore leaves an entry that it did
 * not write untouched, until that is removed or its renewal is overdue.
 */
final class AddressClaim {

    /** The entry's time as last read; null if there is no entry, or a failed call may have changed it. */
    private @Nullable Instant known;

    /** When a write by another process was last noticed; null if the entry is this node's. */
    private @Nullable Long contestedAt;

    private boolean isDuplicate;

    /** Records the entry's time before a renewal, and returns whether to renew it. */
    boolean mayRenew(@Nullable Instant renewed, long now) {
        boolean isFirstRead = known == null;
        if (renewed != null && !renewed.equals(known)) {
            contestedAt = now;
            isDuplicate |= !isFirstRead;
        } else if (renewed == null || (contestedAt != null && now - contestedAt >= Registration.RENEWAL_NANOS)) {
            contestedAt = null;
            isDuplicate = false;
        }
        known = renewed;
        // One write is needed regardless: it lets peers find a restarted node, and dates the other entries.
        return isFirstRead || contestedAt == null;
    }

    /** Records the entry's time after this node's own write, or null if it is unknown. */
    void wrote(@Nullable Instant renewed) {
        known = renewed;
    }

    /** Returns whether the entry may belong to a running instance. */
    boolean isContested() {
        return contestedAt != null;
    }

    /** Returns whether another instance has renewed the entry while this node was watching. */
    boolean isDuplicate() {
        return isDuplicate;
    }
}
