package dev.grapevine.protocol.stores;

import dev.grapevine.membership.Origin;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Detects peers whose content differs from this member's although both have applied the same operations. The difference
 * between two root hashes is unaffected by writes to other keys, so peers with the same difference agree with each
 * other. If they outnumber the members that agree with this one, the local replica is the faulty one.
 */
final class DivergenceDetector {

    private final TreeMap<Origin, Long> differences = new TreeMap<>();
    private final TreeSet<Origin> agreeing = new TreeSet<>();
    private boolean isHealed;

    /**
     * Records a comparison with a peer that has applied the same operations.
     *
     * @param difference the peer's root hash minus the local one
     * @return whether this is a newly detected divergence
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

    /**
     * Returns whether to adopt a peer's content: at least two peers agree on it, and more members than on the local
     * content. Always false after one repair.
     */
    boolean isAuthoritative(Origin peer) {
        @Nullable Long difference = differences.get(peer);
        int others = difference == null ? 0 : Collections.frequency(differences.values(), difference);
        return !isHealed && others >= 2 && others > agreeing.size() + 1;
    }

    /**
     * Records that the local replica was repaired, and returns the peers to notify. A second divergence is left to the
     * operator.
     */
    List<Origin> healed() {
        List<Origin> toNotify = List.copyOf(differences.keySet());
        isHealed = true;
        differences.clear();
        agreeing.clear();
        return toNotify;
    }
}
