package dev.grapevine.crdt;

import dev.grapevine.membership.Origin;

/**
 * A range of consecutive dots of one origin.
 *
 * @param origin the origin
 * @param from the first counter
 * @param to the last counter, inclusive; not less than {@code from}
 */
public record DotRange(Origin origin, long from, long to) {

    /** Returns the number of dots, which is at least 1. */
    public long size() {
        return to - from + 1;
    }
}
