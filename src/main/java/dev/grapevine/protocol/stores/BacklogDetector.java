package dev.grapevine.protocol.stores;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.step.Time;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a late answer from a lost one, for all stores. On a thin link an answer can queue for many seconds, also
 * behind those of other stores, and each repeated request would add another copy of it.
 */
final class BacklogDetector {

    /** Bounds the wait for an answer that was lost on a link that stays busy. */
    static final long MAX_WAIT_NANOS = 60_000_000_000L;

    private final AntiEntropySettings settings;
    private final Predicate<Origin> isSlow;
    private final Map<Origin, Delivery> deliveries = new HashMap<>();

    /** When a slow link last delivered, until a pause shows that the backlog has ended. */
    private @Nullable Long backlogAt;

    private record Delivery(long at, boolean wasSlow) {}

    BacklogDetector(AntiEntropySettings settings, Predicate<Origin> isSlow) {
        this.settings = settings;
        this.isSlow = isSlow;
    }

    boolean isSlow(Origin peer) {
        return isSlow.test(peer);
    }

    /** Records a part of an answer. */
    void received(Origin peer, Time now) {
        forgetEndedBacklog(now);
        deliveries.put(peer, new Delivery(now.nanos(), isSlow(peer)));
        if (isSlow(peer)) {
            backlogAt = now.nanos();
        }
    }

    /** A peer that was slow during an earlier fault must be able to replace the one that is slow now. */
    private void forgetEndedBacklog(Time now) {
        if (backlogAt != null
                && now.nanos() - backlogAt >= settings.transferTimeout().toNanos()) {
            backlogAt = null;
            deliveries.replaceAll((peer, last) -> new Delivery(last.at, false));
        }
    }

    /** Returns whether an answer that is awaited since the given time may still be queued. */
    boolean isBacklogged(Origin peer, long since, Time now) {
        Delivery last = deliveries.get(peer);
        long waited = now.nanos() - since;
        long silence = last == null ? waited : Math.min(waited, now.nanos() - last.at);
        return waited < MAX_WAIT_NANOS
                && silence < (isSlow(peer) ? settings.transferTimeout() : settings.syncInterval()).toNanos();
    }

    /** Returns whether to ask a peer instead of a slow one. If this member's own link is thin, every idle peer seems fast. */
    boolean givesWay(@Nullable Origin current, Origin peer, Time now) {
        forgetEndedBacklog(now);
        Delivery last = deliveries.get(peer);
        return current != null
                && isSlow(current)
                && !isSlow(peer)
                && (last == null || !last.wasSlow || now.nanos() - last.at >= MAX_WAIT_NANOS);
    }

    void linkDown(Origin peer) {
        deliveries.remove(peer);
    }
}
