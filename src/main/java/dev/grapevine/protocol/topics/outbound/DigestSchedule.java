package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.protocol.topics.stream.DigestBatch;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * When the peers are told how far the streams are. A lost message is seen by the one behind it; the last one has none
 * behind it, so a digest follows each publication, {@link Limits#DIGEST_REPEATS} times because it can be lost too, and
 * every now and then all streams are told for what all those digests missed. Where a round may not tell of all that is due, the
 * rest comes in the next ones.
 */
final class DigestSchedule {

    private final Pacer pacer;
    private final ArrayDeque<LocalStream> active = new ArrayDeque<>();
    private boolean started;
    private long activeDue;
    private long idleDue;

    DigestSchedule(Pacer pacer) {
        this.pacer = pacer;
    }

    void published(LocalStream stream, long now) {
        if (!started) {
            started = true;
            idleDue = pacer.nextIdle(now);
        }
        if (active.isEmpty()) {
            activeDue = pacer.nextDigests(now);
        }
        enlist(stream, pacer.digestRepeats());
    }

    /** A peer asks for the newest message: others may have lost it too, and the digests that told of it. */
    void lost(LocalStream stream, long now) {
        pacer.lost();
        if (active.isEmpty()) {
            activeDue = pacer.nextDigests(now);
        }
        enlist(stream, Limits.DIGEST_REPEATS_AFTER_LOSS);
    }

    /** Probes get lost, and so may a message of late and all the digests that told of it: then nobody asks. */
    void lossSeen(long now) {
        active.stream().filter(stream -> !stream.isUnused(now)).forEach(stream -> lost(stream, now));
    }

    private void enlist(LocalStream stream, int repeats) {
        if (stream.digestsLeft() == 0) {
            active.addLast(stream);
        }
        stream.digestsLeft(Math.max(repeats, stream.digestsLeft()));
    }

    /** How long it is until a digest has to follow a publication. */
    long untilDue(long now) {
        return active.isEmpty() ? Long.MAX_VALUE : activeDue - now;
    }

    /** The streams to tell so many peers of now; mostly none. If there are any, {@link #told} follows. */
    Collection<LocalStream> due(Collection<LocalStream> all, int peers, long now) {
        if (started && idleDue - now <= 0) {
            idleDue = pacer.nextIdle(now);
            activeDue = pacer.notBeforePaid(now);
            all.forEach(stream -> enlist(stream, 1));
        }
        if (active.isEmpty() || activeDue - now > 0) {
            return List.of();
        }
        return take(pacer.digestBytes() / Math.max(1, peers));
    }

    /** The peers were told of what was due, in so many bytes. */
    void sent(long bytes, long now) {
        pacer.sent(bytes, now);
        activeDue = pacer.nextDigests(now);
    }

    /** Those that have waited longest, of which it takes so many bytes to tell a peer, and at least one. */
    private List<LocalStream> take(long maxBytes) {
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
        return sent;
    }
}
