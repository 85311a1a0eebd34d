package dev.grapevine.runtime.lease;

import dev.grapevine.lease.HeldLease;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.leases.Claim;
import dev.grapevine.protocol.leases.ClaimKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Lists the held locks from the store of claims, so that it also works on a member that uses no leases. */
final class LeaseListing {

    private record Held(String name, Optional<Member> holder, Instant since) implements HeldLease {}

    private LeaseListing() {}

    /** @param isHeld tests whether the claim of an absent member has yet to expire */
    static List<HeldLease> of(LeaseNode node, Predicate<LeaseName> isHeld) {
        Map<String, Member> members = new HashMap<>();
        node.members().forEach(member -> members.put(ClaimKey.ownerOf(member.origin()), member));
        List<HeldLease> held = new ArrayList<>();
        latestClaims(node).forEach((prefix, latest) -> {
            LeaseName lock = latest.getValue().state() == Claim.State.HELD ? LeaseName.lockOf(prefix) : null;
            Member holder = members.get(latest.getKey());
            if (lock != null && (holder != null || isHeld.test(lock))) {
                // A token starts from the wall clock in microseconds.
                Instant since = Instant.ofEpochMilli(latest.getValue().token() / 1_000);
                held.add(new Held(lock.name(), Optional.ofNullable(holder), since));
            }
        });
        held.sort(Comparator.comparing(HeldLease::since));
        return held;
    }

    /** Returns the owner and claim with the highest granted token of each name. A crashed holder leaves a lower one. */
    private static Map<String, Map.Entry<String, Claim>> latestClaims(LeaseNode node) {
        Map<String, Map.Entry<String, Claim>> latest = new LinkedHashMap<>();
        node.claims().iterator(null).forEachRemaining(entry -> {
            ClaimKey key = ClaimKey.decode(entry.getKey());
            Claim claim = Claim.decode(entry.getValue().winner().value());
            if (claim != null && claim.state() != Claim.State.CLAIMED) {
                latest.merge(
                        key.name(),
                        Map.entry(key.owner(), claim),
                        (one, other) -> one.getValue().token() >= claim.token() ? one : other);
            }
        });
        return latest;
    }
}
