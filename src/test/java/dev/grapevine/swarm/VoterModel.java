package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.swarm.Audit.Waiver;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Derives from the injected faults who must have a vote, and when the manual's exceptions to majorities apply. */
@NullMarked
final class VoterModel {

    private final Plan plan;
    private final Timeline timeline;

    /** The instances that have had time to sync with a majority, and since when. */
    private final Map<Instance, Long> voters = new HashMap<>();

    private long allVotedAt;
    private long refoundedAt = -1;
    private long spareLostAt = -Instance.NEVER;
    private boolean mayNeedOperator;

    VoterModel(Plan plan, Timeline timeline) {
        this.plan = plan;
        this.timeline = timeline;
    }

    /** Call it several times a second, and when an instance starts. */
    void sample() {
        long now = timeline.now();
        List<Instance> present = timeline.present();
        for (Instance instance : timeline.servingSince(now - Timeline.TRANSFER)) {
            if (!voters.containsKey(instance) && hasSynced(instance, present)) {
                voters.put(instance, now);
            }
        }
        if (present.size() >= plan.members() && voters.keySet().containsAll(present)) {
            allVotedAt = now;
        }
        long keepers = present.stream().filter(this::hasClusterState).count();
        boolean hasLostVoter = timeline.hasLostMemberSince(allVotedAt) || !timeline.isConnectedSince(now);
        boolean hasNewcomer =
                present.stream().anyMatch(instance -> instance.startedAt > 0 && !hasClusterState(instance));
        boolean mayBeOutvoted = plan.has(Feature.EXPECTED_MEMBERS) && hasLostVoter && 2 * keepers <= plan.members();
        if (hasNewcomer && (keepers == 0 || mayBeOutvoted)) {
            refoundedAt = now;
        }
        // Only the spare host does not return, so only its vote can stay lost.
        boolean lacksMajority = 2 * healthyVoters(now) <= plan.members() + 1;
        for (Instance spare : timeline.instances) {
            if (spare.host == plan.members() && spare.leftAt <= now && spare.exitedAt >= now - Timeline.TRANSFER) {
                spareLostAt = lacksMajority || !timeline.isHealthy(spare, spare.leftAt) ? now : spareLostAt;
            }
        }
        mayNeedOperator |= spareLostAt + Timeline.RECOVERY >= allVotedAt
                && 2 * present.stream().filter(voters::containsKey).count() <= plan.members() + 1;
    }

    /** A new member syncs with a majority of the voters, or else with as many members as the cluster had. */
    private boolean hasSynced(Instance instance, List<Instance> present) {
        long now = timeline.now();
        List<Instance> peers = timeline.servingSince(now - Timeline.TRANSFER).stream()
                .filter(peer -> timeline.wereConnected(instance, peer, now - Timeline.TRANSFER, now))
                .toList();
        return peers.size() >= Math.max(present.size(), plan.members())
                || 2 * peers.stream().filter(voters::containsKey).count() > timeline.size(now);
    }

    private boolean hasClusterState(Instance instance) {
        return voters.containsKey(instance)
                || timeline.predecessor(instance)
                        .filter(predecessor -> predecessor.hasCompleteDisk && hasClusterState(predecessor))
                        .isPresent();
    }

    private long healthyVoters(long since) {
        return timeline.servingSince(since).stream()
                .filter(instance -> voters.getOrDefault(instance, Instance.NEVER) <= since)
                .filter(instance -> timeline.isHealthy(instance, since))
                .count();
    }

    boolean mayBeRefoundedSince(long from) {
        return refoundedAt >= from;
    }

    Waiver unlessRefoundedSince(long from) {
        return unless(
                plan.has(Feature.EXPECTED_MEMBERS)
                        ? "a majority started without the others"
                        : "no member kept the state",
                () -> mayBeRefoundedSince(from));
    }

    /** For a call that begins now. */
    Waiver unlessMinority() {
        return unlessMinoritySince(timeline.now());
    }

    Waiver unlessMinoritySince(long from) {
        return unless(
                "too few voters",
                () -> plan.has(Feature.EXPECTED_MEMBERS)
                        ? 2 * healthyVoters(from) <= timeline.size(from) || mayNeedOperator
                        : timeline.servingSince(from).isEmpty());
    }

    Waiver unlessOperatorIsNeeded() {
        return unless("an operator had to retire lost voters", () -> mayNeedOperator);
    }

    /** Records that the cluster has a majority again, with or without the operator's help. */
    void majorityRestored(boolean byRetirement) {
        mayNeedOperator = false;
        spareLostAt = -Instance.NEVER;
        refoundedAt = byRetirement ? timeline.now() : refoundedAt;
    }
}
