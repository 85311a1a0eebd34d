package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor.Evidence;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The accusers, evidence and timeout of one suspected member. Implements Lifeguard's suspicion (section IV-B), in which
 * each independent accuser shortens the time left to refute.
 */
final class Suspicion {

    /** The number of independent confirmations that reduce the timeout to its minimum (Lifeguard's K). */
    static final int ENOUGH_CONFIRMATIONS = 3;

    /** The maximum number of recorded accusers, apart from the local node. Further ones are ignored. */
    static final int MAX_ACCUSERS = 16;

    private final Map<Origin, Evidence> accusers = new LinkedHashMap<>();

    /** Whether this node has accused the member without a probe, and has yet to dial it. */
    boolean awaitsDial;

    private long since;
    private long notBefore;
    private long refusedSince;
    private long nextTry;

    Suspicion(long now) {
        since = now;
        notBefore = now;
        refusedSince = now;
        nextTry = now;
    }

    /**
     * Adds an accuser or upgrades its evidence, and returns whether anything changed. The local node is always added.
     */
    boolean accuse(Origin accuser, Evidence evidence, boolean own, long now) {
        Evidence known = accusers.get(accuser);
        boolean noNews = known == Evidence.REFUSED || known == evidence;
        boolean full = known == null && !own && accusers.size() >= MAX_ACCUSERS;
        if (noNews || full) {
            return false;
        }
        if (evidence == Evidence.REFUSED && refusals() == 0) {
            refusedSince = now;
        }
        accusers.put(accuser, evidence);
        return true;
    }

    boolean isAccusedBy(Origin accuser) {
        return accusers.containsKey(accuser);
    }

    boolean isRefusedTo(Origin accuser) {
        return accusers.get(accuser) == Evidence.REFUSED;
    }

    int accuserCount() {
        return accusers.size();
    }

    /** Returns whether the first refusal is at least this old, so a member with a link has had time to object. */
    boolean isRefusedFor(long nanos, long now) {
        return refusals() > 0 && now - refusedSince >= nanos;
    }

    int refusals() {
        return (int)
                accusers.values().stream().filter(e -> e == Evidence.REFUSED).count();
    }

    Map<Origin, Evidence> accusers() {
        return Collections.unmodifiableMap(accusers);
    }

    /** Downgrades refusals to silence, because the address has accepted a connection after all. */
    void forgetRefusals() {
        awaitsDial = false;
        accusers.replaceAll((accuser, evidence) -> Evidence.SILENCE);
    }

    /** Returns whether the timeout has expired in a cluster of {@code n} present members. */
    boolean isOver(long now, int n, MembershipSettings settings) {
        return now - notBefore >= 0 && now - since >= timeout(settings, n, accusers.size() - 1);
    }

    /** Returns whether the suspicion is at least this old. */
    boolean hasLasted(long nanos, long now) {
        return now - since >= nanos;
    }

    /** Returns whether the earliest time for a verdict has passed, regardless of confirmations. */
    boolean mayEnd(long now) {
        return now - notBefore >= 0;
    }

    /** Returns whether an expired but unconfirmed suspicion is due for another probe, and if so schedules the next. */
    boolean isProbeDue(long now, long interval) {
        if (now - nextTry < 0) {
            return false;
        }
        nextTry = now + interval;
        return true;
    }

    /** Postpones any verdict until {@code nanos} from now. */
    void extend(long now, long nanos) {
        notBefore = now + nanos;
    }

    /** Discounts a local pause of length {@code gap}, and postpones any verdict until at least {@code earliest}. */
    void shift(long gap, long earliest) {
        since += gap;
        notBefore = Math.max(notBefore + gap, earliest);
        refusedSince += gap;
    }

    /** Returns Lifeguard's Min: alpha x log10(n) x interval, with n at least 100. */
    static long minTimeout(MembershipSettings settings, int n) {
        double scale = Math.max(2, StrictMath.log10(n));
        return (long) (settings.suspicionMultiplier()
                * scale
                * settings.probeInterval().toNanos());
    }

    /**
     * Returns Max - (Max - Min) x log(C + 1) / log(K + 1), and at least Min. K is capped at the number of members that
     * could confirm, so a cluster of two or three does not wait for confirmations that cannot arrive.
     */
    static long timeout(MembershipSettings settings, int n, int confirmations) {
        long min = minTimeout(settings, n);
        int k = Math.min(ENOUGH_CONFIRMATIONS, n - 2);
        if (k < 1 || confirmations >= k) {
            return min;
        }
        long max = min * settings.suspicionMaxMultiplier();
        double share = StrictMath.log(confirmations + 1.0) / StrictMath.log(k + 1.0);
        return Math.max(min, (long) (max - (max - min) * share));
    }
}
