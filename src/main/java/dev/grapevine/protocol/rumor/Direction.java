package dev.grapevine.protocol.rumor;

/** The direction in which rumors travel when one member contacts another (Demers et al. 1987, sections 1.3 and 1.4). */
public enum Direction {
    /** The caller sends its active rumors. Best while few members have a rumor, and costs nothing when idle. */
    PUSH(true, false),
    /**
     * The caller requests the peer's active rumors. Best when few members still lack a rumor, but polls even when idle.
     */
    PULL(false, true),
    /** Push and pull in one contact. */
    PUSH_PULL(true, true);

    private final boolean pushes;
    private final boolean pulls;

    Direction(boolean pushes, boolean pulls) {
        this.pushes = pushes;
        this.pulls = pulls;
    }

    /**
     * Returns whether the caller sends rumors.
     *
     * @return true for {@link #PUSH} and {@link #PUSH_PULL}
     */
    public boolean pushes() {
        return pushes;
    }

    /**
     * Returns whether the caller requests rumors.
     *
     * @return true for {@link #PULL} and {@link #PUSH_PULL}
     */
    public boolean pulls() {
        return pulls;
    }
}
