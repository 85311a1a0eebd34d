package dev.grapevine.runtime.node;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.runtime.cluster.MembershipLog;
import dev.grapevine.runtime.link.RefusalLog;
import dev.grapevine.runtime.support.LogSanitizer;
import java.time.Duration;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What people read in the log of how a node fares in its cluster. Confined to the node's thread once it is bound. */
final class NodeLog {

    private static final Logger log = LoggerFactory.getLogger(NodeLog.class);

    /** So long nobody may be found before that is worth a warning: those that start together miss each other at first. */
    static final Duration SEEK_PATIENCE = Duration.ofSeconds(2);

    private final LongSupplier nanos;
    private final MembershipLog news;
    private final RefusalLog refusals;
    private List<?> seeds;
    private String node;
    private NodeHealth health = NodeHealth.GOOD;
    private Filling.Stage filling = Filling.Stage.SEEKING;
    private @Nullable Long seekingSince;
    private boolean alone;
    private boolean refused;

    /**
     * The log of a node.
     *
     * @param cluster the cluster's name, which is all that is known of the node before it is bound
     * @param seeds what it seeks at first
     * @param nanos monotonic time in nanoseconds
     * @param size how many members are in the view
     */
    NodeLog(String cluster, List<String> seeds, LongSupplier nanos, IntSupplier size) {
        this.node = cluster;
        this.seeds = seeds;
        this.nanos = nanos;
        this.news = new MembershipLog(nanos, size, line -> log.info("{}: {}", node, LogSanitizer.sanitize(line)));
        this.refusals = new RefusalLog(nanos, line -> log.warn("{}: {}", node, LogSanitizer.sanitize(line)));
    }

    /** The node knows who it is. */
    void named(String cluster, Member self) {
        node = cluster + "/" + self.name();
    }

    /** Node and cluster, for people. */
    String node() {
        return node;
    }

    /** What a step has changed in the view. */
    void membersChanged(List<MembershipEvent> events, Origin self) {
        for (MembershipEvent event : events) {
            log.debug("{}: {} {}", node, event.type(), event.member());
            if (!event.member().origin().equals(self)) {
                news.happened(event);
            }
        }
    }

    /** Nothing more will come: says what was gathered. */
    void end() {
        news.tell();
    }

    RefusalLog refusals() {
        return refusals;
    }

    /** What is sought from now on. */
    void seedsChanged(List<Address> addresses) {
        seeds = addresses;
    }

    /** Told on changes only, so each is logged once. */
    void joinChanged(Effect.JoinChanged change) {
        JoinState state = change.state();
        seekingSince = state == JoinState.SEEKING ? nanos.getAsLong() : null;
        alone = state == JoinState.ALONE || (alone && state == JoinState.LEFT);
        switch (state) {
            case SEEKING -> {} // once it has lasted
            case SUPERSEDED ->
                log.error(
                        "{} is refused by its cluster: another process with its id started later, or another member has"
                                + " its address. It takes no part until that one is forgotten",
                        node);
            case ISOLATED -> {
                if (change.othersLeft()) {
                    log.info("{} is the last member: all others have left", node);
                } else {
                    log.warn("{} has lost sight of every other member; it keeps trying to find them", node);
                }
            }
            case JOINED -> log.info("{} has found its cluster", node);
            default -> log.info("{}: {}", node, state);
        }
    }

    /** Who flaps and which maps differ is logged when that changes; isolation is told by the join state. */
    void healthChanged(NodeHealth changed) {
        if (!ids(changed).equals(ids(health))) {
            log.info(
                    "{}: members that flap: {}",
                    node,
                    changed.flapping().stream().map(MembershipLog::described).toList());
        }
        if (!changed.relayed().equals(health.relayed())) {
            log.info(
                    "{}: members without a link, reached by way of others: {}",
                    node,
                    changed.relayed().stream().map(MembershipLog::described).toList());
        }
        if (!health.clocksAhead().containsAll(changed.clocksAhead())) {
            log.warn(
                    "{}: members whose clocks are more than a minute ahead of this one's: {}",
                    node,
                    changed.clocksAhead().stream().map(MembershipLog::described).toList());
        }
        divergedChanged(changed.diverged(), health.diverged());
        health = changed;
    }

    private void divergedChanged(List<String> now, List<String> before) {
        List<String> added = now.stream().filter(map -> !before.contains(map)).toList();
        if (!added.isEmpty()) {
            log.warn(
                    "{}: maps {} hold other entries here than at a peer, although both have applied the same writes",
                    node,
                    LogSanitizer.sanitize(added.toString()));
        } else if (now.isEmpty() && !before.isEmpty()) {
            log.info("{}: all maps hold the same entries as at the peers again", node);
        }
    }

    /** Logs refusals and timeouts of the initial sync, and their end. */
    void fillingChanged(Filling changed) {
        refusalsChanged(changed.refusals());
        if (changed.stage() == filling) {
            return;
        }
        if (changed.stage() == Filling.Stage.TIMED_OUT) {
            log.warn(
                    "{} has not been filled with what its cluster holds in time and counts as ready all the same: {}"
                            + " missing, {} of {} entries have come",
                    node,
                    LogSanitizer.sanitize(changed.missing().toString()),
                    changed.entries(),
                    changed.expected() == 0 ? "an unknown number of" : changed.expected());
        } else if (filling == Filling.Stage.TIMED_OUT && changed.stage() == Filling.Stage.FILLED) {
            log.info("{} has been filled with what its cluster holds after all", node);
        }
        filling = changed.stage();
    }

    private void refusalsChanged(List<String> reasons) {
        if (!refused && !reasons.isEmpty()) {
            log.warn(
                    "{} stays unready until its cluster accepts it: {}. To start without the cluster's data, set"
                            + " readyWhenRefused (grapevine.maps.ready-when-refused)",
                    node,
                    LogSanitizer.sanitize(reasons.toString()));
        } else if (refused && reasons.isEmpty()) {
            log.info("{}: refusals no longer delay readiness", node);
        }
        refused = !reasons.isEmpty();
    }

    /** The others had forgotten this member, and would take nothing of what it wrote meanwhile. */
    void writesReissued(long operations) {
        log.warn(
                "{} was away for so long that its cluster had forgotten it: {} writes and removals in replicated maps that only"
                        + " it had were made anew",
                node,
                operations);
    }

    /** The node stops and its last hand-over is over. To end alone is no mishap, so that it is no warning. */
    void leftBehind(long operations) {
        if (operations > 0 && alone) {
            log.info("{} was alone: {} writes and removals in replicated maps end with it", node, operations);
        } else if (operations > 0) {
            log.warn(
                    "{} stops before any member that stays is known to have its last {} writes and removals in replicated"
                            + " maps: unless they have arrived all the same, they are lost",
                    node,
                    operations);
        }
    }

    private static List<MemberId> ids(NodeHealth health) {
        return health.flapping().stream().map(Member::id).toList();
    }

    /** Whether something is to be said when time has passed. */
    boolean isTimed() {
        return seekingSince != null || news.isGathering();
    }

    /** Time has passed. */
    void tick() {
        news.tick();
        if (seekingSince != null && nanos.getAsLong() - seekingSince >= SEEK_PATIENCE.toNanos()) {
            seekingSince = null;
            if (!refused && !refusals.wasRefused()) {
                log.warn("{} has reached none of its seeds {} so far; it keeps trying", node, seeds);
            }
        }
    }
}
