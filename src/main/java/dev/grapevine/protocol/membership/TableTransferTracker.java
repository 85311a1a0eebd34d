package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import java.time.Duration;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks transfers of the whole member table to and from linked peers. A new member receives digests from all its peers
 * together, but fetches the table from only one and compares with the others afterwards.
 */
final class TableTransferTracker {

    /** The timeout of a transfer that makes no progress, and the minimum interval between transfers to one peer. */
    static final long IDLE_TIMEOUT = Duration.ofSeconds(2).toNanos();

    /** The timeout of a transfer regardless of progress, because other peers may know members that its source omits. */
    static final long MAX_DURATION = Duration.ofSeconds(30).toNanos();

    private final TreeMap<Origin, Long> served = new TreeMap<>();
    private @Nullable Origin source;
    private long until;
    private long latest;

    /** Starts a transfer from the peer. Returns false if another is in progress. */
    boolean begin(Origin peer, long now) {
        if (source != null) {
            return false;
        }
        source = peer;
        until = now + IDLE_TIMEOUT;
        latest = now + MAX_DURATION;
        return true;
    }

    boolean isFrom(Origin peer) {
        return peer.equals(source);
    }

    /** Resets the idle timeout after the transfer added a member. */
    void progress(long now) {
        until = now + IDLE_TIMEOUT;
    }

    boolean isInProgress() {
        return source != null;
    }

    boolean isStuck(long now) {
        return source != null && (now - until >= 0 || now - latest >= 0);
    }

    /** Ends the current transfer and returns its source. */
    @Nullable Origin end() {
        Origin ended = source;
        source = null;
        return ended;
    }

    /** Removes a peer whose link was lost. Returns whether it is the source of the current transfer. */
    boolean forget(Origin peer) {
        served.remove(peer);
        return isFrom(peer);
    }

    /** Returns whether the peer may be sent the whole table now, and records the transfer if so. */
    boolean mayServe(Origin peer, long now) {
        Long last = served.get(peer);
        if (last != null && now - last < IDLE_TIMEOUT) {
            return false;
        }
        served.put(peer, now);
        return true;
    }
}
