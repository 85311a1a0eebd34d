package dev.grapevine.membership;

/** The status of a member in the local node's view of the cluster. */
public enum MemberStatus {
    /** The member is considered operational. */
    ALIVE,
    /**
     * The member did not answer probes. It is still in the view, and is removed unless it refutes the suspicion in
     * time.
     */
    SUSPECT,
    /** The member left gracefully and is not in the view. It may complete in-flight work until its links close. */
    LEFT,
    /** The member was declared dead and is not in the view. It can return by refuting that, or with a higher epoch. */
    DEAD;

    /**
     * Returns whether a member with this status is in the view.
     *
     * @return true for {@link #ALIVE} and {@link #SUSPECT}
     */
    public boolean isPresent() {
        return this == ALIVE || this == SUSPECT;
    }
}
