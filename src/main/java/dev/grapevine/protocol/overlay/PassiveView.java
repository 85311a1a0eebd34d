package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * HyParView's passive view (DSN 2007, section 4.1): a bounded, unordered set of unlinked candidates to replace
 * neighbours. It never contains the local member or a neighbour.
 */
final class PassiveView {

    private final Origin self;
    private final ActiveView active;
    private final int capacity;
    private final RandomGenerator random;
    private final List<Origin> members = new ArrayList<>();

    PassiveView(Origin self, ActiveView active, int capacity, RandomGenerator random) {
        this.self = self;
        this.active = active;
        this.capacity = capacity;
        this.random = random;
    }

    /** Adds a member, evicting a random one if the view is full. */
    void add(Origin member) {
        if (member.equals(self) || active.holds(member) || members.contains(member)) {
            return;
        }
        if (members.size() >= capacity) {
            members.remove(random.nextInt(members.size()));
        }
        members.add(member);
    }

    void remove(Origin member) {
        members.remove(member);
    }

    boolean isFull() {
        return members.size() >= capacity;
    }

    void clear() {
        members.clear();
    }

    /** Returns an unordered copy of the members. */
    Collection<Origin> all() {
        return List.copyOf(members);
    }

    /** Returns a uniformly random member that matches, or null if none does. */
    @Nullable Origin random(Predicate<Origin> wanted) {
        return RandomSelection.one(members, wanted, random);
    }
}
