package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A bounded set of dead members, oldest first, whose addresses are still dialled for a retention period. */
final class LostMembers {

    /** The number of lost members dialled at the full rate. With more, the total rate stays the same. */
    private static final int AT_FULL_RATE = 16;

    private record Lost(Address address, long since) {}

    private final long retention;
    private final int capacity;
    private final LinkedHashMap<Origin, Lost> lost = new LinkedHashMap<>();
    private final TreeMap<Address, Integer> countAt = new TreeMap<>();

    LostMembers(long retention, int capacity) {
        this.retention = retention;
        this.capacity = capacity;
    }

    void add(Origin member, Address address, long now) {
        remove(member);
        if (lost.size() >= capacity) {
            remove(lost.keySet().iterator().next());
        }
        lost.put(member, new Lost(address, now));
        countAt.merge(address, 1, Integer::sum);
    }

    void remove(Origin member) {
        Lost removed = lost.remove(member);
        if (removed != null) {
            countAt.computeIfPresent(removed.address(), (address, count) -> count > 1 ? count - 1 : null);
        }
    }

    /**
     * Removes the entries that a present member supersedes: earlier epochs of its id, and earlier members at its
     * address.
     */
    void replaced(Member member) {
        List<Origin> over = new ArrayList<>();
        lost.forEach((origin, each) -> {
            boolean sameId = origin.id().equals(member.id());
            boolean earlier = origin.epoch() <= member.origin().epoch();
            boolean isSuperseded = earlier && (sameId || each.address().equals(member.address()));
            if (isSuperseded) {
                over.add(origin);
            }
        });
        over.forEach(this::remove);
    }

    /** Returns the factor by which the dial interval grows with the number of lost members. */
    long stretch() {
        return Math.max(1, lost.size() / AT_FULL_RATE);
    }

    boolean isEmpty() {
        return lost.isEmpty();
    }

    boolean isAt(Address address) {
        return countAt.containsKey(address);
    }

    /** Returns the addresses, oldest first. */
    List<Address> addresses() {
        List<Address> addresses = new ArrayList<>();
        lost.values().forEach(each -> addresses.add(each.address()));
        return addresses;
    }

    void expire(long now) {
        Iterator<Map.Entry<Origin, Lost>> longestFirst = lost.entrySet().iterator();
        while (longestFirst.hasNext()) {
            Map.Entry<Origin, Lost> longest = longestFirst.next();
            if (now - longest.getValue().since() < retention) {
                return;
            }
            longestFirst.remove();
            countAt.computeIfPresent(longest.getValue().address(), (address, count) -> count > 1 ? count - 1 : null);
        }
    }
}
