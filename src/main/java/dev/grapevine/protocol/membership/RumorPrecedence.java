package dev.grapevine.protocol.membership;

import dev.grapevine.membership.MemberStatus;
import dev.grapevine.protocol.frame.MemberRumor;

/**
 * Decides which rumor overrides which: SWIM's order of preference (section 4.2) as total functions. {@code i} is the
 * stored incarnation and {@code j} the claimed one.
 *
 * <table>
 * <caption>When a claim with incarnation j overrides a record with incarnation i</caption>
 * <tr><th>claim</th><th>ALIVE</th><th>SUSPECT</th><th>DEAD</th><th>LEFT</th></tr>
 * <tr><td>Alive</td><td>j &gt; i</td><td>j &gt; i</td><td>j &gt; i</td><td>j &gt; i</td></tr>
 * <tr><td>Suspect</td><td>j &ge; i</td><td>j &gt; i</td><td>never</td><td>never</td></tr>
 * <tr><td>Dead</td><td>j &ge; i</td><td>j &ge; i</td><td>j &gt; i</td><td>never</td></tr>
 * <tr><td>Left</td><td>j &ge; i</td><td>j &ge; i</td><td>j &ge; i</td><td>never</td></tr>
 * </table>
 *
 * <p>One row differs from the paper, where a confirmed death overrides everything and is final. Here a member that was
 * declared dead can refute with a higher incarnation, so that partitions heal, and a {@code Dead} claim about an
 * already refuted incarnation has no effect. A {@code Left} claim can be refuted in the same way, so a forged one
 * cannot remove a member. A member that really left never raises its incarnation again.
 */
final class RumorPrecedence {

    /** The highest valid incarnation. */
    static final long MAX_INCARNATION = 1L << 62;

    /**
     * The maximum distance between a claimed incarnation and the stored one, unless the subject itself sends the claim.
     * It corresponds to five refutations per second for a month. An attacker needs 2^38 forged claims to exhaust a
     * member's incarnations and so prevent it from refuting.
     */
    static final long MAX_LEAP = 1L << 24;

    private RumorPrecedence() {}

    /** Returns whether the claim changes a record with the given status and incarnation. */
    static boolean overrides(MemberRumor claim, MemberStatus held, long i) {
        long j = claim.incarnation();
        if (claim instanceof MemberRumor.Alive) {
            return j > i;
        }
        if (held == MemberStatus.LEFT) {
            return false;
        }
        if (claim instanceof MemberRumor.Left) {
            return j >= i;
        }
        if (claim instanceof MemberRumor.Dead) {
            return held == MemberStatus.DEAD ? j > i : j >= i;
        }
        return held == MemberStatus.ALIVE ? j >= i : held == MemberStatus.SUSPECT && j > i;
    }

    /** Returns whichever of two claims about one member overrides the other, or the first if neither does. */
    static MemberRumor stronger(MemberRumor one, MemberRumor other) {
        return overrides(other, status(one), one.incarnation()) ? other : one;
    }

    /** Returns the status that the claim assigns to its subject. */
    static MemberStatus status(MemberRumor claim) {
        if (claim instanceof MemberRumor.Alive) {
            return MemberStatus.ALIVE;
        }
        if (claim instanceof MemberRumor.Suspect) {
            return MemberStatus.SUSPECT;
        }
        return claim instanceof MemberRumor.Dead ? MemberStatus.DEAD : MemberStatus.LEFT;
    }

    /** Returns whether the claim is more than {@link #MAX_LEAP} ahead of the stored incarnation. */
    static boolean isLeap(MemberRumor claim, long i) {
        return claim.incarnation() - i > MAX_LEAP;
    }

    /** Returns whether the claim is one that a correct member never makes. */
    static boolean isInvalid(MemberRumor claim) {
        boolean outOfRange = claim.incarnation() < 0
                || claim.incarnation() > MAX_INCARNATION
                || claim.subject().epoch() <= 0;
        boolean ofItself = claim instanceof MemberRumor.Suspect suspect
                && suspect.accuser().equals(suspect.subject());
        boolean laterLabels = claim instanceof MemberRumor.Alive alive
                && (alive.metadata().version() < 0 || alive.metadata().version() > alive.incarnation());
        return outOfRange || ofItself || laterLabels;
    }
}
