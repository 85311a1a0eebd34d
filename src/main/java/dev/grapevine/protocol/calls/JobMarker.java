package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.frame.CallMessage;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets each of two members without storage know which jobs the other may be running, so that no job ends both. To
 * suspect the oldest jobs is not enough, because they may have ended and their results been lost with the process.
 *
 * <p>A marked job is a suspect if its worker is lost. A job for the peer's worker is marked here. An enqueued job for
 * the local worker is marked at the peer, and its call is held until the peer has confirmed that or is gone.
 *
 * <p>A job that is sent to a peer which has already vanished would be a suspect too. If there is a local worker, an
 * enqueued job is therefore held until the peer has answered a probe that is younger than the job. One probe covers a
 * whole backlog.
 */
@NullMarked
final class JobMarker {

    /** A message that waits for the confirmation of a sync, or with 0 only for the messages before it. */
    private static final class Held {
        private final CallMessage message;
        private long sync;

        Held(CallMessage message, long sync) {
            this.message = message;
            this.sync = sync;
        }
    }

    private final SessionTable sessions;

    // Bounded by the windows of the workers.
    private final ArrayDeque<Held> forLocal = new ArrayDeque<>();
    private final ArrayDeque<Held> forPeer = new ArrayDeque<>();

    /** The session with the other of two members, or null if no marks are needed. */
    private @Nullable Session peer;

    /** The number of the latest probe, or 0 once it is confirmed. */
    private long probe;

    /** How many jobs had been submitted when that probe was sent. */
    private long probedArrivals;

    JobMarker(SessionTable sessions) {
        this.sessions = sessions;
    }

    /** Sends the messages that need not wait any longer. A new peer gets the marks of the jobs in flight. */
    void advance(@Nullable Session current, Collection<OpenJob> open) {
        if (peer != null) {
            long confirmed = current == peer ? peer.confirmedSyncs : Long.MAX_VALUE;
            release(forLocal, confirmed, sessions.local);
            release(forPeer, confirmed, peer);
            probe = probe <= confirmed ? 0 : probe;
        }
        if (current != peer) {
            peer = current;
            probedArrivals = 0;
            open.forEach(this::mark);
        }
    }

    private void release(ArrayDeque<Held> queue, long confirmed, Session worker) {
        while (!queue.isEmpty() && queue.element().sync <= confirmed) {
            sessions.send(worker, queue.remove().message);
        }
    }

    /** A mark needs the confirmation of its own copy, since an earlier one may be lost. Any later answer ends a probe. */
    void confirmed(Session session, CallMessage.Synced copies) {
        if (session == peer) {
            confirm(forLocal, copies.firstCopy(), copies.lastCopy());
            confirm(forPeer, 0, copies.lastCopy());
            probe = probe <= copies.lastCopy() ? 0 : probe;
        }
    }

    private static void confirm(ArrayDeque<Held> queue, long first, long last) {
        for (Held held : queue) {
            if (held.sync > last) {
                return;
            }
            held.sync = held.sync >= first ? 0 : held.sync;
        }
    }

    /** Drops the messages for a session that has ended, and returns the ids of the jobs among them. */
    Set<Long> withdraw(Session session) {
        Set<Long> ids = new HashSet<>();
        while (session == peer && !forPeer.isEmpty()) {
            if (forPeer.remove().message instanceof CallMessage.Call call) {
                ids.add(call.id());
            }
        }
        return ids;
    }

    /** A job of {@code send} ends with its sender, so it needs no mark for the local worker. */
    boolean needsMark(OpenJob job, Responder worker) {
        return peer != null && (worker.session.isLocal() ? job.submit.serial() != 0 : worker.session == peer);
    }

    /** Marks a job if its worker needs that, and returns the number of the sync that the peer has to confirm, or 0. */
    private long mark(OpenJob job) {
        if (peer == null || job.worker == null || !needsMark(job, job.worker)) {
            return 0;
        }
        boolean isLocal = job.worker.session.isLocal();
        job.markedAt = isLocal ? peer : sessions.local;
        return isLocal ? sessions.syncUrgently(peer, job.submit.serial(), true) : 0;
    }

    void unmark(OpenJob job) {
        if (job.markedAt != null && !job.markedAt.isLocal()) {
            sessions.sync(job.markedAt, new CallMessage.Sync(job.submit.serial(), false));
        }
        job.markedAt = null;
    }

    /**
     * Marks a job and sends its call, and returns whether that is held.
     *
     * @param arrivals how many jobs have been submitted so far
     */
    boolean call(OpenJob job, Responder worker, CallMessage.Call call, long arrivals) {
        long mark = mark(job);
        if (mark != 0) {
            return forLocal.add(new Held(call, mark));
        }
        if (worker.session == peer && job.submit.serial() != 0 && sessions.local.offers.containsKey(worker.name)) {
            if (job.arrival >= probedArrivals) {
                probe = sessions.syncUrgently(worker.session, 0, false);
                probedArrivals = arrivals;
            }
            if (probe != 0 || !forPeer.isEmpty()) {
                return forPeer.add(new Held(call, probe));
            }
        }
        sessions.send(worker.session, call);
        return false;
    }

    /** Sends a message to a worker, if it is held only after the held calls. */
    void send(Session worker, CallMessage message, boolean isHeld) {
        if (isHeld) {
            (worker.isLocal() ? forLocal : forPeer).add(new Held(message, 0));
        } else {
            sessions.send(worker, message);
        }
    }
}
