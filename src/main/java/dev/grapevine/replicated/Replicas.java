package dev.grapevine.replicated;

import java.util.function.IntBinaryOperator;

/** A consistency level: the number of members that a call waits for, including the calling member. */
public final class Replicas {

    private static final Replicas ALL = new Replicas("all members", true, false, (present, expected) -> present);
    private static final Replicas MAJORITY =
            new Replicas("a majority", true, true, (present, expected) -> Math.max(present, expected) / 2 + 1);

    private final String words;
    private final boolean ofAll;
    private final boolean needsExpected;
    private final IntBinaryOperator count;

    private Replicas(String words, boolean ofAll, boolean needsExpected, IntBinaryOperator count) {
        this.words = words;
        this.ofAll = ofAll;
        this.needsExpected = needsExpected;
        this.count = count;
    }

    /**
     * Returns a level that waits for a fixed number of members.
     *
     * @param members the number of members; at least 1, which means this member alone
     * @return the consistency level
     */
    public static Replicas to(int members) {
        if (members < 1) {
            throw new IllegalArgumentException("members must be at least 1, but was " + members);
        }
        return new Replicas(members + " members", false, false, (present, expected) -> members);
    }

    /**
     * Returns a level that waits for a majority quorum: more than half of the voters, which are the members that
     * have joined and have neither left nor been retired. The cluster keeps track of them from its first use of a
     * majority.
     *
     * <p>Any two majorities intersect, so a member that {@linkplain ReplicatedMap#caughtUp catches up} with one sees
     * every write that another has applied.
     *
     * <p>The call first waits until the node is ready. See {@code docs/reference/leases.md#exceptions-to-majorities} for
     * the limits of the guarantee.
     *
     * @return the consistency level
     */
    public static Replicas majority() {
        return MAJORITY;
    }

    /**
     * Returns a level that waits until every member that this one considers present has responded.
     *
     * @return the consistency level
     */
    public static Replicas all() {
        return ALL;
    }

    /**
     * Returns whether the required number depends on the size of the cluster.
     *
     * @return false for {@link #to}
     */
    public boolean isOfAll() {
        return ofAll;
    }

    /**
     * Returns whether the required number depends on the expected size of the cluster.
     *
     * @return true for {@link #majority}
     */
    public boolean needsExpected() {
        return needsExpected;
    }

    /**
     * Returns the number of members required in a cluster of the given size.
     *
     * @param present the number of present members
     * @param expected the number of expected members, or 0 if unknown
     * @return the number, including this member
     */
    public int of(int present, int expected) {
        return count.applyAsInt(present, expected);
    }

    @Override
    public String toString() {
        return words;
    }
}
