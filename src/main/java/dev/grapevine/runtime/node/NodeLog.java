package dev.grapevine.runtime.node;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.runtime.cluster.MembershipLog;
import dev.grapevine.runtime.link.RefusalLog;
import dev.grapevine.tls.Tls;
import java.time.Duration;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs changes of a node's membership, health and readiness. Confined to the event loop once the node is bound. */
final class NodeLog {

    private static final Logger log = LoggerFactory.getLogger(NodeLog.class);

    /**
     * The delay before warning that no seed is reachable, because members that start together miss each other at first.
     */
    static final Duration SEED_WARNING_DELAY = Duration.ofSeconds(2);

    private final LongSupplier nanos;
    private final MembershipLog membership;
    private final RefusalLog refusals;
    private final InitialSyncLog initialSync;
    private List<?> seeds;
    private volatile String node;
    private NodeHealth health = NodeHealth.GOOD;
    private @Nullable Long seekingSince;
    private boolean alone;
    private boolean last;
    private boolean awaitsMembers;
    private boolean reportedStale;
    private boolean reportedOutvoted;

    /**
     * Creates the log of an unbound node.
     *
     * @param cluster the cluster name, used as the prefix until the node is bound
     * @param nanos the monotonic clock
     * @param size returns the number of members in the view
     */
    NodeLog(String cluster, List<String> seeds, LongSupplier nanos, IntSupplier size) {
        this.node = cluster;
        this.seeds = seeds;
        this.nanos = nanos;
        this.membership = new MembershipLog(nanos, size, line -> log.info("{}: {}", node, LogSanitizer.sanitize(line)));
        this.initialSync = new InitialSyncLog(nanos, () -> node, size);
        this.refusals = new RefusalLog(nanos, line -> log.warn("{}: {}", node, LogSanitizer.sanitize(line)));
    }

    /** Adds the member's name to the prefix, and logs its address. */
    void bound(String cluster, Member self) {
        node = cluster + "/" + self.name();
        log.info("{}: starting; other members can connect to {}", node, self.address());
    }

    void checkTlsMode(Tls.Mode mode) {
        if (mode == Tls.Mode.OPTIONAL) {
            log.warn(
                    "{}: TLS is optional, so the port is still open to any host that reaches it. When all members have"
                            + " the secret or their certificates, deploy without that mode (grapevine.tls.mode)",
                    node);
        } else {
            log.info("{}: all links use mutual TLS", node);
        }
    }

    void confinedByDefault() {
        log.info("{}: listening only on loopback. Members on other hosts require a secret (grapevine.secret)", node);
    }

    /** Returns the prefix of the node's log lines. */
    String node() {
        return node;
    }

    void membersChanged(List<MembershipEvent> events, Origin self) {
        for (MembershipEvent event : events) {
            log.debug("{}: {} {}", node, event.type(), event.member());
            if (!event.member().origin().equals(self)) {
                membership.onEvent(event);
            }
        }
    }

    /** Flushes the batched membership lines. */
    void end() {
        membership.flush();
    }

    RefusalLog refusals() {
        return refusals;
    }

    void staleEntriesDropped(String store, int count) {
        log.info(
                "{}: dropped {} stale entries of '{}', which the cluster had already removed",
                node,
                count,
                LogSanitizer.sanitize(store));
    }

    void seedsChanged(List<Address> addresses) {
        seeds = addresses;
    }

    void joinChanged(Effect.JoinChanged change) {
        JoinState state = change.state();
        seekingSince = state == JoinState.SEEKING ? nanos.getAsLong() : null;
        alone = state == JoinState.ALONE || (alone && state == JoinState.LEFT);
        last = (state == JoinState.ISOLATED && change.othersLeft()) || (last && state == JoinState.LEFT);
        switch (state) {
            case SEEKING -> {} // logged by tick() if it lasts
            case SUPERSEDED ->
                log.error(
                        "{}: refused by the cluster because a newer process has the same member id, or another member has"
                                + " the same address. The node stays out until that member is removed; use unique ids and"
                                + " addresses",
                        node);
            case ISOLATED -> {
                if (change.othersLeft()) {
                    log.info("{}: all other members have left", node);
                } else {
                    log.warn("{}: isolated from all other members; trying to reconnect", node);
                }
            }
            case JOINED -> log.info("{}: connected to other members", node);
            case LEFT -> log.info("{}: leaving the cluster", node);
            default -> log.debug("{}: join state {}", node, state);
        }
    }

    void modeChanged(Effect.ModeChanged change) {
        if (change.isPartial()) {
            log.info(
                    "{}: switched to partial-view mode, because {} other members exceed maxPeers of {}. To keep a full"
                            + " mesh, raise maxPeers (grapevine.max-peers) on all members",
                    node,
                    change.peers(),
                    change.maxPeers());
        } else {
            log.info("{}: returned to a full mesh with {} other members", node, change.peers());
        }
    }

    /** Equal limits conflict too: a full mesh would refuse the member whose arrival starts partial-view mode. */
    void checkLimits(int maxPeers, int maxConnections) {
        if (maxPeers >= maxConnections) {
            log.warn(
                    "{}: maxPeers is {}, but maxConnections is only {}, so a growing full mesh runs out of connections"
                            + " before it switches to partial-view mode. Set maxConnections"
                            + " (grapevine.links.max-connections) above maxPeers (grapevine.max-peers)",
                    node,
                    maxPeers,
                    maxConnections);
        }
    }

    /** Logs what differs from the previous health. Isolation is logged with the join state. */
    void healthChanged(NodeHealth changed) {
        if (!ids(changed).equals(ids(health))) {
            log.info(
                    "{}: flapping members: {}",
                    node,
                    changed.flapping().stream().map(MembershipLog::describe).toList());
        }
        if (!changed.relayed().equals(health.relayed())) {
            log.info(
                    "{}: members without a direct link, reached through a relay: {}",
                    node,
                    changed.relayed().stream().map(MembershipLog::describe).toList());
        }
        clocksChanged(changed.clocksAhead(), health.clocksAhead(), "ahead of");
        clocksChanged(changed.clocksBehind(), health.clocksBehind(), "behind");
        divergedChanged(changed.diverged(), health.diverged());
        health = changed;
    }

    private void clocksChanged(List<Member> now, List<Member> before, String direction) {
        if (!before.containsAll(now)) {
            log.warn(
                    "{}: clocks of {} are more than a minute {} the time that this member uses; check time synchronization",
                    node,
                    now.stream().map(MembershipLog::describe).toList(),
                    direction);
        }
    }

    private void divergedChanged(List<String> now, List<String> before) {
        List<String> added = now.stream().filter(map -> !before.contains(map)).toList();
        if (!added.isEmpty()) {
            log.warn(
                    "{}: maps {} have diverged from a peer's replica although both applied the same writes",
                    node,
                    LogSanitizer.sanitize(added.toString()));
        } else if (now.isEmpty() && !before.isEmpty()) {
            log.info("{}: all maps have converged again", node);
        }
    }

    void retiredAtStart(int retired) {
        log.warn(
                "{}: retired {} absent members because retireAbsentMembers (grapevine.retire-absent-members) is set."
                        + " Remove the setting now: a later start behind a partition would form a second majority",
                node,
                retired);
    }

    /** Logs the changes; {@code advice} is null unless the present members need help to regain a majority. */
    void absenceChanged(Effect.AbsenceChanged changed, @Nullable String advice) {
        if (advice != null && !reportedOutvoted) {
            log.warn(
                    "{}: no majority, so locks, leaders, scheduled tasks and exact reads wait or fail. {}",
                    node,
                    advice);
        }
        reportedOutvoted = advice != null;
        if (changed.mayBeStale() && !reportedStale) {
            reportedStale = true;
            log.info(
                    "{}: members that ran when this state was stored have not returned yet, and may have newer state",
                    node);
        }
        if (changed.awaited() > 0 && !awaitsMembers) {
            awaitsMembers = true;
            log.info(
                    "{}: the storage directory is new or restored; waiting up to readyTimeout for {} more of the expected"
                            + " members, which may have the stored state",
                    node,
                    changed.awaited());
        }
    }

    InitialSyncLog initialSync() {
        return initialSync;
    }

    /**
     * Logs that writes were reissued, because peers that had pruned this member would not have accepted the originals.
     */
    void writesReissued(long operations) {
        log.warn(
                "{}: the cluster pruned this member during a long partition; reissued {} map writes and"
                        + " removals that only this member held",
                node,
                operations);
    }

    /**
     * Logs the writes that the final hand-over left behind. That is expected of a node that was alone, and no loss if it
     * has storage, so these get no warning. Returns whether it has warned.
     */
    boolean leftBehind(long operations, boolean isStored) {
        if (operations > 0 && isStored) {
            log.info(
                    "{}: stopping without a remaining member that has confirmed the state; it is kept in storage",
                    node);
        } else if (operations > 0 && alone) {
            log.info("{}: stopping as the only member; {} changes to maps and queues are discarded", node, operations);
        } else if (operations > 0 && last) {
            log.warn(
                    "{}: stopping as the last member, without storage; the state of all maps and queues is discarded",
                    node);
        } else if (operations > 0) {
            log.warn(
                    "{}: stopping before any remaining member confirmed the last {} changes to maps and queues;"
                            + " they may be lost",
                    node,
                    operations);
        }
        return operations > 0 && !isStored && !alone;
    }

    private static List<MemberId> ids(NodeHealth health) {
        return health.flapping().stream().map(Member::id).toList();
    }

    /** Returns whether a line is waiting for a tick. */
    boolean isTimed() {
        return seekingSince != null || membership.hasPending();
    }

    void tick() {
        initialSync.tick();
        membership.tick();
        if (seekingSince != null && nanos.getAsLong() - seekingSince >= SEED_WARNING_DELAY.toNanos()) {
            seekingSince = null;
            if (!initialSync.isRefused() && !refusals.wasRefused()) {
                log.warn(
                        "{}: no seed is reachable yet, retrying: {}",
                        node,
                        seeds.isEmpty() ? "the lookup has found no address" : seeds);
            }
        }
    }
}
