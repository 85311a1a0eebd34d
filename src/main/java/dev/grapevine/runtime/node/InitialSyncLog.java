package dev.grapevine.runtime.node;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.protocol.stores.readiness.ReadinessCondition;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.InitialSync.Stage;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs what delays the initial sync, and its outcome. Confined to the event loop. */
final class InitialSyncLog {

    private static final Logger log = LoggerFactory.getLogger(NodeLog.class);

    /** A shorter wait is part of a healthy start, and is not logged. */
    static final Duration QUIET_WAIT = Duration.ofSeconds(3);

    private final LongSupplier nanos;
    private final Supplier<String> node;
    private final IntSupplier members;
    private final Map<ReadinessCondition, Duration> waited = new EnumMap<>(ReadinessCondition.class);
    private final Set<ReadinessCondition> logged = EnumSet.noneOf(ReadinessCondition.class);
    private @Nullable InitialSync current;
    private long countedUntil;
    private boolean refused;

    InitialSyncLog(LongSupplier nanos, Supplier<String> node, IntSupplier members) {
        this.members = members;
        this.nanos = nanos;
        this.node = node;
    }

    boolean isRefused() {
        return refused;
    }

    /** Logs each condition once, when the node has waited long enough for it. */
    void tick() {
        countWait();
        for (ReadinessCondition condition : unmet()) {
            if (waited.getOrDefault(condition, Duration.ZERO).compareTo(QUIET_WAIT) >= 0 && logged.add(condition)) {
                String advice = advice(condition);
                if (condition == ReadinessCondition.SEED_ANSWER) {
                    log.warn("{}: not ready because no answer came from {}. {}", node.get(), silentSeeds(), advice);
                } else if (advice != null) {
                    log.info("{}: not ready yet; {}", node.get(), advice);
                }
            }
        }
    }

    private String silentSeeds() {
        return current == null ? "" : LogSanitizer.sanitize(String.join(", ", current.silentSeeds()));
    }

    private void countWait() {
        long now = nanos.getAsLong();
        for (ReadinessCondition condition : unmet()) {
            waited.merge(condition, Duration.ofNanos(now - countedUntil), Duration::plus);
        }
        countedUntil = now;
    }

    private List<ReadinessCondition> unmet() {
        if (current == null || current.isReady()) {
            return List.of();
        }
        List<String> labels = current.unmetConditions();
        return Stream.of(ReadinessCondition.values())
                .filter(condition -> labels.contains(condition.label()))
                .toList();
    }

    private static @Nullable String advice(ReadinessCondition condition) {
        return switch (condition) {
            case STARTED, VOTE -> null; // they end by themselves within QUIET_WAIT
            case ACCEPTED, STORED_STATE -> null; // they have lines of their own
            case SEEDS ->
                "waiting for its seeds to answer. Check the seeds (grapevine.seeds), and that their port is open";
            case SEED_ANSWER ->
                "A cluster with data may be running there. Check DNS, and that the port is open. To start without that data instead, set readyGracePeriod (grapevine.maps.ready-grace-period) to 0s";
            case GRACE_PERIOD ->
                "waiting for a running cluster to find this node. That is normal for the first members. Otherwise, check the seeds (grapevine.seeds)";
            case DATA ->
                "copying the cluster's state. If that state is small, check the other members' load and network";
            case LOST_SOURCE ->
                "lost the member from which it was copying the state. Check that member and its network";
            case COMPLETE_SOURCE -> "the members that it has reached are waiting for data themselves. See their logs";
            case MEMBERS -> "connecting to the other members. Check that all of them can reach each other's port";
        };
    }

    void changed(InitialSync changed) {
        countWait();
        Stage before = current == null ? Stage.SEEKING : current.stage();
        current = changed;
        refusalsChanged(changed.refusals());
        if (changed.stage() == before) {
            return;
        }
        if (changed.stage() == Stage.TIMED_OUT && !changed.silentSeeds().isEmpty()) {
            log.warn(
                    "{}: initial sync timed out; reporting ready although no answer came from {}. To keep waiting in"
                            + " this case, set expectedMembers (grapevine.expected-members)",
                    node.get(),
                    silentSeeds());
        } else if (changed.stage() == Stage.TIMED_OUT) {
            log.warn(
                    "{}: initial sync timed out; reporting ready with incomplete data ({}"
                            + " missing, {} of {} entries received). Unless the peer that has them is gone, consider"
                            + " raising readyTimeout (grapevine.maps.ready-timeout). Unmet conditions: {}",
                    node.get(),
                    LogSanitizer.sanitize(changed.missing().toString()),
                    changed.entries(),
                    changed.expected() == 0 ? "an unknown number of" : changed.expected(),
                    changed.unmetConditions());
        } else if (before == Stage.TIMED_OUT && changed.stage() == Stage.COMPLETE) {
            log.info("{}: initial sync completed after its timeout", node.get());
        } else if (changed.stage() == Stage.COMPLETE && members.getAsInt() > 1) {
            log.info("{}: ready, in a cluster of {} members", node.get(), members.getAsInt());
        } else if (changed.stage() == Stage.COMPLETE) {
            log.info("{}: ready as the only member; it has found no other so far", node.get());
        }
    }

    private void refusalsChanged(List<String> reasons) {
        if (!refused && !reasons.isEmpty()) {
            log.warn(
                    "{}: not ready because the cluster refuses this node: {}. Correct that cause. It may lie with the"
                            + " peer, or with an outdated seed. To start without"
                            + " the cluster's data instead, set readyWhenRefused (grapevine.maps.ready-when-refused)",
                    node.get(),
                    LogSanitizer.sanitize(reasons.toString()));
        } else if (refused && reasons.isEmpty()) {
            log.info("{}: refusals no longer delay readiness", node.get());
        }
        refused = !reasons.isEmpty();
    }
}
