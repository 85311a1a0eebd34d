package dev.grapevine.protocol.topics.replay;

import dev.grapevine.membership.Origin;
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
 * Requests what the replay of one stream lacks, one range at a time. In a full mesh it asks the publisher, which knows
 * what is evicted. In partial-view mode it asks one neighbour after another, as a repair does, until all have failed.
 */
final class ReplayFetcher {

    private final Origin origin;
    private final String name;
    private final ReplaySources sources;
    private final RepairRound round = new RepairRound();
    private @Nullable Neighbour asked;
    private long to;
    private boolean isPausing;
    private boolean isPrefetch;
    private long due;
    private long timeout;

    ReplayFetcher(Origin origin, String name, ReplaySources sources) {
        this.origin = origin;
        this.name = name;
        this.sources = sources;
        this.timeout = sources.retryNanos();
    }

    /** Returns whether a request to a neighbour is in flight. */
    boolean isAsked(Neighbour neighbour) {
        return asked == neighbour;
    }

    boolean isInFlight() {
        return asked != null;
    }

    /** Returns whether a timeout is pending. */
    boolean isWaiting() {
        return asked != null || isPausing;
    }

    /** Returns the last requested sequence. */
    long to() {
        return to;
    }

    /** Returns whether the response is overdue. */
    boolean isOverdue(long now) {
        return asked != null && due - now <= 0;
    }

    /**
     * Requests a range, unless a response may still arrive.
     *
     * @return the sequence up to which the range is unrecoverable, or 0
     */
    long ask(ReplaySession replay, @Nullable KnownStream stream, Range missing, long now, Effects out) {
        if (isWaiting() && due - now > 0) {
            return 0;
        }
        isPausing = false;
        if (asked != null) {
            unanswered(missing.from(), now);
        }
        if (sources.isOwn(origin)) {
            return missing.to();
        }
        return sources.isAway(replay, origin, name) ? 0 : askOthers(replay, stream, missing, now, out);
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

    private long askOthers(ReplaySession replay, @Nullable KnownStream stream, Range missing, long now, Effects out) {
        round.setFront(missing.from(), now);
        Neighbour target = sources.topology().isPartial()
                ? round.target(
                        sources.neighbours(),
                        stream == null ? -1 : stream.edges().parent())
                : sources.neighbours().get(origin);
        if (target == null) {
            return sources.topology().isPartial() ? conclude(missing, now) : missing.to();
        }
        if (!sources.limiter().mayFetch(now)) {
            isPausing = true; // until the next tick
            due = now;
        } else if (sources.acquirePermit(replay)) {
            send(target, stream, missing, now, out);
        }
        return 0;
    }

    /** Requests a range from the publisher before it is needed. */
    void prefetch(ReplaySession replay, @Nullable KnownStream stream, Range range, long now, Effects out) {
        Neighbour publisher = sources.neighbours().get(origin);
        if (publisher != null && !isWaiting() && !sources.isAway(replay, origin, name)) {
            isPrefetch = true;
            send(publisher, stream, range, now, out);
        }
    }

    private void send(Neighbour target, @Nullable KnownStream stream, Range range, long now, Effects out) {
        sources.limiter().sent(isPrefetch, now);
        asked = target;
        to = range.to();
        due = now + timeout;
        if (stream != null) {
            stream.edges().asked(target.slot(), now);
        }
        out.add(new Effect.Send(target.origin(), Lane.CONTROL, new Pull(origin, name, range.from(), range.to())));
        out.add(new Effect.Noted(ProtocolEvent.REPAIR_REQUESTED, range.count()));
    }

    /** Ends a round in which no neighbour had the messages. */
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

    /** Cuts the request short at a large message that must be fetched first; the rest is requested afterwards. */
    void endAt(long last, long now) {
        to = last;
        due = now + timeout;
    }

    /** Records a partial response that ends before {@code next}. */
    void progressed(long next, long now) {
        timeout = sources.retryNanos();
        due = now + timeout;
        if (next > to) {
            finish();
        }
    }

    /**
     * Records an empty response.
     *
     * @param goneTo the sequence up to which the neighbour has evicted the messages; 0 if it has not received them yet
     */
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

    /** Ends the request, answered or not, and releases its permit. */
    void finish() {
        if (isPrefetch) {
            sources.limiter().prefetchEnded();
        } else if (asked != null) {
            sources.releasePermit();
        }
        asked = null;
        isPrefetch = false;
    }
}
