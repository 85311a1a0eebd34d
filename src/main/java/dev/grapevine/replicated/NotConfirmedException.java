package dev.grapevine.replicated;

import dev.grapevine.membership.Member;
import java.util.List;

/**
 * Signals that too few members acknowledged an operation before its timeout.
 *
 * <p>A write is not rolled back: it is readable locally and replicates to all reachable members.
 */
public final class NotConfirmedException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private final transient List<Member> confirmed;
    /** The number of members required. */
    private final int needed;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     * @param confirmed the members that acknowledged, excluding this one
     * @param needed the number of members required, including this one
     */
    public NotConfirmedException(String message, List<Member> confirmed, int needed) {
        super(message);
        this.confirmed = List.copyOf(confirmed);
        this.needed = needed;
    }

    /**
     * Returns the members that acknowledged.
     *
     * @return the members in order, excluding this one
     */
    public List<Member> confirmed() {
        return confirmed == null ? List.of() : confirmed;
    }

    /**
     * Returns the number of members that were required.
     *
     * @return the number, including this member
     */
    public int needed() {
        return needed;
    }
}
