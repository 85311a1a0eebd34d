package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.SeedReach;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the present members may found a voter set, in a cluster without a configured size. They must not while
 * other voters may run out of their reach.
 */
final class FoundingGuard {

    private static final int MAX_NAMED = 8;

    private final Census census;
    private final WriterRegistry writers;
    private final ExitDetector exits;
    private final Supplier<SeedReach> seeds;

    /** How long the members of a running cluster need to dial a seed that has restarted. */
    private long dialWait;

    private long joinedAt;

    /** When this member, which is outside its seeds, has reached the first one. */
    private @Nullable Long outsiderAt;

    private boolean wasOutsider;
    private long now;
    private boolean isOverridden;

    FoundingGuard(Census census, WriterRegistry writers, ExitDetector exits, Supplier<SeedReach> seeds) {
        this.census = census;
        this.writers = writers;
        this.exits = exits;
        this.seeds = seeds;
    }

    void join(long dialWaitNanos, Time time) {
        dialWait = dialWaitNanos;
        joinedAt = time.nanos();
        now = joinedAt;
    }

    /** Records an operator's word that no other member runs. It holds until this member votes. */
    void override() {
        isOverridden = true;
    }

    void tick(Time time, boolean votes) {
        now = time.nanos();
        isOverridden &= !votes;
    }

    /** Returns whether no seed is silent, so that the members of a restored backup cannot be running elsewhere. */
    boolean isUnopposed() {
        return !census.isSelfSizing() || seeds.get().silent().isEmpty();
    }

    /**
     * Returns why no voter set may be founded, or null.
     *
     * @param hasSettledPeer whether a peer has ended its own search for a cluster, and has not been held back here
     */
    @Nullable String obstacle(boolean hasSettledPeer) {
        if (!census.isSelfSizing() || isOverridden) {
            return null;
        }
        SeedReach reach = seeds.get();
        boolean isFirstSet = census.listedVoters() == 0;
        boolean isOutsider = isFirstSet && reach.isOutsider();
        outsiderAt = isOutsider || wasOutsider ? Long.valueOf(now) : outsiderAt;
        wasOutsider = isOutsider;
        // Silent members that this one has run with are counted instead of their addresses.
        List<Origin> strangers = strangers();
        boolean isCounted = strangers.stream().map(exits::addressOf).toList().containsAll(reach.silent());
        if (!reach.silent().isEmpty() && (census.absentVoters() > 0 || !(reach.isMajority() || isCounted))) {
            return "These seeds do not answer: " + names(reach.silent().stream());
        }
        if (isOutsider) {
            return "This member is not among its seeds, and has reached none of them: "
                    + names(reach.refusing().stream());
        }
        if (strangers.size() >= writers.present()) {
            return "These members do not answer: " + names(strangers.stream().map(exits::nameOf));
        }
        long searchFrom = outsiderAt == null || reach.isListed() ? joinedAt : outsiderAt;
        boolean mayBeDialled = now - searchFrom < dialWait && !(hasSettledPeer && reach.reached() > 0);
        return isFirstSet && mayBeDialled ? "This member is still looking for a running cluster" : null;
    }

    /** Returns the silent members that ran together with the present ones, and are not known to have been voters. */
    List<Origin> strangers() {
        List<Origin> lost = exits.silentMembers().stream()
                .filter(member -> !writers.isRunning(member.id()) && !census.is(member, CensusEntry::isVoter))
                .toList();
        int missing = Math.max(0, writers.recentPeak() - writers.present());
        return lost.subList(Math.max(0, lost.size() - missing), lost.size());
    }

    private static String names(Stream<String> all) {
        return all.limit(MAX_NAMED).map(LogSanitizer::sanitize).collect(Collectors.joining(", "));
    }
}
