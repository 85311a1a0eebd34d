package dev.grapevine.protocol.stores;

import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Who holds other content than this member although both have applied the same operations. The difference of two sums stays the same while
 * other keys are written, so peers with the same difference agree with each other. If they are more than those that agree with this member,
 * it is this one that holds something wrong.
 */
final class DivergenceDetector {

    private final TreeMap<Origin, Long> differences = new TreeMap<>();
    private final TreeSet<Origin> agreeing = new TreeSet<>();
    private boolean isHealed;

    /**
     * A peer was compared that has applied the same operations.
     *
     * @param difference of its sum and this member's
     * @return whether that is news, and no good ones
     */
    boolean compared(Origin peer, long difference) {
        if (difference == 0) {
            differences.remove(peer);
            agreeing.add(peer);
            return false;
        }
        agreeing.remove(peer);
        return differences.put(peer, difference) == null;
    }

    void linkDown(Origin peer) {
        differences.remove(peer);
        agreeing.remove(peer);
    }

    boolean isEmpty() {
        return differences.isEmpty();
    }

    /** Whether a peer's content is to be taken for right: two at least agree on it, and more than on this member's. Once only. */
    boolean isRight(Origin peer) {
        @Nullable Long difference = differences.get(peer);
        long others = differences.values().stream()
                .filter(other -> other.equals(difference))
                .count();
        return !isHealed && difference != null && others >= 2 && others > agreeing.size() + 1;
    }

    /** This member has taken over what others agree on, and gives who has to be told. If it differs again, that is for people to look at. */
    List<Origin> healed() {
        List<Origin> told = List.copyOf(differences.keySet());
        isHealed = true;
        differences.clear();
        agreeing.clear();
        return told;
    }
}
