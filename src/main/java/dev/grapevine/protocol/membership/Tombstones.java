package dev.grapevine.protocol.membership;

import org.jspecify.annotations.Nullable;

/** An intrusive linked list of the tombstones, oldest first. */
final class Tombstones {

    private @Nullable MemberRecord oldest;
    private @Nullable MemberRecord latest;

    @Nullable MemberRecord oldest() {
        return oldest;
    }

    @Nullable MemberRecord latest() {
        return latest;
    }

    void add(MemberRecord tomb, long now) {
        tomb.setAt = now;
        tomb.older = latest;
        if (latest == null) {
            oldest = tomb;
        } else {
            latest.newer = tomb;
        }
        latest = tomb;
    }

    /** Unlinks a tombstone. Has no effect if the record is not in the list. */
    void remove(MemberRecord tomb) {
        MemberRecord older = tomb.older;
        MemberRecord newer = tomb.newer;
        if (older != null) {
            older.newer = newer;
        } else if (tomb == oldest) {
            oldest = newer;
        } else {
            return;
        }
        if (newer != null) {
            newer.older = older;
        } else {
            latest = older;
        }
        tomb.older = null;
        tomb.newer = null;
    }
}
