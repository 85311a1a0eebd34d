package dev.grapevine.protocol.stores.replica;

import dev.grapevine.membership.Origin;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The members from which majorities are drawn.
 *
 * @param members the runs that hold a voter slot, whether or not they are present and able to vote
 * @param size the number of slots. Some are vacant if, for example, fewer members run than are expected
 */
public record VoterSet(Set<Origin> members, int size) {

    /** Creates a set with at least {@code size} slots. */
    public VoterSet {
        members = Collections.unmodifiableSet(new HashSet<>(members));
        size = Math.max(size, members.size());
    }

    /** Returns the smallest number that is more than half of {@code size}. */
    public static int majorityOf(int size) {
        return size / 2 + 1;
    }

    public int majority() {
        return majorityOf(size);
    }

    public boolean isMajority(int voters) {
        return voters >= majority();
    }

    /** Returns whether so many voters include a member of every majority, like two of three or two of four. */
    public boolean intersectsEveryMajority(int voters) {
        return !isMajority(size - voters);
    }

    public boolean contains(Origin member) {
        return members.contains(member);
    }

    /** Returns the set without some members and without vacant slots, but with at least {@code minSize} slots. */
    public VoterSet without(Predicate<Origin> isRemoved, int minSize) {
        return new VoterSet(members.stream().filter(isRemoved.negate()).collect(Collectors.toSet()), minSize);
    }
}
