package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.replica.OperationLog;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Trims the operation log of one store. It marks the operations applied so far, and removes them from the log once every
 * linked peer has reported them, or after a minute. A peer that still lacks them reconciles its state instead, so
 * trimming never loses a write.
 */
final class LogTrimmer {

    /** How long operations are kept for a peer that does not report them, or whose link has closed. */
    static final long RETENTION_NANOS = 60_000_000_000L;

    /** A smaller log does not pay for an exchange of digests with each peer. */
    private static final int BYTES_PER_PEER = 1024;

    /** Maximum number of digests requested at a time. */
    private static final int MAX_REQUESTS = 16;

    private final OperationLog log;
    private final DotSet applied;
    private final long retryNanos;
    private @Nullable Mark mark;
    private long retainUntil;
    private long nextRequest;

    /** The operations applied at a time, and the linked peers that have not reported them. */
    private record Mark(DotSet applied, long at, Set<Origin> unconfirmed) {}

    /**
     * Creates a trimmer.
     *
     * @param applied the store's live causal context
     * @param retryNanos the interval between requests for digests
     */
    LogTrimmer(OperationLog log, DotSet applied, long retryNanos, Time now) {
        this.log = log;
        this.applied = applied;
        this.retryNanos = retryNanos;
        this.retainUntil = now.nanos();
    }

    /** Records the operations that a peer has applied. */
    void reported(Origin peer, DotSet there) {
        if (mark != null && mark.unconfirmed.contains(peer) && there.containsAll(mark.applied)) {
            mark.unconfirmed.remove(peer);
        }
    }

    void linkUp(Origin peer) {
        if (mark != null) {
            mark.unconfirmed.add(peer);
        }
    }

    /** Keeps the log for a while, because the peer may return after a restart or a short partition. */
    void linkDown(Origin peer, Time now) {
        retainUntil = now.nanos() + RETENTION_NANOS;
        if (mark != null) {
            mark.unconfirmed.remove(peer);
        }
    }

    /**
     * Trims the log if that is due.
     *
     * @param unchangedNanos the time since the store's last change
     */
    void tick(List<Origin> links, long unchangedNanos, Time now) {
        if (unchangedNanos >= RETENTION_NANOS && log.isWorthTrimming(1)) {
            log.trim(applied);
            mark = null;
        }
        if (mark != null && (now.nanos() - mark.at >= RETENTION_NANOS || isConfirmed(mark, now))) {
            log.trim(mark.applied);
            mark = null;
        }
        if (mark == null && log.isWorthTrimming((links.size() + 1L) * BYTES_PER_PEER)) {
            mark = new Mark(DotSet.of(applied.toContext()), now.nanos(), new TreeSet<>(links));
            nextRequest = now.nanos();
        }
    }

    /** Returns the nanoseconds until the next trim or request. An old log is rechecked with backoff, as others may grow. */
    long untilDue(long unchangedNanos, Time now) {
        long untilOld = unchangedNanos < RETENTION_NANOS ? RETENTION_NANOS - unchangedNanos : unchangedNanos;
        if (mark == null) {
            return log.bytes() == 0 ? StoreAgenda.FAR_NANOS : untilOld;
        }
        long untilRequest = Math.max(nextRequest - now.nanos(), retainUntil - now.nanos());
        return Math.min(Math.min(untilOld, untilRequest), mark.at + RETENTION_NANOS - now.nanos());
    }

    private boolean isConfirmed(Mark current, Time now) {
        return current.unconfirmed.isEmpty() && now.nanos() - retainUntil >= 0;
    }

    /**
     * Returns the peers whose digests should be requested now. Needed only while the store is idle, because equal
     * replicas do not answer each other's rounds.
     */
    List<Origin> takeDuePeers(Time now) {
        if (mark == null || now.nanos() - nextRequest < 0 || now.nanos() - retainUntil < 0) {
            return List.of();
        }
        nextRequest = now.nanos() + retryNanos;
        return mark.unconfirmed.stream().limit(MAX_REQUESTS).toList();
    }
}
