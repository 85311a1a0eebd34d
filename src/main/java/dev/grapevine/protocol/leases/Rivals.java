package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.Claim.State;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The other members' entries for one name, and the decisions that follow from them. */
record Rivals(List<Entry> entries) {
    private static final Comparator<Entry> BY_PRECEDENCE =
            Comparator.comparing(Entry::isHeld).thenComparingLong(entry -> entry.claim.token());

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

        boolean isClaim() {
            return isHeld() || claim.state() == State.CLAIMED;
        }

        boolean blocks(long now) {
            return isClaim() && remaining(now) > 0;
        }
    }

    /** Returns an entry that excludes this member at the given time, preferably the latest holder's. */
    @Nullable Entry blocker(long now) {
        List<Entry> blockers = new ArrayList<>(entries);
        blockers.removeIf(entry -> !entry.blocks(now));
        return blockers.isEmpty() ? null : Collections.max(blockers, BY_PRECEDENCE);
    }

    long highestToken() {
        long highest = 0;
        for (Entry entry : entries) {
            highest = Math.max(highest, entry.claim.token());
        }
        return highest;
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
        List<Entry> earlier = new ArrayList<>(entries);
        earlier.removeIf(entry -> entry.claim.state() != State.WAITING
                || entry.isPassedOver
                || (ticket != 0 && !precedes(entry, ticket, owner)));
        return earlier;
    }

    private static boolean precedes(Entry entry, long ticket, String owner) {
        return entry.claim.ticket() < ticket
                || (entry.claim.ticket() == ticket && entry.key.owner().compareTo(owner) < 0);
    }
}
