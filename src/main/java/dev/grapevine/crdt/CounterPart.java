package dev.grapevine.crdt;

/**
 * The totals that one writer has added to a counter. Both only grow, so two versions merge to their maximum.
 *
 * @param id identifies the part, and is never reused
 * @param up the sum of the increments
 * @param down the sum of the decrements, as a positive number
 */
public record CounterPart(long id, long up, long down) {

    /** Returns whether the amount can be added without overflow. */
    public boolean canAdd(long amount) {
        return amount < 0 ? down <= Long.MAX_VALUE + amount : up <= Long.MAX_VALUE - amount;
    }

    /** Returns this part with the amount added. The caller must check {@link #canAdd} first. */
    public CounterPart plus(long amount) {
        return amount < 0 ? new CounterPart(id, up, down - amount) : new CounterPart(id, up + amount, down);
    }

    CounterPart max(CounterPart other) {
        return new CounterPart(id, Math.max(up, other.up), Math.max(down, other.down));
    }

    /** Returns the net amount that was added after a floor was copied. */
    long above(CounterPart floor) {
        return Math.max(0, up - floor.up) - Math.max(0, down - floor.down);
    }
}
