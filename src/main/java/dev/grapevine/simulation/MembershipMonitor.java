package dev.grapevine.simulation;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Passes the membership changes that members observe to the membership checkers. */
final class MembershipMonitor {

    private final TreeMap<Address, SimulatedMember> byAddress = new TreeMap<>();
    private final SimulationScheduler scheduler;
    private final Violations violations;
    private final RemovalChecker removals;
    private final MemberResurrectionChecker resurrections;
    private BiConsumer<SimulatedMember, SimulatedMember> removed = (observer, subject) -> {};
    private long removedAlive;

    MembershipMonitor(SimulationScheduler scheduler, FaultLog log, Violations violations) {
        this.scheduler = scheduler;
        this.violations = violations;
        this.removals = new RemovalChecker(log, RemovalChecker.DEFAULT_GRACE, violations);
        this.resurrections = new MemberResurrectionChecker(MemberResurrectionChecker.DEFAULT_TRAVEL, violations);
    }

    void add(SimulatedMember member) {
        byAddress.put(member.host().address(), member);
    }

    /** Sets the listener that is called when one member removes another from its view. */
    void onRemoval(BiConsumer<SimulatedMember, SimulatedMember> listener) {
        removed = listener;
    }

    /** Returns how often a running member was declared dead. */
    long removedAlive() {
        return removedAlive;
    }

    void ended(Origin life) {
        resurrections.ended(scheduler.nanos(), life);
    }

    /** Discards the observations of an epoch that has ended. */
    void forget(String observer) {
        resurrections.forget(observer);
    }

    void changed(SimulatedMember observer, Member member, MemberStatus status) {
        SimulatedMember subject = byAddress.get(member.address());
        if (subject == null) {
            violations.accept(observer.life() + " sees " + member + ", which never existed");
            return;
        }
        resurrections.status(scheduler.nanos(), observer.life(), member.origin(), status);
        if (subject.isRunning() && subject.origin().equals(member.origin())) {
            if (!status.isPresent()) {
                removed.accept(observer, subject);
            }
            removals.status(scheduler.nanos(), observer.index(), subject.index(), status);
            if (status == MemberStatus.DEAD) {
                removedAlive++;
            }
        }
    }

    /** Describes the first member whose view differs from the set of running members, or returns null. */
    static <M extends SimulatedMember> @Nullable String difference(
            List<M> members, Function<M, SortedSet<Origin>> view) {
        SortedSet<Origin> expected = new TreeSet<>();
        for (M member : members) {
            if (member.isRunning()) {
                expected.add(member.origin());
            }
        }
        for (M member : members) {
            if (member.isRunning() && !view.apply(member).equals(expected)) {
                return "membership: " + member.life() + " sees " + view.apply(member) + " instead of " + expected;
            }
        }
        return null;
    }
}
