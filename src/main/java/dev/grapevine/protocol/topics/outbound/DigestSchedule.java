package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.protocol.peer.IdleBudget;
import dev.grapevine.protocol.topics.stream.DigestBatch;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Schedules digests in a full mesh. The loss of a message is revealed by the next one, but the last has no successor,
 * so a digest follows each publication. It is sent {@link Limits#DIGEST_REPEATS} times because it can be lost too, and
 * a periodic idle digest of all streams covers the rest. Streams that exceed a round's budget wait for later rounds.
 *
 * <p>The first idle digest after a publication or a sign of loss keeps the configured interval. Later ones follow the
 * {@link IdleBudget}.
 */
final class DigestSchedule {

    /** After this long without a sign of loss, only the first and the last repeat are sent. */
    static final long LOSSLESS_NANOS = 30_000_000_000L;

    private final Pacer pacer;
    private final ArrayDeque<LocalStream> active = new ArrayDeque<>();
    private boolean started;
    private long activeDue;
    private long idleDue;

    /** Whether the next idle digest is later than configured. */
    private boolean isStretched;

    /** When the last sign of loss was seen, or else the first publication. */
    private long lossSeenAt;

    DigestSchedule(Pacer pacer) {
        this.pacer = pacer;
    }

    void published(LocalStream stream, long now) {
        if (!started) {
            started = true;
            lossSeenAt = now;
            idleDue = pacer.nextIdle(now);
        }
        restoreInterval(now);
        if (active.isEmpty()) {
            activeDue = pacer.nextDigests(now);
        }
        enlist(stream, pacer.digestRepeats());
    }

    /** Repeats digests after a peer requested the newest message: others may have lost both it and its digests. */
    void lost(LocalStream stream, long now) {
        pacer.lost();
        if (active.isEmpty()) {
            activeDue = pacer.nextDigests(now);
        }
        enlist(stream, Limits.DIGEST_REPEATS_AFTER_LOSS);
    }

    /**
     * Repeats digests of recently used streams after probe loss. A peer that lost them all would never send a request.
     */
    void lossSeen(long now) {
        suspectLoss(now);
        active.stream().filter(stream -> !stream.isUnused(now)).forEach(stream -> lost(stream, now));
    }

    /** Restores all repeats, after a retransmission request or a new link. */
    void suspectLoss(long now) {
        lossSeenAt = now;
        restoreInterval(now);
    }

    /** Brings a stretched idle digest forward, because a peer may have missed something. */
    void restoreInterval(long now) {
        if (isStretched) {
            isStretched = false;
            long soon = pacer.nextIdle(now);
            idleDue = soon - idleDue < 0 ? soon : idleDue;
        }
    }

    private void enlist(LocalStream stream, int repeats) {
        if (stream.digestsLeft() == 0) {
            active.addLast(stream);
        }
        stream.digestsLeft(Math.max(repeats, stream.digestsLeft()));
    }

    /** Returns the time until the digest that follows a publication is due. */
    long untilDue(long now) {
        return active.isEmpty() ? Long.MAX_VALUE : activeDue - now;
    }

    /** Returns the streams to advertise now, usually none. If there are any, the caller then calls {@link #sent}. */
    Collection<LocalStream> due(Collection<LocalStream> all, int peers, long now) {
        boolean isIdleRound = started && idleDue - now <= 0;
        if (isIdleRound) {
            int stretch = active.isEmpty() ? IdleBudget.stretch(peers) : 1;
            isStretched = stretch > 1;
            idleDue = now + stretch * (pacer.nextIdle(now) - now);
            activeDue = pacer.notBeforePaid(now);
            all.forEach(stream -> enlist(stream, 1));
        }
        if (active.isEmpty() || activeDue - now > 0) {
            return List.of();
        }
        List<LocalStream> taken =
                take(pacer.digestBytes() / Math.max(1, peers), !isIdleRound && now - lossSeenAt >= LOSSLESS_NANOS);
        if (taken.isEmpty()) {
            sent(0, now);
        }
        return taken;
    }

    /** Records the size of the round that was sent. */
    void sent(long bytes, long now) {
        pacer.sent(bytes, now);
        activeDue = pacer.nextDigests(now);
    }

    /** Takes the streams that have waited longest, at least one, up to a digest size per peer. */
    private List<LocalStream> take(long maxBytes, boolean isLossless) {
        List<LocalStream> sent = new ArrayList<>();
        long bytes = 0;
        do {
            LocalStream next = active.removeFirst();
            sent.add(next);
            bytes += DigestBatch.bytes(next.topic());
        } while (!active.isEmpty() && bytes < maxBytes);
        for (LocalStream stream : sent) {
            stream.digestsLeft(stream.digestsLeft() - 1);
            if (stream.digestsLeft() > 0) {
                active.addLast(stream);
            }
        }
        if (isLossless) {
            sent.removeIf(stream -> stream.digestsLeft() > 0 && stream.digestsLeft() < pacer.digestRepeats() - 1);
        }
        return sent;
    }
}
