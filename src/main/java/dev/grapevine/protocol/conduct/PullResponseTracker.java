package dev.grapevine.protocol.conduct;

import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Pushed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import org.jspecify.annotations.Nullable;

/**
 * Detects a peer that ignores retransmission requests. It watches one request at a time, which counts as unanswered if
 * no matching response arrives within {@link #TIMEOUT_NANOS} although the peer keeps sending other frames.
 */
final class PullResponseTracker {

    /** The response timeout. Requests are retried after at most 8 s. */
    static final long TIMEOUT_NANOS = 10_000_000_000L;

    /** The number of consecutive unanswered requests that frame loss cannot explain. */
    static final int MAX_UNANSWERED = 32;

    private @Nullable Pull watched;
    private long asked;
    private int unanswered;

    void asked(Pull pull, long now) {
        if (watched == null) {
            watched = pull;
            asked = now;
        }
    }

    /** Records a topic frame from the peer. */
    void received(DisseminationFrame frame) {
        if (watched != null && answers(frame, watched)) {
            watched = null;
            unanswered = 0;
        }
    }

    /** Returns whether too many requests went unanswered. Called only when the peer has just sent a frame. */
    boolean isUnresponsive(long now) {
        if (watched == null || now - asked < TIMEOUT_NANOS) {
            return false;
        }
        watched = null;
        unanswered++;
        return unanswered >= MAX_UNANSWERED;
    }

    private static boolean answers(DisseminationFrame frame, Pull pull) {
        if (frame instanceof Pushed run) {
            return run.origin().equals(pull.origin())
                    && run.topic().equals(pull.topic())
                    && run.first() <= pull.to()
                    && run.last() >= pull.from();
        }
        if (frame instanceof Unavailable answer) {
            return answer.origin().equals(pull.origin()) && answer.topic().equals(pull.topic());
        }
        return frame instanceof StreamDigest digest && digest.streams().stream().anyMatch(state -> isOf(state, pull));
    }

    private static boolean isOf(StreamState state, Pull pull) {
        return state.origin().equals(pull.origin()) && state.topic().equals(pull.topic());
    }
}
