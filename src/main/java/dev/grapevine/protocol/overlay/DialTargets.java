package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The dial targets, indexed by address. */
final class DialTargets {

    private final TreeMap<Address, DialTarget> byAddress = new TreeMap<>();
    private final RemoteMembers present;

    DialTargets(RemoteMembers present) {
        this.present = present;
    }

    @Nullable DialTarget get(Address address) {
        return byAddress.get(address);
    }

    /** Returns a live view of all targets, which supports removal. */
    Collection<DialTarget> all() {
        return byAddress.values();
    }

    /** Returns the target for an externally supplied address, creating it if necessary. */
    DialTarget at(Address address, long now) {
        return byAddress.computeIfAbsent(address, added -> new DialTarget(added, present.searchAt(added), now));
    }

    /** Returns the target for a present member, creating it if necessary. */
    DialTarget of(Member member, long now) {
        DialTarget target =
                byAddress.computeIfAbsent(member.address(), added -> new DialTarget(added, member.origin(), now));
        target.member = member.origin();
        return target;
    }

    /** Returns whether the address has no backoff in effect and no pending or in-flight dial. */
    boolean isFree(Address address, long now) {
        DialTarget target = byAddress.get(address);
        return target == null
                || (!target.dialling && !target.asked && target.candidate == null && now - target.notBefore >= 0);
    }

    int asked() {
        int asked = 0;
        for (DialTarget target : byAddress.values()) {
            asked += target.asked ? 1 : 0;
        }
        return asked;
    }

    boolean any(Predicate<DialTarget> kind) {
        for (DialTarget target : byAddress.values()) {
            if (kind.test(target)) {
                return true;
            }
        }
        return false;
    }

    List<DialTarget> select(Predicate<DialTarget> wanted) {
        List<DialTarget> selected = new ArrayList<>();
        for (DialTarget target : byAddress.values()) {
            if (wanted.test(target)) {
                selected.add(target);
            }
        }
        return selected;
    }

    /**
     * Reschedules the seeds after a link is lost: immediately if it was the last one. Also shortens the backoff of
     * aliases, which may have led to that peer.
     */
    void seekSeedsAgain(@Nullable DialTarget lost, boolean wasLast, DialBackoff backoff, long now) {
        for (DialTarget seed : byAddress.values()) {
            if (seed.seed && seed != lost && wasLast) {
                seed.failures = 0;
                seed.notBefore = now;
            } else if (seed.aliasHits > 1) {
                // Never postpone the dial, or flapping links would delay it indefinitely.
                long soon = now + backoff.slow();
                seed.notBefore = soon - seed.notBefore < 0 ? soon : seed.notBefore;
            }
            seed.aliasHits = 0;
        }
    }

    /** Shortens the backoff of the seeds that may have led to a member that is gone, by its address or an alias. */
    void expectRestart(Address address, DialBackoff backoff, long now) {
        for (DialTarget seed : byAddress.values()) {
            boolean mayLeadToMember =
                    seed.seed && (seed.address.equals(address) || (seed.member == null && seed.failures == 0));
            if (mayLeadToMember) {
                long soon = now + backoff.absentSeed(present.size());
                seed.notBefore = soon - seed.notBefore < 0 ? soon : seed.notBefore;
            }
        }
    }

    /** Treats no address as a seed any more. */
    void dropSeeds() {
        byAddress.values().forEach(target -> target.listed(false, false, false, target.listedSince));
    }
}
