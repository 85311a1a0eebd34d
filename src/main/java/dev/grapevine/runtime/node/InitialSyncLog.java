package dev.grapevine.runtime.node;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.protocol.stores.ReadinessCondition;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.InitialSync.Stage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs what delays the initial sync, and its timeout. Confined to the event loop. */
final class InitialSyncLog {

    private static final Logger log = LoggerFactory.getLogger(NodeLog.class);

    /** A start that takes less is not logged. */
    private static final long QUIET_NANOS = 1_000_000_000L;

    private final LongSupplier nanos;
    private final Supplier<String> node;
    private final IntSupplier members;
    private final Set<String> logged = new HashSet<>();
    private @Nullable InitialSync current;
    private long began;
    private boolean refused;

    InitialSyncLog(LongSupplier nanos, Supplier<String> node, IntSupplier members) {
        this.members = members;
        this.nanos = nanos;
        this.node = node;
    }

    boolean isRefused() {
        return refused;
    }

    /** Logs the unmet conditions whenever they include a new one. */
    void tick() {
        if (current != null
                && !current.isReady()
                && nanos.getAsLong() - began >= QUIET_NANOS
                && logged.addAll(current.unmetConditions())) {
            log.info("{}: not ready yet; unmet conditions: {}", node.get(), current.unmetConditions());
        }
    }

    void changed(InitialSync changed) {
        if (current == null) {
            began = nanos.getAsLong();
        }
        Stage before = current == null ? Stage.SEEKING : current.stage();
        boolean foundNobody = before == Stage.SEEKING
                && current != null
                && current.unmetConditions().contains(ReadinessCondition.GRACE_PERIOD.label());
        current = changed;
        refusalsChanged(changed.refusals());
        if (changed.stage() == before) {
            return;
        }
        if (changed.stage() == Stage.TIMED_OUT) {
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
        } else if (foundNobody && changed.stage() == Stage.COMPLETE && members.getAsInt() <= 1) {
            log.info("{}: found no peer within readyGracePeriod; ready with only its own data", node.get());
        }
    }

    private void refusalsChanged(List<String> reasons) {
        if (!refused && !reasons.isEmpty()) {
            log.warn(
                    "{}: not ready because the cluster refuses this node: {}. To start without the cluster's data, set"
                            + " readyWhenRefused (grapevine.maps.ready-when-refused)",
                    node.get(),
                    LogSanitizer.sanitize(reasons.toString()));
        } else if (refused && reasons.isEmpty()) {
            log.info("{}: refusals no longer delay readiness", node.get());
        }
        refused = !reasons.isEmpty();
    }
}
