package dev.grapevine.membership;

/**
 * A membership change, relative to the last event that the same subscriber received for the member. Changes are
 * conflated, so a slow subscriber may receive fewer events, but never an inconsistent sequence. If a member was
 * suspected or recovered and also changed its metadata in the meantime, the result is a single {@code SUSPECTED} or
 * {@code RECOVERED} event.
 *
 * @param type the kind of change
 * @param member the current description of the member
 */
public record MembershipEvent(Type type, Member member) {

    /** The kind of change. */
    public enum Type {
        /**
         * The member entered the view. The event includes its metadata if that was available promptly. Also emitted for
         * each member that is in the view when the subscription starts.
         */
        JOINED,
        /** The member is suspected of having failed. */
        SUSPECTED,
        /** The suspicion against the member was cleared. */
        RECOVERED,
        /** The member changed its metadata, or restarted with the same id and a new epoch. */
        UPDATED,
        /** The member left gracefully. */
        LEFT,
        /** The member was declared dead. */
        DIED
    }
}
