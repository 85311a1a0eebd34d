package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.swarm.Audit.Waiver;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Derives from the injected faults who must have a vote, and when the manual's exceptions to majorities apply. */
@NullMarked
final class VoterModel {

    /** The time between two samples. */
    static final long SAMPLE = 250;

    private final Plan plan;
    private final Timeline timeline;
    private final SlotModel slots;

    /** The instances that have had time to sync with a majority, and since when. */
    private final Map<Instance, Long> voters = new HashMap<>();

    /** When each instance may last have known of fewer than three voters, or have seen the absent ones end. */
    private final Map<Instance, Long> lenientAt = new HashMap<>();

    /** For what is confirmed from memory: locks, sessions and writes under the read lease. */
    final Exceptions inMemory = new Exceptions(this::hasClusterState);

    /** For the calls that are confirmed on disk, to which a power cut or a full disk is no exception. */
    final Exceptions onDisk = new Exceptions(this::hasConfirmedCalls);

    private long sampledAt;
    private long allVotedAt;
    private long spareLostAt = -Instance.NEVER;
    private boolean mayNeedOperator;

    VoterModel(Plan plan, Timeline timeline, SeedModel seeds) {
        this.plan = plan;
        this.timeline = timeline;
        slots = new SlotModel(timeline, seeds);
    }

    /** Call it several times a second, and when an instance starts. */
    void sample() {
        long now = timeline.now();
        List<Instance> present = timeline.present();
        for (Instance instance : timeline.servingSince(now - Timeline.TRANSFER)) {
            if (!voters.containsKey(instance) && hasSynced(instance, present)) {
                // Without a majority to admit them, the members must also be as many as the slots.
                mayNeedOperator |= plan.isSelfSizing() && !isAdmitted(instance) && present.size() < size(now);
                voters.put(instance, now);
            }
        }
        if (plan.isSelfSizing()) {
            slots.sample(this);
            present.stream()
                    .filter(voter -> votes(voter) && slots.mayBeRetired(voter, this))
                    .toList()
                    .forEach(voters::remove);
        }
        if (present.size() >= plan.members() && voters.keySet().containsAll(present)) {
            allVotedAt = now;
        }
        inMemory.sample(present);
        onDisk.sample(present);
        if (plan.isSelfSizing()) {
            sampleLeniency();
        } else {
            sampleSpare(present);
        }
    }

    /** Only the spare host does not return, so only its vote can stay lost. */
    private void sampleSpare(List<Instance> present) {
        long now = timeline.now();
        boolean lacksMajority = 2 * healthyVoters(now) <= plan.members() + 1;
        for (Instance spare : timeline.instances) {
            if (spare.host == plan.members() && spare.leftAt <= now && spare.exitedAt >= now - Timeline.TRANSFER) {
                spareLostAt = lacksMajority || !timeline.isHealthy(spare, spare.leftAt) ? now : spareLostAt;
            }
        }
        mayNeedOperator |= spareLostAt + Timeline.RECOVERY >= allVotedAt
                && 2 * present.stream().filter(voters::containsKey).count() <= plan.members() + 1;
    }

    /** An instance that is cut off keeps the voter set that it knew. */
    private void sampleLeniency() {
        List<Instance> running = slots.holders(Instance::isRunning);
        List<Instance> staying = running.stream().filter(this::stays).toList();
        for (Instance instance : running) {
            boolean isInformed = staying.stream().anyMatch(voter -> timeline.hasRoute(instance, voter));
            boolean wasLenient = lenientAt.getOrDefault(instance, Instance.NEVER) >= sampledAt;
            if ((isInformed ? staying.size() < 3 || (wasLenient && !votes(instance)) : wasLenient)
                    || running.stream().anyMatch(other -> timeline.refuses(instance, other))) {
                lenientAt.put(instance, timeline.now());
            }
        }
        sampledAt = timeline.now();
    }

    boolean votes(Instance instance) {
        return voters.containsKey(instance);
    }

    boolean stays(Instance instance) {
        return votes(instance) && instance.leftAt > timeline.now();
    }

    /** Returns whether the sessions of an instance may have done without a majority since a time. */
    boolean mayBeLenientSince(Instance instance, long from) {
        return plan.isSelfSizing()
                ? lenientAt.getOrDefault(instance, Instance.NEVER) >= from - SAMPLE
                : plan.members() < 3;
    }

    /** Returns the most voters that there can have been since a time. */
    long size(long from) {
        return plan.isSelfSizing() ? slots.size(from) : timeline.size(from);
    }

    /** A new member syncs with a majority of the voters, or else with as many members as the cluster had. */
    private boolean hasSynced(Instance instance, List<Instance> present) {
        return peers(instance).size() >= Math.max(present.size(), plan.members()) || isAdmitted(instance);
    }

    private boolean isAdmitted(Instance instance) {
        return 2 * peers(instance).stream().filter(this::votes).count() > size(timeline.now());
    }

    private List<Instance> peers(Instance instance) {
        long since = timeline.now() - Timeline.TRANSFER;
        return timeline.servingSince(since).stream()
                .filter(peer -> timeline.wereConnected(instance, peer, since, timeline.now()))
                .toList();
    }

    private boolean hasClusterState(Instance instance) {
        return voters.containsKey(instance)
                || timeline.predecessor(instance)
                        .filter(predecessor -> predecessor.hasCompleteDisk && hasClusterState(predecessor))
                        .isPresent();
    }

    private boolean hasConfirmedCalls(Instance instance) {
        return hasClusterState(instance)
                || timeline.predecessor(instance)
                        .filter(this::storedConfirmedCalls)
                        .isPresent();
    }

    /** A member stores what it confirms, but the state of its initial sync only in the background. */
    private boolean storedConfirmedCalls(Instance ended) {
        boolean hasStoredSync = votes(ended) && (ended.startedAt == 0 || ended.storedUntil >= ended.readyAt);
        return ended.storedUntil >= 0
                && (hasStoredSync
                        || timeline.predecessor(ended)
                                .filter(this::storedConfirmedCalls)
                                .isPresent());
    }

    long healthyVoters(long since) {
        return timeline.servingSince(since).stream()
                .filter(instance -> voters.getOrDefault(instance, Instance.NEVER) <= since)
                .filter(instance -> timeline.isHealthy(instance, since))
                .count();
    }

    Waiver unlessMinoritySince(long from) {
        return unless("too few voters", () -> 2 * healthyVoters(from) <= size(from) || mayNeedOperator);
    }

    Waiver unlessOperatorIsNeeded() {
        return unless(
                "an operator had to retire lost voters",
                () -> mayNeedOperator
                        || (plan.isSelfSizing() && 2 * healthyVoters(timeline.now()) <= size(timeline.now())));
    }

    /** Records that the cluster has a majority again, with or without the operator's help. */
    void majorityRestored(boolean byRetirement) {
        mayNeedOperator = false;
        slots.retireEnded();
        spareLostAt = -Instance.NEVER;
        if (byRetirement) {
            inMemory.refound("an operator retired voters");
            onDisk.refound("an operator retired voters");
        }
    }

    /** When the manual's exceptions to majorities may have applied to a kind of state. */
    final class Exceptions {

        private final Predicate<Instance> hasState;
        private long refoundedAt = -Instance.NEVER;
        private String exception = "";
        private long allLostAt = -Instance.NEVER;

        private Exceptions(Predicate<Instance> hasState) {
            this.hasState = hasState;
        }

        private void sample(List<Instance> present) {
            long now = timeline.now();
            List<Instance> keepers = present.stream().filter(hasState).toList();
            List<Instance> newcomers =
                    present.stream().filter(hasState.negate()).toList();
            boolean hasNewcomer = newcomers.stream().anyMatch(instance -> instance.startedAt > 0);
            if (hasNewcomer && keepers.isEmpty()) {
                allLostAt = now;
            }
            boolean hasLostVoter = timeline.hasLostMemberSince(allVotedAt) || !timeline.isConnectedSince(now);
            if (plan.isSelfSizing()) {
                sampleSelfSizing(keepers, newcomers);
            } else if (hasNewcomer && (keepers.isEmpty() || (hasLostVoter && 2 * keepers.size() <= plan.members()))) {
                refound("a majority started without the others");
            }
        }

        private void sampleSelfSizing(List<Instance> keepers, List<Instance> newcomers) {
            List<Instance> dead = slots.holders(
                    holder -> !holder.isRunning() && keepers.stream().noneMatch(keeper -> keeper.host == holder.host));
            // Voters that can return with their directories are awaited, unless new members replace them.
            boolean mayGoOn = !newcomers.isEmpty() || !plan.has(Feature.STORAGE);
            if (slots.mayResetHalves(VoterModel.this)) {
                refound("a firewall reset the connections between equal halves");
            } else if (mayGoOn
                    && dead.stream().mapToInt(holder -> holder.host).distinct().count() > keepers.size()) {
                refound("the only holders of the latest values may have died");
            } else if (newcomers.stream().anyMatch(newcomer -> slots.mayFoundBesideOthers(newcomer, VoterModel.this))) {
                refound("the seeds of a new instance did not show the running voters");
            }
        }

        private void refound(String reason) {
            refoundedAt = timeline.now() + SAMPLE; // the cause may last until the next sample
            exception = reason;
        }

        boolean mayBeRefoundedSince(long from) {
            return refoundedAt >= from;
        }

        Waiver unlessRefoundedSince(long from) {
            return unless(
                    mayBeRefoundedSince(from) ? exception : "an exception to majorities",
                    () -> mayBeRefoundedSince(from));
        }

        boolean mayHaveLostAllSince(long from) {
            return allLostAt >= from;
        }
    }
}
