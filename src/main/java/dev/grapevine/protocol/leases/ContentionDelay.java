package dev.grapevine.protocol.leases;

/**
 * Staggers the members that want the same lease in partial-view mode, where each claim dials a quorum. Their number
 * doubles with each interval, so the first claim spreads before more than a few follow it, however many want the lease
 * (exponentially distributed timers, as in multicast feedback suppression).
 */
public final class ContentionDelay {

    /** About the time in which a claim reaches all members along a tree, and as a rumor. */
    private static final long TREE_NANOS = 100_000_000L;

    private static final long RUMOR_NANOS = 500_000_000L;

    private ContentionDelay() {}

    /**
     * Returns a member's delay in nanoseconds. It is the same for all names, so that one member's links serve them all.
     *
     * @param owner see {@link ClaimKey#owner}
     * @param members the size of the cluster in partial-view mode, and otherwise 0
     * @param usesTrees whether claims spread along trees, and not as rumors
     */
    public static long of(String owner, int members, boolean usesTrees) {
        long interval = usesTrees ? TREE_NANOS : RUMOR_NANOS;
        double rank = Integer.toUnsignedLong(owner.hashCode() * 0x9e3779b9) / 0x1p32 * members;
        return (long) (interval * StrictMath.log1p(rank) / StrictMath.log(2));
    }
}
