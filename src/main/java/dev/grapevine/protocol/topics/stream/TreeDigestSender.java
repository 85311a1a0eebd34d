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
 * Who is told when how far the streams are, beyond a full mesh (Plumtree's lazy push, with one sequence in the
 * place of all IHAVEs of a stream). Each interval one lazy neighbour is told of the streams that went on, or one for each
 * {@link Limits#RUNS_PER_DIGEST} runs that were passed on meanwhile: in turn, so that all are told within as many intervals
 * as there are neighbours, and who misses messages hears of it from any of its own neighbours much sooner. Who is known to
 * have it all, since it pushed or told first, need not be told.
 *
 * <p>Over an eager link a neighbour is told once a stream rests, since the last message has none behind it that would show
 * its loss; and all are told {@link Limits#IDLE_DIGEST_REPEATS} times more at long intervals, since digests can be lost too.
 */
public final class TreeDigestSender {

    private final Pacer pacer;
    private final Neighbours neighbours;
    private final BiFunction<KnownStream, Neighbour, StreamState> states;
    private final ArrayDeque<KnownStream> active = new ArrayDeque<>();

    /** In the order in which they came to rest. */
    private final Set<KnownStream> quiet = new LinkedHashSet<>();

    /** Of which anybody was told in this round. */
    private final Set<KnownStream> digestedThisRound = new LinkedHashSet<>();

    /** Of the neighbour that was told last. */
    private int turn = -1;

    /** Since the last digests. */
    private int runs;

    /** Bytes of this round. */
    private long sent;

    private long due;
    private long idleDue;

    /**
     * Tells of nothing yet.
     *
     * @param pacer when to tell, and how much
     * @param neighbours whom to tell
     * @param states what a neighbour is told of a stream
     */
    public TreeDigestSender(
            Pacer pacer, Neighbours neighbours, BiFunction<KnownStream, Neighbour, StreamState> states) {
        this.pacer = pacer;
        this.neighbours = neighbours;
        this.states = states;
    }

    /** A stream went on, as the neighbour in a slot knows who pushed it; -1 if none does. */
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

    /** A neighbour was told of all streams, or is gone. */
    public void forget(int slot) {
        active.forEach(stream -> stream.awaitingDigest.clear(slot));
    }

    /** Whether nobody is to be told of anything. */
    public boolean isIdle() {
        return active.isEmpty();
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

    /** Whether it was told of anything as a lazy neighbour, if it has its turn as such. */
    private boolean sendDigest(Neighbour neighbour, boolean mayUseLazyLink, long now, Effects out) {
        int slot = neighbour.slot();
        boolean sentAsLazy = false;
        long bytesLeft = pacer.digestBytes() - sent;
        DigestBatch batch = new DigestBatch(neighbour.origin(), out);
        for (KnownStream stream : active) {
            boolean isLazy = stream.edges().isLazy(slot) && !stream.isCritical();
            if (bytesLeft > 0 && stream.awaitingDigest.get(slot) && (isLazy ? mayUseLazyLink : isQuiet(stream, now))) {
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

    /** Those that were told of now come behind the others: within a budget each has its turn. */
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
        if (stream.idleRepeatsLeft-- > 0) {
            if (quiet.isEmpty()) {
                idleDue = pacer.nextIdle(now);
            }
            quiet.add(stream);
        }
    }

    /** There is a full mesh, which has another way. */
    public void clear() {
        active.forEach(stream -> {
            stream.isDigestPending = false;
            stream.awaitingDigest.clear(); // of whoever goes meanwhile nobody would clear it
        });
        active.clear();
        quiet.clear();
    }
}
