package dev.grapevine.protocol.stores.quorum;

/** A member's progress toward a vote. {@link VoterTracker} decides when an event occurs. */
enum VoterState {
    /** It is in its initial sync, and does not know the voter set yet. */
    STARTING,
    /** Its directory has all that it confirmed. It has yet to learn whether it still has a slot. */
    RESUMING,
    /** It may lack confirmed writes, and syncs with its peers. */
    RECOVERING,
    /** Like {@link #RECOVERING}, but the cluster is known to have continued without it. */
    RETURNING,
    /** It has taken a slot, and waits until a majority knows that. */
    ANNOUNCING,
    /** It has taken a slot in a cluster with too few voters, such as a new one, and waits until all members know that. */
    FOUNDING,
    VOTING;

    enum Event {
        STARTED_INTACT,
        STARTED_INCOMPLETE,
        /** The slot of its previous run, or a vacant one, is available. */
        SLOT_AVAILABLE,
        /** Its previous run has given up its slot, or others have suspended, retired or replaced it. */
        SLOT_LOST,
        /** It has synced with a majority of the voters. */
        SYNCED_WITH_VOTERS,
        /** It has synced with as many members as the cluster had. */
        SYNCED_WITH_ALL
    }

    /** Returns the state after an event; this one if the event does not apply. */
    VoterState after(Event event) {
        return switch (event) {
            case STARTED_INTACT -> this == STARTING ? RESUMING : this;
            case STARTED_INCOMPLETE -> this == STARTING ? RECOVERING : this;
            case SLOT_AVAILABLE -> this == RESUMING ? VOTING : this;
            case SLOT_LOST -> RETURNING;
            case SYNCED_WITH_VOTERS -> afterSync(ANNOUNCING);
            case SYNCED_WITH_ALL -> afterSync(FOUNDING);
        };
    }

    private VoterState afterSync(VoterState withSlot) {
        return switch (this) {
            case STARTING -> this;
            case RESUMING, RECOVERING, RETURNING -> withSlot;
            case ANNOUNCING, FOUNDING, VOTING -> VOTING;
        };
    }

    boolean hasTakenSlot() {
        return this == ANNOUNCING || this == FOUNDING || this == VOTING;
    }
}
