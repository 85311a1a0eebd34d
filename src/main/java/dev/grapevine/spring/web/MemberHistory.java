package dev.grapevine.spring.web;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The members of a view, and when this instance first saw each. Immutable.
 *
 * <p>Clocks cannot tell whether a cursor was issued after a young instance had joined. A cursor therefore names the young members that its issuer had seen,
 * including some that have departed, since a successor that it has not seen yet may continue their buffers.
 */
final class MemberHistory {

    private static final int MAX_WITNESSED = 32;
    private static final int MAX_DEPARTED = 8;

    private static final Comparator<Map.Entry<Origin, Long>> YOUNGEST_FIRST = Map.Entry.<Origin, Long>comparingByValue()
            .thenComparing(Map.Entry.comparingByKey())
            .reversed();

    private final Map<Origin, Long> joinedAt;
    private final List<Map.Entry<Origin, Long>> youngest;

    MemberHistory(Map<Origin, Long> joinedAt) {
        this(joinedAt, List.of());
    }

    private MemberHistory(Map<Origin, Long> joinedAt, List<Map.Entry<Origin, Long>> youngestBefore) {
        this.joinedAt = joinedAt;
        this.youngest = Stream.concat(
                        joinedAt.entrySet().stream().sorted(YOUNGEST_FIRST).limit(MAX_WITNESSED),
                        youngestBefore.stream()
                                .filter(member -> !joinedAt.containsKey(member.getKey()))
                                .limit(MAX_DEPARTED))
                .sorted(YOUNGEST_FIRST)
                .toList();
    }

    MemberHistory next(List<Member> view, long now) {
        Map<Origin, Long> current = new HashMap<>();
        view.forEach(member -> current.put(member.origin(), joinedAt(member.origin(), now)));
        return new MemberHistory(current, youngest);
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
