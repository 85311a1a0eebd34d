package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulationRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** Checks readiness, views, events and metadata, and that a healed cluster has a majority. */
final class MembershipWorkload extends Workload {

    /** The manual's longest time for a removal, when few instances can confirm it. */
    private static final long SLOWEST_REMOVAL = 30_000;

    /** The members whose latest event on each instance was a suspicion. */
    private final Map<Instance, Set<Instance>> suspects = new HashMap<>();

    private int revision;

    MembershipWorkload(SwarmRun run) {
        super(run, Column.MESSAGES);
    }

    @Override
    void start(Instance instance) {
        Map<Instance, Long> removedAt = new HashMap<>();
        instance.node
                .membership()
                .subscribe(
                        event -> timeline.instances.stream()
                                .filter(other -> other != instance
                                        && event.member().origin().equals(other.origin))
                                .forEach(other -> check(instance, other, event.type(), removedAt)),
                        run::fail);
        call(
                instance,
                "ready",
                8_000,
                instance.node.ready(),
                unless(
                        "it waits for the members with the stored state",
                        () -> plan.has(Feature.STORAGE)
                                && plan.has(Feature.EXPECTED_MEMBERS)
                                && hasNewDirectory(instance)
                                && timeline.present().stream()
                                                .filter(other -> other.startedAt <= instance.startedAt)
                                                .filter(other -> timeline.isHealthy(other, instance.startedAt))
                                                .count()
                                        < plan.members()));
    }

    /** A directory stays new until an instance has become ready in it. */
    private boolean hasNewDirectory(Instance instance) {
        return timeline.predecessor(instance)
                .map(last -> last.storedUntil < 0 || (last.readyAt > last.leftAt && hasNewDirectory(last)))
                .orElse(true);
    }

    private void check(Instance observer, Instance other, MembershipEvent.Type type, Map<Instance, Long> removedAt) {
        Supplier<String> detail = () -> observer + " saw " + type + " of " + other + " at " + now();
        if (type == MembershipEvent.Type.SUSPECTED) {
            suspects(observer).add(other);
        } else if (type != MembershipEvent.Type.UPDATED) {
            suspects(observer).remove(other);
        }
        boolean isRemoval = type == MembershipEvent.Type.DIED || type == MembershipEvent.Type.LEFT;
        boolean wereServing = other.readyAt < other.leftAt && observer.served(other.leftAt - Timeline.TRANSFER, now());
        if (isRemoval && wereServing && !other.wasKilled && other.leftAt <= now()) {
            audit.check(
                    "a graceful stop is no death",
                    type == MembershipEvent.Type.LEFT,
                    detail,
                    unless(
                            "a fault hid the leave",
                            () -> !timeline.wereConnected(observer, other, other.leftAt, now())),
                    unless(
                            "the observer or a successor joined during the leave in partial-view mode",
                            () -> run.hasPartialViews()
                                    && timeline.present().stream()
                                            .filter(joiner -> joiner == observer || joiner.host == other.host)
                                            .anyMatch(joiner -> joiner.readyAt > other.leftAt - PROMPT)));
        }
        if (isRemoval) {
            removedAt.put(other, now());
        } else if (removedAt.containsKey(other)) {
            long removed = removedAt.remove(other);
            audit.check(
                    "a member that has exited does not return",
                    removed < other.exitedAt,
                    detail,
                    unless(
                            "it had refuted a suspicion out of reach",
                            () -> !timeline.wereConnected(observer, other, other.exitedAt, other.exitedAt)));
        }
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        compareView(instance);
        if (random.nextInt(20) == 0 && instance.leftAt > now()) {
            int updated = ++revision;
            instance.node
                    .updateMetadata(Map.of("revision", Integer.toString(updated)))
                    .subscribe(null, stopped -> {});
            expectEverywhere(
                    "metadata arrives promptly",
                    instance,
                    "revision " + updated + " of " + instance,
                    reader -> instance.leftAt <= now() || revision(reader, instance) >= updated);
        }
    }

    private Set<Instance> suspects(Instance observer) {
        return suspects.computeIfAbsent(observer, first -> new HashSet<>());
    }

    private static int revision(Instance reader, Instance subject) {
        return reader.node.members().stream()
                .filter(member -> member.origin().equals(subject.origin))
                .mapToInt(member -> Integer.parseInt(member.metadata().getOrDefault("revision", "0")))
                .sum();
    }

    @Override
    void verify() {
        List<Instance> serving = timeline.servingSince(now());
        for (Instance instance : serving) {
            compareView(instance);
            audit.check(
                    "each suspicion ends with an event",
                    suspects(instance).stream().noneMatch(Instance::isRunning),
                    () -> instance + " suspects "
                            + serving.stream()
                                    .filter(suspects(instance)::contains)
                                    .toList());
            audit.check(
                    "all know the latest metadata",
                    serving.stream().allMatch(reader -> revision(reader, instance) == revision(instance, instance)),
                    instance::toString);
            verifyMajority(instance);
        }
    }

    /** Where the manual calls for an operator, the later checks show that its remedy works. */
    private void verifyMajority(Instance instance) {
        Mono<Void> read = instance.node.flag("probe").caughtUp(Replicas.majority(), Duration.ofMillis(PROMPT));
        boolean hasMajority = run.cluster.await(read.thenReturn(true).onErrorReturn(false), Duration.ofMinutes(1));
        audit.check(
                "a healed cluster has a majority",
                hasMajority,
                instance::toString,
                run.voters.unlessOperatorIsNeeded());
        if (!hasMajority) {
            run.cluster.await(instance.node.retireAbsentMembers(), Duration.ofMinutes(1));
            run.cluster.advance(Duration.ofMillis(Timeline.RECOVERY));
        }
        run.voters.majorityRestored(!hasMajority);
    }

    private void compareView(Instance instance) {
        long since = now() - Timeline.TRANSFER;
        if (!instance.served(since, now())) {
            return;
        }
        for (Instance other : timeline.instances) {
            Supplier<String> detail = () -> instance + " is wrong about " + other + " at " + now();
            if (other.served(since, now())) {
                audit.check(
                        "a view has every serving member",
                        instance.lists(other),
                        detail,
                        unless(
                                "a fault separated them for long",
                                () -> timeline.mayHaveRemoved(instance, other, since)));
            } else if (other.exitedAt < since && other.exitedAt > now() - 2 * SLOWEST_REMOVAL) {
                audit.check(
                        "an exit is detected",
                        !instance.lists(other),
                        detail,
                        unless("a fault hid it for less than a removal takes", () -> mayBeUndetected(instance, other)));
            }
        }
    }

    /** A member that was hidden at its exit must be found by probes, and so must one that a stale peer reports. */
    private boolean mayBeUndetected(Instance observer, Instance exited) {
        boolean hadWitnesses = timeline.hasHealthyMajority(exited.exitedAt);
        long removal = hadWitnesses ? timeline.cost(Column.REMOVAL, exited.exitedAt) : SLOWEST_REMOVAL;
        boolean wasHidden =
                !timeline.wereConnected(observer, exited, exited.leftAt, exited.exitedAt + Timeline.TRANSFER);
        return !timeline.isHealthy(observer, now() - removal)
                || ((wasHidden || (exited.wasKilled && !hadWitnesses))
                        && Math.max(exited.exitedAt, observer.readyAt) + removal > now());
    }
}
