package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.Claim.State;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The other members' entries for one name, and the decisions that follow from them. */
record Rivals(List<Entry> entries) {

    /**
     * A claim as this member has observed it, by its monotonic clock.
     *
     * @param seenAt when this member first saw this version
     * @param lifetime how long after that it is live
     * @param isPassedOver whether it is a waiting member that did not take its turn
     */
    record Entry(ClaimKey key, Claim claim, long seenAt, long lifetime, boolean isPassedOver) {

        long remaining(long now) {
            return lifetime - (now - seenAt);
        }

        boolean isHeld() {
            return claim.state() == State.HELD;
        }

        boolean blocks(long now) {
            return (isHeld() || claim.state() == State.CLAIMED) && remaining(now) > 0;
        }
    }

    /** Returns an entry that excludes this member at the given time, preferably the latest holder's. */
    @Nullable Entry blocker(long now) {
        return entries.stream()
                .filter(entry -> entry.blocks(now))
                .max(Comparator.comparing(Entry::isHeld).thenComparingLong(entry -> entry.claim.token()))
                .orElse(null);
    }

    long highestToken() {
        return entries.stream().mapToLong(entry -> entry.claim.token()).max().orElse(0);
    }

    /** Returns whether another member has held a later lease, as on the other side of a partition under {@code all()}. */
    boolean supersede(long token, String owner) {
        return entries.stream()
                .anyMatch(entry -> entry.claim.token() == token
                        ? entry.isHeld()
                                && entry.key.owner().compareTo(owner) > 0 // both sides claimed in one millisecond
                        : entry.claim.state() != State.CLAIMED && entry.claim.token() > token);
    }

    long nextTicket() {
        return entries.stream().mapToLong(entry -> entry.claim.ticket()).max().orElse(0) + 1;
    }

    /** Returns the waiting members that come before a ticket, or all of them for the ticket 0. */
    List<Entry> waitingBefore(long ticket, String owner) {
        return entries.stream()
                .filter(entry -> entry.claim.state() == State.WAITING && !entry.isPassedOver)
                .filter(entry -> ticket == 0 || precedes(entry, ticket, owner))
                .toList();
    }

    private static boolean precedes(Entry entry, long ticket, String owner) {
        return entry.claim.ticket() < ticket
                || (entry.claim.ticket() == ticket && entry.key.owner().compareTo(owner) < 0);
    }
}
