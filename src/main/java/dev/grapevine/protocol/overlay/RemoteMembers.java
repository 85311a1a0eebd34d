package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The present members other than the local one, in a list sorted by origin. One reference per member lets each of
 * 10,000 nodes know all others, and allows uniform sampling.
 */
final class RemoteMembers {

    private final List<Member> sorted = new ArrayList<>();

    /** Adds a member. Returns the replaced entry with the same origin, or null. */
    @Nullable Member put(Member member) {
        int index = find(member.origin());
        if (index >= 0) {
            return sorted.set(index, member);
        }
        sorted.add(-index - 1, member);
        return null;
    }

    void remove(Origin origin) {
        int index = find(origin);
        if (index >= 0) {
            sorted.remove(index);
        }
    }

    boolean contains(Origin origin) {
        return find(origin) >= 0;
    }

    @Nullable Member get(Origin origin) {
        int index = find(origin);
        return index >= 0 ? sorted.get(index) : null;
    }

    int size() {
        return sorted.size();
    }

    boolean isEmpty() {
        return sorted.isEmpty();
    }

    List<Member> all() {
        return Collections.unmodifiableList(sorted);
    }

    /** Returns a uniformly random member. The list must not be empty. */
    Member random(RandomGenerator random) {
        return sorted.get(random.nextInt(sorted.size()));
    }

    /** Finds the member at an address by linear search. Intended for the few externally supplied addresses. */
    @Nullable Origin searchAt(Address address) {
        for (Member member : sorted) {
            if (member.address().equals(address)) {
                return member.origin();
            }
        }
        return null;
    }

    private int find(Origin origin) {
        int low = 0;
        int high = sorted.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = sorted.get(middle).origin().compareTo(origin);
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -low - 1;
    }
}
