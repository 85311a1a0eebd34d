package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.frame.CallMessage;
import java.util.ArrayDeque;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets each of two members without storage know which jobs the other may be running, so that no job ends both. To
 * suspect the oldest jobs is not enough, because they may have ended and their results been lost with the process.
 *
 * <p>A marked job is a suspect if its worker is lost. A job for the peer's worker is marked here. An enqueued job for
 * the local worker is marked at the peer, and its call is held until the peer has confirmed that or is gone.
 */
@NullMarked
final class JobMarker {

    private record Held(CallMessage message, long sync) {}

    private final SessionTable sessions;

    /** Bounded by the windows of the local workers. */
    private final ArrayDeque<Held> held = new ArrayDeque<>();

    /** The session with the other of two members, or null if no marks are needed. */
    private @Nullable Session peer;

    JobMarker(SessionTable sessions) {
        this.sessions = sessions;
    }

    /** Sends the messages that need not wait any longer. A new peer gets the marks of the jobs in flight. */
    void advance(@Nullable Session current, Collection<OpenJob> open) {
        while (!held.isEmpty()
                && (current == null || current != peer || current.confirmedSyncs >= held.element().sync)) {
            sessions.send(sessions.local, held.remove().message);
        }
        if (current != peer) {
            peer = current;
            open.forEach(this::mark);
        }
    }

    /** A job of {@code send} ends with its sender, so it needs no mark for the local worker. */
    boolean needsMark(OpenJob job, Responder worker) {
        return peer != null && (worker.session.isLocal() ? job.submit.serial() != 0 : worker.session == peer);
    }

    /** Marks a job if its worker needs that, and returns whether the peer has to confirm the mark. */
    boolean mark(OpenJob job) {
        if (job.worker == null || !needsMark(job, job.worker)) {
            return false;
        }
        job.markedAt = job.worker.session.isLocal() ? peer : sessions.local;
        return notifyPeer(job, true);
    }

    void unmark(OpenJob job) {
        notifyPeer(job, false);
        job.markedAt = null;
    }

    private boolean notifyPeer(OpenJob job, boolean isMarked) {
        if (job.markedAt == null || job.markedAt.isLocal()) {
            return false;
        }
        sessions.sync(job.markedAt, new CallMessage.Sync(job.submit.serial(), isMarked));
        return true;
    }

    /** Sends a message to a worker, if it is held only once the peer has confirmed all marks so far. */
    void send(Session worker, CallMessage message, boolean isHeld) {
        if (isHeld && peer != null) {
            held.add(new Held(message, peer.sentSyncs));
        } else {
            sessions.send(worker, message);
        }
    }
}
