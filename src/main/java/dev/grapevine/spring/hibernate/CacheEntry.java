package dev.grapevine.spring.hibernate;

import org.jspecify.annotations.Nullable;

/** A cached value. The {@link SlotTable} decides whether it is current. */
final class CacheEntry {

    /** How the transaction that made an entry has ended. */
    static final class Outcome {
        volatile boolean isCommitted;
        volatile boolean isRolledBack;
    }

    final Object value;
    final int roleSlot;
    final int slot;
    final Outcome outcome;
    /** Whether its transaction had written, so that the value may be uncommitted. */
    private final boolean mayBeDirty;
    /** When its transaction began, which defeats a load that races with a commit. */
    volatile long since;

    // These are set before the entry is cached.
    /** Whether its transaction wrote the value, so that it cannot have come from a replica. */
    boolean isWritten;

    boolean isFromReadOnly;

    @Nullable Object version;

    CacheEntry(Object value, int roleSlot, int slot, Outcome outcome, boolean mayBeDirty, long since) {
        this.value = value;
        this.roleSlot = roleSlot;
        this.slot = slot;
        this.outcome = outcome;
        this.mayBeDirty = mayBeDirty;
        this.since = since;
    }

    /** Returns whether only its own transaction may read it. */
    boolean isPending() {
        return mayBeDirty && !outcome.isCommitted;
    }
}
