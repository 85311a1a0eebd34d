package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The addresses that may be dialled, one target each. */
final class DialTargets {

    private final TreeMap<Address, DialTarget> byAddress = new TreeMap<>();
    private final RemoteMembers present;

    DialTargets(RemoteMembers present) {
        this.present = present;
    }

    @Nullable DialTarget get(Address address) {
        return byAddress.get(address);
    }

    /** All of them; whoever goes through them may remove some. */
    Collection<DialTarget> all() {
        return byAddress.values();
    }

    /** The target of an address that was named from outside. */
    DialTarget at(Address address, long now) {
        return byAddress.computeIfAbsent(address, added -> new DialTarget(added, present.searchAt(added), now));
    }

    /** The target of a present member. */
    DialTarget of(Member member, long now) {
        DialTarget target =
                byAddress.computeIfAbsent(member.address(), added -> new DialTarget(added, member.origin(), now));
        target.member = member.origin();
        return target;
    }

    /** Whether nothing is known against dialling an address right now, and nobody is about to. */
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
     * After the loss of a link: at once if it was the last one. Detours, which may have led there, no longer wait so long.
     */
    void seekSeedsAgain(@Nullable DialTarget lost, boolean wasLast, DialBackoff backoff, long now) {
        for (DialTarget seed : byAddress.values()) {
            if (seed.seed && seed != lost && wasLast) {
                seed.failures = 0;
                seed.notBefore = now;
            } else if (seed.aliasHits > 1) {
                // Never later than it was, or links that come and go would put it off for ever.
                long soon = now + backoff.slow();
                seed.notBefore = soon - seed.notBefore < 0 ? soon : seed.notBefore;
            }
            seed.aliasHits = 0;
        }
    }

    void clear() {
        byAddress.clear();
    }
}
