package dev.grapevine.protocol.topics.stream;

import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.step.Effects;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Sends digests in partial-view mode: Plumtree's lazy push, with one sequence in place of all IHAVEs of a stream. In
 * each interval the streams that advanced are advertised to one lazy neighbour, or to one per
 * {@link Limits#RUNS_PER_DIGEST} forwarded runs. Neighbours are served round-robin, so all are reached within as many
 * intervals as there are neighbours, and a member that misses messages learns of it much sooner from any of its own. A
 * neighbour that pushed or advertised the position first is skipped.
 *
 * <p>An eager neighbour gets a digest once a stream goes quiet, because no later message would reveal the loss of the
 * last one. Digests can be lost too, so all neighbours get {@link Limits#IDLE_DIGEST_REPEATS} more at long intervals.
 */
public final class TreeDigestSender {

    private final Pacer pacer;
    private final Neighbours neighbours;
    private final BiFunction<KnownStream, Neighbour, StreamState> states;
    private final ArrayDeque<KnownStream> active = new ArrayDeque<>();

    /** Streams that await an idle digest, in the order in which they went quiet. */
    private final Set<KnownStream> quiet = new LinkedHashSet<>();

    /** Streams advertised to any neighbour in this round. */
    private final Set<KnownStream> digestedThisRound = new LinkedHashSet<>();

    /** The slot of the lazy neighbour served last. */
    private int turn = -1;

    /** Runs forwarded since the last round. */
    private int runs;

    /** Bytes sent in this round. */
    private long sent;

    private long due;
    private long idleDue;

    /**
     * Creates a sender with no pending digests.
     *
     * @param pacer the intervals and the byte budget
     * @param neighbours the recipients
     * @param states returns the state of a stream as it is advertised to a neighbour
     */
    public TreeDigestSender(
            Pacer pacer, Neighbours neighbours, BiFunction<KnownStream, Neighbour, StreamState> states) {
        this.pacer = pacer;
        this.neighbours = neighbours;
        this.states = states;
    }

    /**
     * Schedules digests for a stream that advanced, except to the slot of the neighbour that pushed it (-1 for none).
     */
    public void changed(KnownStream stream, int slot, long now) {
        stream.awaitingDigest.or(neighbours.slots());
        if (slot >= 0) {
            stream.awaitingDigest.clear(slot);
        }
        runs++;
        stream.announced = stream.last();
        stream.changedAt = now;
        stream.idleRepeatsLeft = Limits.IDLE_DIGEST_REPEATS;
        quiet.remove(stream);
        enlist(stream, now);
    }

    private void enlist(KnownStream stream, long now) {
        if (!stream.isDigestPending) {
            stream.isDigestPending = true;
            if (active.isEmpty()) {
                due = pacer.nextDigests(now);
            }
            active.addLast(stream);
        }
    }

    /** Cancels the pending digests for a neighbour that has received all positions, or is gone. */
    public void forget(int slot) {
        active.forEach(stream -> stream.awaitingDigest.clear(slot));
    }

    /** Returns the nanoseconds until the next round. Idle digests need no tick of their own. */
    public long untilTick(long now) {
        return active.isEmpty() ? Long.MAX_VALUE : due - now;
    }

    public void tick(long now, Effects out) {
        if (!quiet.isEmpty() && idleDue - now <= 0) {
            idleDue = pacer.nextIdle(now);
            for (KnownStream stream : quiet) {
                stream.awaitingDigest.or(neighbours.slots());
                enlist(stream, now);
            }
            quiet.clear();
        }
        if (!active.isEmpty() && due - now <= 0) {
            sendRound(now, out);
            pacer.sent(sent, now);
            due = pacer.nextDigests(now);
            settle(now);
        }
    }

    private void sendRound(long now, Effects out) {
        int left = Math.max(1, runs / Limits.RUNS_PER_DIGEST);
        runs = 0;
        sent = 0;
        int slot = turn;
        for (int i = neighbours.slots().cardinality(); i > 0 && sent < pacer.digestBytes(); i--) {
            Neighbour neighbour = neighbours.behind(slot);
            slot = neighbour.slot();
            if (sendDigest(neighbour, left > 0, now, out)) {
                left--;
                turn = slot;
            }
        }
    }

    /** Sends a neighbour the positions that are due, and returns whether any was for a lazy link. */
    private boolean sendDigest(Neighbour neighbour, boolean mayUseLazyLink, long now, Effects out) {
        int slot = neighbour.slot();
        boolean sentAsLazy = false;
        long bytesLeft = pacer.digestBytes() - sent;
        DigestBatch batch = new DigestBatch(neighbour.origin(), out);
        for (KnownStream stream : active) {
            boolean isLazy = stream.edges().isLazy(slot) && !stream.isCritical();
            boolean isDigestDue = bytesLeft > 0
                    && stream.awaitingDigest.get(slot)
                    && (isLazy ? mayUseLazyLink : isQuiet(stream, now));
            if (isDigestDue) {
                stream.awaitingDigest.clear(slot);
                digestedThisRound.add(stream);
                batch.add(stream.lane(), states.apply(stream, neighbour));
                bytesLeft -= DigestBatch.bytes(stream.topic());
                sentAsLazy |= isLazy;
            }
        }
        sent += batch.end();
        return sentAsLazy;
    }

    private boolean isQuiet(KnownStream stream, long now) {
        return now - stream.changedAt >= pacer.digestInterval();
    }

    /** Moves the streams advertised in this round to the end of the queue, so that all get a share of the budget. */
    private void settle(long now) {
        List<KnownStream> before = new ArrayList<>(active);
        active.clear();
        for (KnownStream stream : before) {
            if (!digestedThisRound.contains(stream)) {
                settle(stream, now);
            }
        }
        digestedThisRound.forEach(stream -> settle(stream, now));
        digestedThisRound.clear();
    }

    private void settle(KnownStream stream, long now) {
        if (!isQuiet(stream, now) || !stream.awaitingDigest.isEmpty()) {
            active.addLast(stream);
            return;
        }
        stream.isDigestPending = false;
        scheduleIdleDigest(stream, now);
    }

    /** Schedules the idle digests of a stream that arrived in a full mesh, where nothing is forwarded or advertised. */
    public void adopt(KnownStream stream, long now) {
        stream.changedAt = now;
        stream.idleRepeatsLeft = Limits.IDLE_DIGEST_REPEATS;
        scheduleIdleDigest(stream, now);
    }

    private void scheduleIdleDigest(KnownStream stream, long now) {
        if (stream.idleRepeatsLeft-- > 0) {
            if (quiet.isEmpty()) {
                idleDue = pacer.nextIdle(now);
            }
            quiet.add(stream);
        }
    }

    /** Discards all pending digests when the mode changes. */
    public void clear() {
        active.forEach(stream -> {
            stream.isDigestPending = false;
            stream.awaitingDigest.clear(); // else the bits of neighbours that leave meanwhile would stay set
        });
        active.clear();
        quiet.clear();
    }
}
