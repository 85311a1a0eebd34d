package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Selects the next probe target (SWIM, section 4.3): round robin over a list that is reshuffled after each round, so
 * every failure is detected within 2n - 1 periods. A new member is inserted at a random position.
 */
final class ProbeRing {

    private final RandomGenerator random;
    private final List<Origin> ring = new ArrayList<>();

    /** Removed members that are still in the list and are skipped. Eager removal is slow when many go together. */
    private final TreeSet<Origin> gone = new TreeSet<>();

    private int next;

    ProbeRing(RandomGenerator random) {
        this.random = random;
    }

    void add(Origin member) {
        if (gone.remove(member)) {
            return; // it is still in the list
        }
        int index = random.nextInt(ring.size() + 1);
        ring.add(index, member);
        if (index < next) {
            next++;
        }
    }

    /** Removes a member that was added. */
    void remove(Origin member) {
        gone.add(member);
        if (2 * gone.size() > ring.size()) {
            next -= (int) ring.subList(0, next).stream().filter(gone::contains).count();
            sweep(); // a ring may be updated for a long time without next() being called
        }
    }

    /** Returns the length of the list, including removed members. */
    int places() {
        return ring.size();
    }

    private void sweep() {
        ring.removeAll(gone);
        gone.clear();
    }

    @Nullable Origin next() {
        while (ring.size() > gone.size()) {
            if (next >= ring.size()) {
                sweep();
                shuffle();
                next = 0;
            }
            Origin member = ring.get(next++);
            if (!gone.contains(member)) {
                return member;
            }
        }
        return null;
    }

    private void shuffle() {
        for (int i = ring.size() - 1; i > 0; i--) {
            Collections.swap(ring, i, random.nextInt(i + 1));
        }
    }
}
