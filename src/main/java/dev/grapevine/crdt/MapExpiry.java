package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which values of a key in a map with a TTL are live.
 *
 * <p>A {@linkplain TypedValue#isRenewal renewal} is stored beside the original instead of superseding it. A concurrent
 * removal or write therefore removes the original, and the renewal no longer counts.
 *
 * <p>When a key expires with its winner, each member that has the map open removes the losing values immediately. A
 * member that has not seen them may remove the winner, which would uncover them.
 */
final class MapExpiry {

    private MapExpiry() {}

    /**
     * Returns the live values: for each original, its latest renewal or itself.
     *
     * @param perSibling whether a losing value may outlive the winner
     * @return {@code held} itself if all are live, or null if none is
     */
    static @Nullable Siblings live(Siblings held, boolean perSibling, long now) {
        if (held instanceof Sibling only) {
            return only.deadline() > now && !TypedValue.isRenewal(only.value()) ? only : null;
        }
        List<Sibling> all = held.latestFirst();
        Map<Bytes, Sibling> renewals = new HashMap<>();
        Set<Dot> live = new HashSet<>();
        for (Sibling sibling : all) {
            if (TypedValue.isRenewal(sibling.value())) {
                renewals.merge(TypedValue.original(sibling.value()), sibling, (a, b) -> outranks(a, b) ? a : b);
                continue;
            }
            boolean isWinner = live.isEmpty();
            Sibling current = isWinner || perSibling ? renewals.getOrDefault(sibling.value(), sibling) : sibling;
            if (current.deadline() > now) {
                live.add(current.dot());
            } else if (isWinner && !perSibling) {
                return null;
            }
        }
        return held.filter(sibling -> live.contains(sibling.dot()));
    }

    private static boolean outranks(Sibling one, Sibling other) {
        int order = Long.compare(TypedValue.revision(one.value()), TypedValue.revision(other.value()));
        return order == 0 ? one.beats(other) : order > 0;
    }

    /** Returns whether one of the live values is a renewal that depends on this value. */
    static boolean isRenewed(Sibling original, Siblings live) {
        return live.all().stream().anyMatch(other -> TypedValue.renews(other.value(), original.value()));
    }

    /** Returns whether a renewal has shortened its original's life, so that removing it first would revive the value. */
    static boolean shortens(Sibling renewal, Siblings held, long now) {
        Bytes original = TypedValue.original(renewal.value());
        return held.all().stream().anyMatch(other -> other.value().equals(original))
                && held.all().stream()
                        .anyMatch(other -> other.deadline() > now
                                && outranks(renewal, other)
                                && TypedValue.original(other.value()).equals(original));
    }
}
