package dev.grapevine.protocol.topics.replay;

import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.topics.inbound.RepairRound;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Range;
import org.jspecify.annotations.Nullable;

/**
 * Asks others for what a replay of one stream lacks, one range at a time: in a full mesh its publisher, which knows what is
 * gone; beyond it one neighbour after the other as in {@link NeighbourRepair}, until none has it.
 */
final class ReplayFetcher {

    private final ReplaySources sources;
    private final RepairRound round = new RepairRound();
    private @Nullable Neighbour asked;
    private long to;
    private boolean isPausing;
    private long due;
    private long timeout;

    ReplayFetcher(ReplaySources sources) {
        this.sources = sources;
        this.timeout = sources.retryNanos();
    }

    /** Whether a request is under way to a neighbour. */
    boolean isAsked(Neighbour neighbour) {
        return asked == neighbour;
    }

    /** Whether something is to be done at some time though nothing comes. */
    boolean isWaiting() {
        return asked != null || isPausing;
    }

    /** Last sequence that was asked for. */
    long to() {
        return to;
    }

    /** Whether the answer is overdue. */
    boolean isOverdue(long now) {
        return asked != null && due - now <= 0;
    }

    /**
     * Asks for a range unless it was asked for and the answer may still come.
     *
     * @return up to which sequence it is given up, 0 for nowhere
     */
    long ask(ReplaySession replay, KnownStream stream, Range missing, long now, Effects out) {
        if (isWaiting() && due - now > 0) {
            return 0;
        }
        isPausing = false;
        if (asked != null) {
            unanswered(missing.from(), now);
        }
        if (sources.isOwn(stream.origin())) {
            return missing.to();
        }
        return sources.isAway(stream) ? 0 : askOthers(replay, stream, missing, now, out);
    }

    private void unanswered(long next, long now) {
        Neighbour by = asked;
        finish();
        timeout = Math.min(2 * timeout, Limits.MAX_BACKOFF_NANOS);
        if (sources.topology().isPartial() && by != null) {
            round.setFront(next, now);
            round.unanswered(by);
        }
    }

    private long askOthers(ReplaySession replay, KnownStream stream, Range missing, long now, Effects out) {
        round.setFront(missing.from(), now);
        Neighbour target = sources.topology().isPartial()
                ? round.target(sources.neighbours(), stream.edges().parent())
                : sources.neighbours().get(stream.origin());
        if (target == null) {
            return sources.topology().isPartial() ? conclude(missing, now) : missing.to();
        }
        if (sources.acquirePermit(replay)) {
            asked = target;
            to = missing.to();
            due = now + timeout;
            stream.edges().asked(target.slot(), now);
            Pull pull = new Pull(stream.origin(), stream.topic(), missing.from(), missing.to());
            out.add(new Effect.Send(target.origin(), Lane.CONTROL, pull));
            out.add(new Effect.Noted(ProtocolEvent.REPAIR_REQUESTED, missing.count()));
        }
        return 0;
    }

    /** All neighbours were asked in vain. */
    private long conclude(Range missing, long now) {
        long gone = Math.min(round.goneTo(), missing.to());
        if (gone >= missing.from()) {
            return gone;
        }
        if (round.isLast(false)) {
            return missing.to();
        }
        isPausing = true;
        due = now + sources.retryNanos();
        return 0;
    }

    /** The answer is a large message that has still to be fetched: what is behind it is asked for afterwards. */
    void endAt(long last, long now) {
        to = last;
        due = now + timeout;
    }

    /** A part of the answer came, up to before a sequence. */
    void progressed(long next, long now) {
        timeout = sources.retryNanos();
        due = now + timeout;
        if (next > to) {
            finish();
        }
    }

    /** Who was asked has nothing from a sequence on: not yet, for 0, or up to another one never. */
    void answeredEmpty(Neighbour by, long next, long goneTo, long now) {
        finish();
        round.setFront(next, now);
        round.answeredEmpty(by, goneTo);
    }

    void linkDown(Neighbour neighbour) {
        if (asked == neighbour) {
            finish();
        }
        round.forget(neighbour.slot());
    }

    /** The request is over, answered or not. */
    void finish() {
        if (asked != null) {
            asked = null;
            sources.releasePermit();
        }
    }
}
