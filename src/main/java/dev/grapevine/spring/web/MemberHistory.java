package dev.grapevine.spring.web;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The members of a view, and when this instance first saw each. Immutable.
 *
 * <p>Clocks cannot tell whether a cursor was issued after a young instance had joined. A cursor therefore names the young members that its issuer had seen.
 */
final class MemberHistory {

    private static final int MAX_WITNESSED = 32;

    private final Map<Origin, Long> joinedAt;
    private final List<Map.Entry<Origin, Long>> youngest;

    MemberHistory(Map<Origin, Long> joinedAt) {
        this.joinedAt = joinedAt;
        this.youngest = joinedAt.entrySet().stream()
                .sorted(Map.Entry.<Origin, Long>comparingByValue()
                        .thenComparing(Map.Entry.comparingByKey())
                        .reversed())
                .limit(MAX_WITNESSED)
                .toList();
    }

    MemberHistory next(List<Member> view, long now) {
        Map<Origin, Long> current = new HashMap<>();
        view.forEach(member -> current.put(member.origin(), joinedAt(member.origin(), now)));
        return new MemberHistory(current);
    }

    boolean contains(Origin member) {
        return joinedAt.containsKey(member);
    }

    Set<Origin> all() {
        return joinedAt.keySet();
    }

    boolean containsAll(MemberHistory other) {
        return joinedAt.keySet().containsAll(other.joinedAt.keySet());
    }

    long joinedAt(Origin member, long ifUnknown) {
        return joinedAt.getOrDefault(member, ifUnknown);
    }

    /** Returns the fingerprints of the members that joined within a period. */
    List<Integer> joinedBetween(long after, long until) {
        List<Integer> young = new ArrayList<>();
        for (Map.Entry<Origin, Long> member : youngest) {
            if (member.getValue() <= after) {
                break;
            } else if (member.getValue() <= until) {
                young.add(Cursor.fingerprint(member.getKey()));
            }
        }
        return young;
    }
}
