package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Checks readiness and views, and follows the conditions under which majorities are promised. */
final class MembershipWorkload extends Workload {

    /** The instances that have had time to sync with the whole cluster, and so to vote. */
    private final Set<Instance> settled = new HashSet<>();

    private boolean mayBeRefounded;
    private boolean mayNeedOperator;
    private long mostPresent;

    MembershipWorkload(SwarmRun run) {
        super(run, Column.REMOVAL);
        Flux.interval(Duration.ofMillis(250), run.cluster.scheduler()).subscribe(tick -> sample(), run::fail);
    }

    private void sample() {
        List<Instance> present = timeline.instances.stream()
                .filter(instance -> instance.leftAt > now())
                .toList();
        for (Instance one : present) {
            for (Instance other : present) {
                if (one != other && !one.lists(other) && !haveCommonSeed(one, other, present)) {
                    timeline.addStrangers(one, other);
                }
            }
        }
        boolean isConnected = timeline.isConnectedSince(now());
        if (isConnected) {
            settled.addAll(timeline.servingSince(now()));
        }
        long empty =
                present.stream().filter(instance -> !settled.contains(instance)).count();
        mostPresent = Math.max(mostPresent, present.size());
        mayNeedOperator |= (plan.has(Feature.STORAGE) || mostPresent > plan.members())
                && (!isConnected
                        || (timeline.had(Fault.Kind.KILL, now()) && 2 * (present.size() - empty) <= mostPresent))
                && present.size() < timeline.instances.size();
        mayBeRefounded |= present.stream().anyMatch(instance -> instance.startedAt > 0)
                && (empty == present.size() || (!isConnected && empty > plan.members() / 2));
    }

    private boolean haveCommonSeed(Instance one, Instance other, List<Instance> present) {
        return present.stream()
                .anyMatch(seed -> seed.host < run.seedMembers()
                        && timeline.hasRoute(one, seed)
                        && timeline.hasRoute(other, seed));
    }

    Waiver unlessRefounded() {
        return unless("a majority started without the others", () -> mayBeRefounded);
    }

    /** After a kill or a separation, a majority is promised only once the cluster has regained its size. */
    Waiver unlessMinority(Instance caller) {
        long began = now();
        return unless("too few voters", () -> {
            boolean hasLostVoter = timeline.had(Fault.Kind.KILL, 0) || !timeline.isConnectedSince(0);
            int needed =
                    hasLostVoter || mayBeRefounded || caller.leftAt <= now() ? plan.members() : plan.members() / 2 + 1;
            int serving = timeline.servingSince(began).size();
            return plan.has(Feature.EXPECTED_MEMBERS) ? serving < needed || mayNeedOperator : serving == 0;
        });
    }

    @Override
    void start(Instance instance) {
        sample();
        // The founders wait for up to readyTimeout for a peer that vanished before it listed its stores.
        boolean isFounding = timeline.servingSince(now()).isEmpty();
        Waiver awaitsState = unless(
                "it waits for the members with the stored state",
                () -> plan.has(Feature.STORAGE)
                        && plan.has(Feature.EXPECTED_MEMBERS)
                        && timeline.instances.stream()
                                        .filter(other -> other.startedAt <= instance.startedAt && other.leftAt > now())
                                        .count()
                                < plan.members());
        call(
                instance,
                "ready",
                8_000,
                instance.node.ready(),
                awaitsState,
                unless("it or another starting member has left", () -> timeline.instances.stream()
                        .anyMatch(other -> other.leftAt <= now()
                                && other.exitedAt >= instance.startedAt - (isFounding ? 120_000 : 0)
                                && other.readyAt > other.leftAt)));
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        compareView(instance);
    }

    @Override
    void verify() {
        timeline.servingSince(now()).forEach(this::compareView);
        if (plan.has(Feature.EXPECTED_MEMBERS)) {
            timeline.servingSince(now()).forEach(this::verifyMajority);
        }
        mayNeedOperator = false;
    }

    /** Where the manual calls for an operator, the later checks show that its remedy works. */
    private void verifyMajority(Instance instance) {
        Mono<Void> read = instance.node.flag("probe").caughtUp(Replicas.majority(), Duration.ofMillis(PROMPT));
        boolean hasMajority = run.cluster.await(read.thenReturn(true).onErrorReturn(false), Duration.ofMinutes(1));
        audit.check(
                "a healed cluster has a majority",
                hasMajority,
                instance::toString,
                unless("an operator had to retire lost voters", () -> mayNeedOperator));
        if (!hasMajority) {
            run.cluster.await(instance.node.retireAbsentMembers(), Duration.ofMinutes(1));
            mayNeedOperator = false;
            mayBeRefounded = true;
            run.cluster.advance(Duration.ofMillis(Timeline.RECOVERY));
        }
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
                        timeline.unlessSeparatedSince(since));
            } else if (other.exitedAt < since) {
                audit.check(
                        "an exit is detected", !instance.lists(other), detail, timeline.unlessSeparatedSince(since));
            }
        }
    }
}
