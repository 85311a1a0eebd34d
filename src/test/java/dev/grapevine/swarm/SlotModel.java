package dev.grapevine.swarm;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Derives from the injected faults who may hold a slot in a voter set without a floor, and who may continue without whom.
 * The {@link VoterModel} knows who must hold one.
 */
@NullMarked
final class SlotModel {

    /** The time within which the others retire a voter whose port has closed. */
    private static final long REFUSAL = 2_000;

    private static final Comparator<Instance> OLDEST_FIRST = Comparator.comparing(
            instance -> instance.origin,
            Comparator.nullsLast(Comparator.comparingLong(Origin::epoch).thenComparing(Comparator.naturalOrder())));

    private final Timeline timeline;
    private final SeedModel seeds;

    /** Until when each instance may have held a slot. */
    private final Map<Instance, Long> heldUntil = new LinkedHashMap<>();

    SlotModel(Timeline timeline, SeedModel seeds) {
        this.timeline = timeline;
        this.seeds = seeds;
    }

    /** Adds the new instances, and removes those that have left, or that the voters must have retired or replaced. */
    void sample(VoterModel voters) {
        long now = timeline.now();
        timeline.instances.forEach(instance -> heldUntil.putIfAbsent(instance, Instance.NEVER));
        for (Instance ended : holders(instance -> !instance.isRunning())) {
            if (hasHandedOver(ended, voters) || isRetired(ended, voters) || isReplaced(ended, voters)) {
                heldUntil.put(ended, now);
            }
        }
    }

    void retireEnded() {
        holders(holder -> !holder.isRunning()).forEach(ended -> heldUntil.put(ended, timeline.now()));
    }

    private boolean hasHandedOver(Instance leaver, VoterModel voters) {
        return !leaver.wasKilled
                && voters.healthyVoters(leaver.leftAt) > 0
                && timeline.servingSince(leaver.leftAt).stream()
                        .allMatch(peer -> timeline.wereConnected(leaver, peer, leaver.leftAt, leaver.exitedAt));
    }

    /** Half of the voters suffice if nothing has kept them from seeing the others end. */
    private boolean isRetired(Instance ended, VoterModel voters) {
        long since = timeline.now() - Timeline.RECOVERY;
        if (ended.exitedAt <= since && 2 * voters.healthyVoters(since) > size(since)) {
            return true;
        }
        long calmFrom = ended.exitedAt - Outage.SUSPICION;
        return ended.wasKilled
                && ended.exitedAt + REFUSAL <= timeline.now()
                && timeline.during(calmFrom, timeline.now()).allMatch(outage -> outage.kind() == Fault.Kind.KILL)
                && holders(other -> other.startedAt > calmFrom).isEmpty()
                && 2 * voters.healthyVoters(calmFrom) >= size(ended.exitedAt);
    }

    private boolean isReplaced(Instance ended, VoterModel voters) {
        return !holders(next -> next.host == ended.host && next.isRunning() && voters.votes(next))
                .isEmpty();
    }

    List<Instance> holders(Predicate<Instance> condition) {
        List<Instance> holders = new ArrayList<>();
        heldUntil.forEach((instance, until) -> {
            if (until == Instance.NEVER && condition.test(instance)) {
                holders.add(instance);
            }
        });
        return holders;
    }

    /** Returns the most slots that there can have been since a time. An instance takes that of its predecessor. */
    long size(long from) {
        return heldUntil.entrySet().stream()
                .filter(slot -> slot.getValue() > from)
                .mapToInt(slot -> slot.getKey().host)
                .distinct()
                .count();
    }

    /** Returns whether the members that have lost a voter may be a majority, or a half that may continue. */
    boolean mayBeRetired(Instance voter, VoterModel voters) {
        List<Instance> others =
                holders(other -> other.isRunning() && timeline.mayHaveRemoved(voter, other, timeline.now()));
        if (others.isEmpty()) {
            return false;
        }
        List<Instance> side =
                holders(peer -> peer.leftAt > timeline.now() && voters.votes(peer) && !others.contains(peer));
        if (others.size() != side.size()) {
            return others.size() > side.size();
        }
        Instance oldest = side.stream().min(OLDEST_FIRST).orElseThrow();
        return others.stream()
                .anyMatch(other -> OLDEST_FIRST.compare(other, oldest) < 0 || timeline.refuses(voter, other));
    }

    /** Returns whether a firewall resets the connections between what may be two equal halves. */
    boolean mayResetHalves(VoterModel voters) {
        return holders(Instance::isRunning).stream().anyMatch(one -> {
            List<Instance> others = holders(other -> other.isRunning() && timeline.refuses(one, other));
            List<Instance> side = holders(peer -> peer.isRunning() && !others.contains(peer));
            return !others.isEmpty()
                    && others.stream().filter(voters::stays).count() <= side.size()
                    && side.stream().filter(voters::stays).count() <= others.size();
        });
    }

    /**
     * Returns whether a new instance may found a voter set beside a running one, because its seeds show no sign of that:
     * the members out of its reach are not listed, refuse its dials, or are less than half of the list at a first start.
     */
    boolean mayFoundBesideOthers(Instance newcomer, VoterModel voters) {
        List<Instance> side = holders(peer -> peer.isRunning() && timeline.hasRoute(newcomer, peer));
        List<Instance> others = holders(other -> other.isRunning() && !side.contains(other));
        long keepers = side.stream().filter(voters::stays).count();
        if (others.isEmpty() || 2 * keepers > size(timeline.now())) {
            return false;
        }
        if (newcomer.startedAt == 0) { // the first instances have one list, so only one side can reach most of it
            return others.stream().anyMatch(other -> timeline.refuses(newcomer, other));
        }
        List<Integer> listed = seeds.listed();
        long reached = side.stream().filter(peer -> listed.contains(peer.host)).count();
        boolean isUnopposed =
                others.stream().allMatch(other -> !listed.contains(other.host) || timeline.refuses(newcomer, other));
        return reached > 0 && (isUnopposed || (keepers == 0 && 2 * reached > listed.size()));
    }
}
