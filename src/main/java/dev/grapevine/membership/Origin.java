package dev.grapevine.membership;

import org.jspecify.annotations.Nullable;

/**
 * One run of a member, identified by its id and the epoch of its start. Sequence numbers, dots and links belong to an
 * origin, so state from before a restart is never mistaken for current state.
 *
 * @param id the member's id
 * @param epoch a positive number that increases with each start of the member; by default the wall-clock time of the
 *     start in milliseconds
 */
public record Origin(MemberId id, long epoch) implements Comparable<Origin> {

    @Override
    public int compareTo(Origin other) {
        int byId = id.compareTo(other.id);
        return byId != 0 ? byId : Long.compare(epoch, other.epoch);
    }

    /** Compares the id and epoch. Implemented explicitly because it runs for every received rumor. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Origin origin
                && epoch == origin.epoch
                && id.low() == origin.id.low()
                && id.high() == origin.id.high();
    }

    @Override
    public int hashCode() {
        return 31 * id.hashCode() + Long.hashCode(epoch);
    }

    @Override
    public String toString() {
        return id.toString().substring(0, 8) + "@" + epoch;
    }
}
