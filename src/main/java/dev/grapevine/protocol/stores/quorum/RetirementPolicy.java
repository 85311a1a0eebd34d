package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.stores.replica.VoterSet;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Decides whether the present voters may continue without the absent ones. */
@NullMarked
final class RetirementPolicy {

    private final Census census;
    private final WriterRegistry writers;
    private final ExitDetector exits;

    RetirementPolicy(Census census, WriterRegistry writers, ExitDetector exits) {
        this.census = census;
        this.writers = writers;
        this.exits = exits;
    }

    /**
     * Returns whether some voters may change the voter set. Half of them have every confirmed write, and may do so if the
     * other half cannot: because it lacks the oldest voter, or has ended.
     */
    boolean mayChangeVoters(VoterSet voters, Predicate<Origin> agrees) {
        List<Origin> others = voters.members().stream().filter(agrees.negate()).toList();
        int agreeing = voters.members().size() - others.size();
        if (voters.isMajority(agreeing)) {
            return true;
        }
        // A member that has restarted since may remember a voter set that the others have long changed.
        return census.isSelfSizing()
                && voters.intersectsEveryMajority(agreeing)
                && others.stream().allMatch(census::sawFail)
                && (agrees.test(Collections.min(voters.members(), Census.OLDEST_FIRST))
                        || others.stream().allMatch(exits::hasEnded));
    }

    /** Returns whether the present voters may retire the absent ones by the ordinary steps. */
    boolean mayPresentChangeVoters() {
        return mayChangeVoters(census.voters(), this::isAvailable);
    }

    /**
     * Returns whether the survivors may retire the absent voters without a majority. A firewall can also close ports, so a
     * minority needs the seeds as a second witness. It also waits for voters that can return with their directories.
     *
     * @param awaitsVote whether this member has a slot but no vote, so that its half cannot take the ordinary steps
     */
    boolean mayTakeOver(boolean awaitsVote) {
        if (!census.isMajorityUsed() || !census.isHalfAbsent() || !haveAbsentVotersEnded()) {
            return false;
        }
        List<CensusEntry> absent = census.absentVoterEntries();
        long unsucceeded = absent.stream()
                .filter(entry -> !exits.isSucceeded(entry.member()))
                .count();
        boolean areGone = unsucceeded <= census.listedVoters() - absent.size()
                || absent.stream().allMatch(entry -> exits.isDelisted(entry.member()));
        boolean mayReturn = !exits.isExact()
                && absent.stream().anyMatch(entry -> entry.storage().directory() != 0);
        return (awaitsVote && !census.mayAbsentBeMajority()) || (areGone && !mayReturn);
    }

    /** Returns whether a lenient call needs no majority: one of two voters must do, and so must a sole survivor. */
    boolean isMajorityWaived() {
        return census.voters().size() < 3 || (lacksVoters() && haveAbsentVotersEnded());
    }

    /** Returns whether the present members hold too few slots for a majority. */
    boolean lacksVoters() {
        VoterSet voters = census.settledVoters();
        return !voters.isMajority(
                (int) voters.members().stream().filter(this::isAvailable).count());
    }

    /** A voter that has restarted with an incomplete directory keeps its slot, but may need the absent ones to vote again. */
    private boolean isAvailable(Origin voter) {
        return writers.isRunning(voter.id())
                && (census.absentVoters() == 0 || !census.is(voter, CensusEntry::isRecoveringDirectory));
    }

    /** With a configured size, that is no reason to continue. */
    private boolean haveAbsentVotersEnded() {
        List<CensusEntry> absent = census.absentVoterEntries();
        return census.isSelfSizing()
                && !absent.isEmpty()
                && absent.stream().allMatch(entry -> exits.hasEnded(entry.member()));
    }
}
