package dev.grapevine.protocol;

import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.Time;

/**
 * Runs the cores that have work: at the end of a step those that its input touched, and at a tick those that are due.
 *
 * <p>All cores depend on the membership. A change of a peer therefore touches all of them, and a tick that the
 * membership needs is a <em>full round</em>, which runs all of them. There is at least one full round per second, for
 * periodic work without a deadline. An idle node does that work when it wakes for its probe. An overloaded node
 * leaves more time between full rounds.
 */
final class CoreScheduler {
    private static final long MAX_ROUND_NANOS = 1_000_000_000;

    final CoreGroup membership = new CoreGroup("membership", this::untilRound);
    final CoreGroup stores = new CoreGroup("stores", this::untilStores);
    final CoreGroup topics;
    final CoreGroup calls;

    private final Cores cores;
    private final Effects out;
    private final long tickNanos;

    private long lastRound;

    /** While a node joins or leaves, any core may wait for any other. */
    private boolean areCoupled = true;

    CoreScheduler(Cores cores, long tickNanos, Time start) {
        this.cores = cores;
        this.out = cores.out;
        this.tickNanos = tickNanos;
        this.lastRound = start.nanos();
        this.topics = new CoreGroup("topics", now -> cores.topics.untilTick(now));
        this.calls = new CoreGroup("calls", now -> cores.calls.untilTick());
    }

    void touchAll() {
        membership.touch();
        topics.touch();
        stores.touch();
        calls.touch();
    }

    /** Lets the touched cores act on what the input has changed. */
    void endStep(Input input, Time now) {
        if (areCoupled) {
            touchAll();
        }
        if (membership.isTouched()) {
            cores.overlay.settle(now, out);
        }
        if (stores.isTouched() && !(input instanceof Input.Received)) {
            demandLinks(now); // each answer of a large quorum would otherwise visit all links
        }
        if (calls.isTouched()) {
            cores.calls.settle();
        }
        if (topics.isTouched()) {
            cores.topics.partial(cores.overlay.isPartial(), now, out);
            cores.peerCoordinator.notifyNeighbours(now);
            cores.topics.flow().settle(cores.overlay::isSeeking, now, out);
        }
        if (membership.isTouched()) {
            settleMembership(input, now);
        }
        cores.stores.registry().journal().flush(out);
        membership.endStep();
        topics.endStep();
        stores.endStep();
        calls.endStep();
    }

    private void demandLinks(Time now) {
        int links = cores.stores.linkDemand().take();
        if (links > 0 && cores.overlay.isPartial()) {
            membership.touch();
        }
        if (membership.isTouched()) {
            cores.overlay.demand(links, now, out);
        }
    }

    private void settleMembership(Input input, Time now) {
        cores.departure.advance(input, now, out);
        cores.joins.settle();
        cores.health.clocks(cores.clocks.ahead(), cores.clocks.behind());
        cores.health.settle(
                cores.swim.healthScore(), Math.max(0, cores.peers.present().size() - 1), now, out);
        cores.swim.watchNeighbours(cores.overlay.isPartial());
        areCoupled = cores.readiness.isInInitialSync()
                || !cores.lifecycle.hasReached(Phase.JOINED)
                || cores.lifecycle.hasReached(Phase.LEAVING);
    }

    /** See {@link NodeCore#planTick}. */
    long planTick(Time now) {
        long due = Math.min(
                Math.min(untilFullRound(now), cores.links.untilTick()),
                Math.min(topics.untilTick(now), Math.min(stores.untilTick(now), calls.untilTick(now))));
        long wait = Math.max(tickNanos, due);
        cores.swim.resting(now, wait - tickNanos);
        cores.overload.planned(wait, now.nanos());
        return wait;
    }

    /** Inputs of any group change the indexes, so they keep their own deadline. */
    private long untilFullRound(Time now) {
        return Math.min(membership.untilTick(now), cores.indexes.untilTick(cores.overlay.isPartial(), now));
    }

    private long untilRound(Time now) {
        long due = cores.readiness.isInInitialSync() || cores.departure.isInProgress()
                ? 0
                : Math.min(
                        Math.min(cores.swim.untilTick(now), cores.overlay.untilTick(now)),
                        Math.min(cores.relays.untilTick(now), cores.joins.untilTick(now.nanos())));
        long sinceRound = now.nanos() - lastRound;
        return Math.min(Math.max(due, cores.overload.level() * tickNanos - sinceRound), MAX_ROUND_NANOS - sinceRound);
    }

    private long untilStores(Time now) {
        return Math.min(cores.storeCoordinator.untilTick(now), cores.spreader.untilTick(now));
    }

    void tick(Time now) {
        cores.overload.ticked(now.nanos());
        boolean isFullRound = areCoupled || untilFullRound(now) <= 0;
        if (isFullRound) {
            lastRound = now.nanos();
            touchAll();
            tickMembership(now);
        } else {
            cores.swim.skipTick(now, cores.fromSwim);
            tickLinks();
        }
        if (isFullRound || topics.untilTick(now) <= 0) {
            topics.touch();
            cores.topics.inbound().reachPublishers(now.nanos(), out);
            cores.topics.tick(now, out);
        }
        if (isFullRound || stores.untilTick(now) <= 0) {
            stores.touch();
            cores.storeCoordinator.tick(now);
            cores.spreader.tick(now, out);
            cores.readiness.tick(now, out);
            cores.quorum.tick(now, out);
        }
        if (isFullRound) {
            maintain(now);
        }
        if (isFullRound || calls.untilTick(now) <= 0) {
            calls.touch();
            cores.calls.tick();
        }
    }

    private void tickMembership(Time now) {
        if (cores.overload.update(cores.peers.present().size() - 1, now.nanos())) {
            cores.swim.setOverload(cores.overload.level());
            cores.links.planAll();
        }
        cores.swim.tick(now, cores.fromSwim);
        tickLinks();
        if (cores.overlay.isPartial()) {
            cores.links.removeUnlinked(cores.relays::hasRoute);
        }
        cores.overlay.tick(now, out);
        cores.health.relayed(
                cores.overlay.isPartial()
                        ? cores.relays.tickOnDemand(cores.overlay.unreached(now), now, out)
                        : cores.relays.tick(now, out));
        cores.joins.tick(now.nanos(), cores.step.shown); // readiness depends on it
    }

    /** Every frame concerns the link monitor, so it belongs to no group and keeps its own deadline. */
    private void tickLinks() {
        cores.links.tick(peer -> cores.swim.ping(peer, out));
    }

    /** Does the periodic work that has no deadline. */
    private void maintain(Time now) {
        cores.topics.rest(cores.swim.isCalm(), now, out);
        cores.tailLoss.check(cores.peers, now.nanos());
        cores.health.diverged(cores.stores.registry().diverged());
        cores.clocks.tick(now);
        cores.tuner.tick(cores.peers.linked().size(), now, out);
        cores.indexes.tick(
                cores.overlay.isPartial(),
                (store, writes) -> cores.storeCoordinator.write(store, writes, now),
                now,
                out);
    }
}
